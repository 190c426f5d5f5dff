package io.queuestarter.internal.engine.consumer.rebalance;

import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.consumer.intake.RangeReader;
import io.queuestarter.internal.engine.delivery.headers.BeforeWaiting;
import io.queuestarter.internal.engine.delivery.headers.HeaderHistory;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.delivery.range.AwaitedLetters;
import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * Ends the {@link AwaitedLetters wait for letters} of each ordered source partition once
 * its side partition is read up to the end that it had when the wait began. Letters that
 * a job stores later are not awaited. <em>Consumer thread only.</em>
 */
public final class SideCatchUp {

	private static final Logger LOGGER = LoggerFactory.getLogger(SideCatchUp.class);

	/**
	 * A side partition that is not read any further for this long is no longer awaited.
	 */
	private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

	private static final Duration TIMEOUT = Duration.ofSeconds(2);

	private final ConsumerHost queue;

	private final Consumer<?, ?> consumer;

	private final Intake intake;

	private final Map<OwnedPartition, Wait> waits = new LinkedHashMap<>();

	private int endedPauses;

	private long nextRequestNanos;

	public SideCatchUp(ConsumerHost queue, Consumer<?, ?> consumer, Intake intake, long nowNanos) {
		this.queue = queue;
		this.consumer = consumer;
		this.intake = intake;
		this.nextRequestNanos = nowNanos;
	}

	/** Begins the wait of a partition that has started, if it is an ordered source. */
	void started(OwnedPartition partition) {
		SideTopics topics = this.queue.sideTopics();
		if (this.intake.strategies().keepsOrder(partition.role()) && topics.areConfigured()
				&& partition.role().allowsSkipping()) {
			String side = topics.nameFor(partition.id().topic());
			partition.ranges()
				.setAwaitedLetters(new AwaitedLetters(this.queue::endedPauses,
						() -> topics.isRead(side) && !topics.isDenied(side)));
			await(partition);
		}
	}

	private void await(OwnedPartition partition) {
		AwaitedLetters letters = partition.ranges().awaitedLetters();
		if (letters != null) {
			TopicPartition id = partition.id();
			this.waits.put(partition,
					new Wait(letters, new TopicPartition(this.queue.sideTopics().nameFor(id.topic()), id.partition())));
		}
	}

	/**
	 * Ends the waits that are over. Whether a side topic has records is known together
	 * with the operators' pauses, so none ends before.
	 */
	public void proceed(long nowNanos) {
		int pauses = this.queue.endedPauses();
		if (pauses != this.endedPauses) {
			this.endedPauses = pauses;
			this.intake.partitions().forEach(this::await);
		}
		if (this.waits.isEmpty()) {
			return;
		}
		this.waits.keySet().removeIf((partition) -> this.intake.partition(partition.id()) != partition);
		if (this.queue.arePausesKnown()) {
			requestEndsIfDue(nowNanos);
			List.copyOf(this.waits.entrySet())
				.forEach((entry) -> endIfOver(entry.getKey(), entry.getValue(), nowNanos));
		}
	}

	private void endIfOver(OwnedPartition partition, Wait wait, long nowNanos) {
		if (!mayHaveLetters(partition, wait) || isRead(wait) || hasWaitedInVain(partition, wait, nowNanos)) {
			this.waits.remove(partition);
			wait.letters.end(this.endedPauses);
		}
	}

	/** The number of side partitions is 0 until it is known. */
	private boolean mayHaveLetters(OwnedPartition partition, Wait wait) {
		SideTopics topics = this.queue.sideTopics();
		int count = topics.partitions(partition.id().topic());
		return topics.isRead(wait.side.topic()) && !topics.isDenied(wait.side.topic())
				&& (count == 0 || wait.side.partition() < count);
	}

