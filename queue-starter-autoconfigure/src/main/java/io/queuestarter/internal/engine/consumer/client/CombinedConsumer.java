package io.queuestarter.internal.engine.consumer.client;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.Consumers;
import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.engine.reread.Readers;

/**
 * Presents two Kafka consumers as one. The <em>member</em> belongs to the consumer group
 * and reads the source partitions. The <em>reader</em> never joins the group, and is
 * assigned the side and schedule partitions of these source partitions. It exists only
 * while it has partitions.
 * <p>
 * The member commits for both, so that the group refuses the commits of an instance that
 * it has dropped. <em>Consumer thread only</em>, except the consumer's {@code wakeup}.
 */
public final class CombinedConsumer implements InvocationHandler {

	/**
	 * Longest poll of the member while the reader is idle. It is short because one thread
	 * polls both.
	 */
	private static final Duration IDLE_POLL = Duration.ofMillis(50);

	/** Longest poll of the member while the reader connects, or has records to fetch. */
	private static final Duration BUSY_POLL = Duration.ofMillis(2);

	private final Consumer<byte[], byte[]> member;

	private final Readers readers;

	private final TimeSource time;

	private @Nullable Consumer<byte[], byte[]> reader;

	private Set<TopicPartition> readerPartitions = Set.of();

	/** Whether the reader's last poll returned records. */
	private boolean isReading;

	/** Time of the reader's last poll. */
	private long polledNanos;

	/**
	 * Whether the reader had nothing to fetch after its last poll, and has had no seek or
	 * resume since.
	 */
	private boolean isIdle;

	/**
	 * A failure of the reader, which the next poll throws. Throwing it at once would drop
	 * the records that the member has just returned.
	 */
	private @Nullable RuntimeException deferredFailure;

	public CombinedConsumer(Consumer<byte[], byte[]> member, Readers readers, TimeSource time) {
		this.time = time;
		this.polledNanos = time.nanoTime();
		this.member = member;
		this.readers = readers;
	}

	/** Sets the partitions of the reader. New ones need a seek before the next poll. */
	public void assignToReader(Set<TopicPartition> partitions) {
		if (partitions.isEmpty() && this.reader != null) {
			Readers.close(this.reader);
			this.reader = null;
			this.deferredFailure = null;
		}
		else if (!partitions.isEmpty()) {
			this.reader = (this.reader != null) ? this.reader : this.readers.open(Readers.Purpose.SIDE);
			this.reader.assign(partitions);
		}
		this.readerPartitions = OrderedCopy.of(partitions);
		this.isIdle = false;
	}

	/** The consumer that fetches a partition. */
	public Consumer<byte[], byte[]> consumerOf(TopicPartition partition) {
		return (this.reader != null && this.readerPartitions.contains(partition)) ? this.reader : this.member;
	}

	@Override
	public @Nullable Object invoke(Object proxy, Method method, @Nullable Object @Nullable [] args) throws Throwable {
		Object first = (args != null && args.length > 0) ? args[0] : null;
		if (method.getName().equals("wakeup") || this.reader == null) {
			return Consumers.pass(this.member, method, args);
		}
		this.isIdle &= !method.getName().equals("seek");
		return switch (method.getName()) {
			case "poll" -> poll((Duration) Objects.requireNonNull(first));
			case "assignment" -> union(this.member.assignment(), this.readerPartitions);
			case "paused" -> union(this.member.paused(), this.reader.paused());
			case "pause", "resume", "seekToBeginning", "seekToEnd", "endOffsets" ->
				passToBoth(method, Objects.requireNonNull(args));
			default -> Consumers.pass((first instanceof TopicPartition partition) ? consumerOf(partition) : this.member,
					method, args);
		};
	}

	/** The longest next poll that does not delay the reader. Ask before each poll. */
	public long longestPollNanos() {
		if (this.reader == null || this.deferredFailure != null) {
			return Long.MAX_VALUE;
		}
		this.isIdle = this.isIdle || !(this.isReading || isBehind());
		return (this.isReading ? Duration.ZERO : this.isIdle ? untilIdlePoll() : BUSY_POLL).toNanos();
	}

	/** The reader is polled last, because the member's poll may revoke its partitions. */
	private ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
		RuntimeException failure = this.deferredFailure;
		if (failure != null) {
			this.deferredFailure = null;
			throw failure;
		}
		ConsumerRecords<byte[], byte[]> records = this.member.poll(timeout);
		this.isReading = false;
		if (this.reader == null || (this.isIdle && !records.isEmpty() && !untilIdlePoll().isZero())) {
			return records;
		}
		this.polledNanos = this.time.nanoTime();
		this.isIdle = false;
		try {
			ConsumerRecords<byte[], byte[]> readerRecords = this.reader.poll(Duration.ZERO);
			this.isReading = !readerRecords.isEmpty();
			return Positions.join(List.of(records, readerRecords), Set.of());
		}
		catch (RuntimeException ex) {
			this.deferredFailure = ex;
			return records;
		}
	}

	/**
	 * Time until an idle reader is polled again. It is not polled each time the member
	 * returns records.
	 */
	private Duration untilIdlePoll() {
		return Duration.ofNanos(Math.max(0, IDLE_POLL.toNanos() - (this.time.nanoTime() - this.polledNanos)));
	}

	private boolean isBehind() {
		Consumer<?, ?> current = Objects.requireNonNull(this.reader);
		Set<TopicPartition> paused = current.paused();
		return this.readerPartitions.stream()
			.anyMatch((partition) -> !paused.contains(partition) && current.currentLag(partition).orElse(1) > 0);
	}

	/**
	 * Calls each consumer with its own partitions, and merges the results. A consumer
	 * without any is left out, because Kafka's seeks treat an empty collection as all
	 * partitions.
	 */
	private @Nullable Object passToBoth(Method method, @Nullable Object[] args) throws Throwable {
		Map<Object, Object> answers = new HashMap<>();
		Consumer<byte[], byte[]> current = Objects.requireNonNull(this.reader);
		for (Consumer<?, ?> consumer : List.of(current, this.member)) {
			List<?> own = ((Collection<?>) Objects.requireNonNull(args[0])).stream()
				.filter((partition) -> consumerOf((TopicPartition) partition) == consumer)
				.toList();
			@Nullable Object[] part = args.clone();
			part[0] = own;
			this.isIdle &= consumer != current || own.isEmpty();
			if (!own.isEmpty() && Consumers.pass(consumer, method, part) instanceof Map<?, ?> answer) {
				answers.putAll(answer);
			}
		}
		return answers;
	}

	private static Set<TopicPartition> union(Set<TopicPartition> one, Set<TopicPartition> other) {
		Set<TopicPartition> both = new HashSet<>(one);
		both.addAll(other);
		return both;
	}

}