	/**
	 * Asks for the commits, too, because the side partitions may not have started yet.
	 */
	private void requestEndsIfDue(long nowNanos) {
		Set<TopicPartition> unknown = new HashSet<>();
		this.waits.forEach((partition, wait) -> {
			if (wait.end < 0 && mayHaveLetters(partition, wait)
					&& this.queue.sideTopics().partitions(partition.id().topic()) > 0) {
				unknown.add(wait.side);
			}
		});
		if (unknown.isEmpty() || nowNanos - this.nextRequestNanos < 0) {
			return;
		}
		try {
			Map<TopicPartition, OffsetAndMetadata> commits = this.consumer.committed(unknown, TIMEOUT);
			Map<TopicPartition, Long> ends = this.consumer.endOffsets(unknown, TIMEOUT);
			for (Wait wait : this.waits.values()) {
				OffsetAndMetadata commit = commits.get(wait.side);
				wait.end = ends.getOrDefault(wait.side, wait.end);
				wait.position = (commit != null) ? commit.offset() : wait.position;
			}
		}
		catch (WakeupException ex) {
			throw ex;
		}
		catch (KafkaException ex) {
			LOGGER.debug("Queue '{}' could not read the ends of {}", this.queue.id(), unknown, ex);
			this.nextRequestNanos = nowNanos + 2 * TIMEOUT.toNanos();
		}
	}

	/**
	 * The source must not wait for scheduled records, or for letters that go last, if
	 * these find no room. But it waits for the backlog of a former owner without
	 * ordering.
	 */
	private boolean isRead(Wait wait) {
		OwnedPartition side = this.intake.partition(wait.side);
		if (side == null || wait.end < 0) {
			return wait.end >= 0 && wait.position >= wait.end;
		}
		RangeReader reader = side.reader();
		ConsumerRecord<byte[], byte[]> next = reader.hasPending() ? reader.nextPending() : null;
		return reader.range().backlogs().isEmpty() && (Math.max(wait.position, reader.ledger().next()) >= wait.end
				|| (next != null && !goesFirst(next) && reader.lacksRoom()));
	}

	private static boolean goesFirst(ConsumerRecord<byte[], byte[]> copy) {
		return (HeaderHistory.number(copy, HeaderHistory.MERGES) > 0) ? BeforeWaiting.isOn(copy)
				: HeaderHistory.number(copy, HeaderHistory.ATTEMPTS) > 0 || !Schedule.hasHeader(copy);
	}

	private boolean hasWaitedInVain(OwnedPartition partition, Wait wait, long nowNanos) {
		OwnedPartition side = this.intake.partition(wait.side);
		long position = (side != null) ? side.reader().ledger().next() : 0;
		long taken = (side != null) ? side.reader().range().backlogs().recordsTaken() : 0;
		if (!wait.hasBegun || position > wait.position || taken != wait.taken || this.queue.isHalted()
				|| this.queue.isPaused(partition.id())) {
			wait.hasBegun = true;
			wait.taken = taken;
			wait.position = Math.max(wait.position, position);
			wait.progressNanos = nowNanos;
		}
		if (nowNanos - wait.progressNanos < PATIENCE_NANOS) {
			return false;
		}
		LOGGER.warn(
				"Queue '{}' has read nothing more from '{}' for 30 s, so '{}' no longer waits for it. "
						+ "Newer records may run before the moved records and merged letters there",
				this.queue.id(), wait.side, partition.id());
		return true;
	}

	/** The wait of one source partition. */
	private static final class Wait {

		final AwaitedLetters letters;

		final TopicPartition side;

		/** The end of the side partition, or -1 until it is known. */
		long end = -1;

		/**
		 * All records of the side partition before this offset are settled or dispatched.
		 */
		long position;

		/** The records that were read again for the deferred backlogs there. */
		long taken;

		boolean hasBegun;

		long progressNanos;

		Wait(AwaitedLetters letters, TopicPartition side) {
			this.letters = letters;
			this.side = side;
		}

	}

}
