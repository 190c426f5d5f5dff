package io.queuestarter.pairwise;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;

import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.clients.consumer.OffsetCommitCallback;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.OffsetMetadataTooLarge;
import org.apache.kafka.common.errors.TimeoutException;
import org.springframework.util.ClassUtils;

import io.queuestarter.internal.base.repeatable.OrderedCopy;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A consumer of a {@link FakeKafka}: a member of the group, or one that is assigned its
 * partitions.
 */
final class FakeConsumer implements InvocationHandler {

	/** Kafka clients do so from 4.0 on. */
	static final boolean RETURNS_POSITIONS = ClassUtils.hasMethod(ConsumerRecords.class, "nextOffsets");

	private static final int MOST_POLLED = 500;

	private static final MetricName HEARTBEATS = new MetricName("heartbeat-total", "consumer-coordinator-metrics", "",
			Map.of());

	Set<String> subscription = Set.of();

	/** Whether the queue is handing over partitions. */
	boolean isDraining;

	/** Whether its process has died, so that the cluster hears no more of it. */
	boolean isDead;

	/** Whether its instance reaches no broker. */
	boolean isCutOff;

	/** Whether it learns of no rebalance, as between two heartbeats. */
	boolean isBetweenHeartbeats;

	/** Lets time pass while a call waits. */
	java.util.function.Consumer<Duration> blocks;

	/** For so long, its process is frozen inside the next poll. */
	Duration freezeInPoll = Duration.ZERO;

	int commitCount;

	/** Runs after it has given up partitions. */
	Runnable afterHandover = () -> {
	};

	/** Whether its timers stand still, so that it sends no heartbeats. */
	BooleanSupplier standsStill = () -> false;

	/** Whether it has had a fatal error. It then polls nothing, and never joins again. */
	boolean isBroken;

	/** What its next poll throws. */
	private RuntimeException fatalError;

	private final FakeKafka kafka;

	private final FakeFetcher fetcher;

	private final Map<TopicPartition, Long> positions = new LinkedHashMap<>();

	private final Set<TopicPartition> paused = new HashSet<>();

	private ConsumerRebalanceListener listener;

	private int turn;

	private boolean hasJoined;

	private double heartbeats;

	FakeConsumer(FakeKafka kafka) {
		this(kafka, Map.of());
	}

	FakeConsumer(FakeKafka kafka, Map<String, ?> properties) {
		this.kafka = kafka;
		this.fetcher = new FakeFetcher(kafka, properties);
	}

	/** Acts as Kafka's client does with the consumer protocol. */
	void fail(RuntimeException error) {
		this.isBroken = true;
		this.fatalError = error;
	}

	@SuppressWarnings("unchecked")
	Consumer<byte[], byte[]> proxy() {
		return (Consumer<byte[], byte[]>) Proxy.newProxyInstance(getClass().getClassLoader(),
				new Class<?>[] { Consumer.class }, this);
	}

	@Override
	@SuppressWarnings("unchecked")
	public Object invoke(Object proxy, Method method, Object[] args) {
		Object first = (args != null) ? args[0] : null;
		switch (method.getName()) {
			case "subscribe" -> subscribe((Collection<String>) first, (ConsumerRebalanceListener) args[1]);
			case "assign" -> assign((Collection<TopicPartition>) first);
			case "pause" -> this.paused.addAll(assigned(first));
			case "resume" -> this.paused.removeAll(assigned(first));
			case "seek" ->
				seek(assigned(List.of(first)).iterator().next(), (args[1] instanceof OffsetAndMetadata offset)
						? validated((TopicPartition) first, offset) : (long) args[1]);
			case "seekToBeginning" -> assigned(first).forEach((partition) -> seek(partition, 0));
			case "seekToEnd" ->
				assigned(first).forEach((partition) -> seek(partition, this.kafka.log(partition).size()));
			case "wakeup" -> {
				// No call blocks.
			}
			case "commitSync", "commitAsync" -> commit((Map<TopicPartition, OffsetAndMetadata>) first, args[1]);
			case "close", "unsubscribe" -> leave();
			default -> {
				return answer(method.getName(), first);
			}
		}
		return null;
	}

	@SuppressWarnings({ "unchecked", "removal" })
	private Object answer(String question, Object first) {
		return switch (question) {
			case "poll" -> poll((Duration) first);
			case "assignment" -> OrderedCopy.of(this.positions.keySet());
			case "subscription" -> this.subscription;
			case "paused" -> OrderedCopy.of(this.paused);
			case "groupMetadata" -> new ConsumerGroupMetadata(World.GROUP, 1, toString(), Optional.empty());
			case "hashCode" -> hashCode();
			case "metrics" -> metrics();
			case "partitionsFor" -> this.kafka.describe((String) first);
			case "position" -> position((TopicPartition) first);
			case "currentLag" ->
				OptionalLong.of(this.kafka.log((TopicPartition) first).size() - position((TopicPartition) first));
			case "committed" -> each((Collection<TopicPartition>) first, this.kafka.commits::get);
			case "beginningOffsets" -> each((Collection<TopicPartition>) first, this::logStart);
			case "offsetsForTimes" -> offsetsForTimes((Map<TopicPartition, Long>) first);
			case "endOffsets" ->
				each((Collection<TopicPartition>) first, (partition) -> (long) this.kafka.log(partition).size());
			default -> throw new UnsupportedOperationException(question);
		};
	}

	private Map<TopicPartition, OffsetAndTimestamp> offsetsForTimes(Map<TopicPartition, Long> times) {
		return each(times.keySet(),
				(partition) -> this.kafka.log(partition)
					.stream()
					.filter((record) -> record.timestamp() >= times.get(partition))
					.map((record) -> new OffsetAndTimestamp(record.offset(), record.timestamp()))
					.findFirst()
					.orElse(null));
	}

	private void commit(Map<TopicPartition, OffsetAndMetadata> offsets, Object option) {
		assertThat(this.listener).as("Only members commit").isNotNull();
		RuntimeException error = this.isCutOff ? new TimeoutException("No answer")
				: (isMember() && !this.isBroken) ? null : new CommitFailedException();
		this.commitCount++;
		this.kafka.onCommit.accept(offsets);
		if (!this.isDead && error == null) {
			// A broker refuses only the partitions whose metadata is too long.
			Map<TopicPartition, OffsetAndMetadata> allowed = new HashMap<>(offsets);
			error = allowed.values().removeIf((commit) -> !this.kafka.allows(commit)) ? new OffsetMetadataTooLarge()
					: null;
			this.kafka.commits.putAll(allowed);
		}
		if (option instanceof OffsetCommitCallback callback) {
			callback.onComplete(offsets, error);
		}
		else if (error != null) {
			if (!(error instanceof OffsetMetadataTooLarge)) {
				this.blocks.accept(this.isCutOff ? (Duration) option : Duration.ZERO);
			}
			throw error;
		}
	}

	private boolean sendsHeartbeats() {
		return isMember()
				&& !(this.isCutOff || this.isBroken || this.kafka.awaitsMember || this.standsStill.getAsBoolean());
	}

	boolean isMember() {
		return this.kafka.members.contains(this);
	}

	private static <T> Map<TopicPartition, T> each(Collection<TopicPartition> partitions,
			Function<TopicPartition, T> value) {
		Map<TopicPartition, T> values = new HashMap<>();
		partitions.forEach((partition) -> values.put(partition, value.apply(partition)));
		return values;
	}

	@SuppressWarnings("unchecked")
	private Collection<TopicPartition> assigned(Object argument) {
		Collection<TopicPartition> partitions = (Collection<TopicPartition>) argument;
		partitions.forEach(this::position);
		return partitions;
	}

	/** Kafka's client goes back to the end of the leader epoch, if that is earlier. */
	private long validated(TopicPartition partition, OffsetAndMetadata offset) {
		int epoch = offset.leaderEpoch().orElse(Integer.MAX_VALUE);
		return (epoch >= this.kafka.epoch) ? offset.offset()
				: this.kafka.log(partition)
					.stream()
					.filter((record) -> record.leaderEpoch().orElseThrow() > epoch)
					.mapToLong(ConsumerRecord::offset)
					.filter((end) -> end < offset.offset())
					.findFirst()
					.orElse(Math.min(offset.offset(), this.kafka.log(partition).size()));
	}

	void rewind(TopicPartition partition, long end) {
		if (this.positions.getOrDefault(partition, 0L) > end) {
			seek(partition, end);
		}
	}

	private void seek(TopicPartition partition, long offset) {
		this.positions.put(partition, offset);
		this.fetcher.discard(partition);
	}

	private long position(TopicPartition partition) {
		Long position = this.positions.get(partition);
		if (position == null) {
			throw new IllegalStateException("No current assignment for partition " + partition);
		}
		return position;
	}

	private void subscribe(Collection<String> topics, ConsumerRebalanceListener callbacks) {
		this.subscription = new LinkedHashSet<>(topics);
		this.listener = callbacks;
		if (!this.kafka.members.contains(this) && !this.isCutOff) {
			this.kafka.members.add(this);
		}
		this.kafka.rebalance();
	}

	private void assign(Collection<TopicPartition> partitions) {
		this.positions.keySet().retainAll(partitions);
		this.paused.retainAll(partitions);
		partitions.stream()
			.filter(Predicate.not(this.positions::containsKey))
			.forEach((partition) -> seek(partition, 0));
	}

	private void leave() {
		if (this.listener != null) {
			revoke(List.copyOf(this.positions.keySet()));
			this.kafka.remove(this);
			// Reset, because the instance reuses this object as its next consumer.
			this.isBroken = false;
			this.hasJoined = false;
			this.fatalError = null;
		}
		else {
			this.kafka.readers.remove(this);
		}
	}

	@SuppressWarnings("deprecation")
	private ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
		if (!this.freezeInPoll.isZero()) {
			this.blocks.accept(this.freezeInPoll);
			this.freezeInPoll = Duration.ZERO;
		}
		RuntimeException error = this.fatalError;
		if (error != null) {
			this.fatalError = null;
			losePartitions();
			throw error;
		}
		if (this.isCutOff || this.isBroken) {
			return ConsumerRecords.empty();
		}
		if (this.listener != null) {
			rebalance();
		}
		else if (this.kafka.isFetchDenied) {
			throw new AuthorizationException("Denied");
		}
		List<TopicPartition> partitions = new ArrayList<>(this.positions.keySet());
		partitions.removeAll(this.paused);
		if (!this.kafka.removed.isEmpty()) {
			partitions.forEach(this::resetIfDeleted);
		}
		if (this.kafka.tier.isInUse()) {
			// The simulation itself lets time pass between the polls of a member.
			this.fetcher.await(positionsOf(partitions), (this.listener != null) ? Duration.ZERO : timeout);
		}
		Collections.rotate(partitions, this.turn++);
		Map<TopicPartition, List<ConsumerRecord<byte[], byte[]>>> records = new LinkedHashMap<>();
		Map<TopicPartition, OffsetAndMetadata> next = new HashMap<>();
		int room = MOST_POLLED;
		for (TopicPartition partition : partitions) {
			List<ConsumerRecord<byte[], byte[]>> log = this.kafka.log(partition);
			// The queue always lets the client reset to the oldest record.
			int from = (position(partition) > log.size()) ? 0 : (int) position(partition);
			int to = (int) Math.min(Math.min(log.size(), from + room), this.fetcher.end(partition));
			if (to > from) {
				records.put(partition,
						log.subList(from, to).stream().filter(Predicate.not(this.kafka.removed::contains)).toList());
				next.put(partition, new OffsetAndMetadata(to));
				this.positions.put(partition, (long) to);
				this.kafka.polled += to - from;
				room -= to - from;
			}
		}
		if (this.kafka.tier.isInUse()) {
			this.fetcher.send(positionsOf(partitions));
		}
		records.values().removeIf(List::isEmpty);
		return RETURNS_POSITIONS ? new ConsumerRecords<>(records, next) : new ConsumerRecords<>(records);
	}

	/** Kafka's client goes on at the start of the log, and does not report that. */
	private void resetIfDeleted(TopicPartition partition) {
		List<ConsumerRecord<byte[], byte[]>> log = this.kafka.log(partition);
		long position = position(partition);
		if (position < log.size() && this.kafka.removed.contains(log.get((int) position))) {
			seek(partition, Math.max(position, logStart(partition)));
		}
	}

	private Map<TopicPartition, Long> positionsOf(List<TopicPartition> partitions) {
		Map<TopicPartition, Long> some = new LinkedHashMap<>(this.positions);
		some.keySet().retainAll(partitions);
		return some;
	}

	private void losePartitions() {
		this.kafka.rebalances++;
		this.listener.onPartitionsLost(List.copyOf(this.positions.keySet()));
		assign(List.of());
		this.afterHandover.run();
	}

	private void rebalance() {
		if (this.isBetweenHeartbeats) {
			return;
		}
		if (!isMember()) {
			losePartitions();
			subscribe(this.subscription, this.listener);
		}
		revoke(this.positions.keySet().stream().filter((owned) -> this.kafka.targets.get(owned) != this).toList());
		List<TopicPartition> added = new ArrayList<>();
		this.kafka.targets.forEach((partition, target) -> {
			if (target == this && this.kafka.owners.putIfAbsent(partition, this) == null) {
				seek(partition,
						validated(partition, this.kafka.commits.getOrDefault(partition, new OffsetAndMetadata(0))));
				added.add(partition);
			}
		});
		if (!added.isEmpty() || !this.hasJoined) {
			this.hasJoined = true;
			this.kafka.rebalances += added.isEmpty() ? 0 : 1;
			this.listener.onPartitionsAssigned(added);
		}
	}

	private void revoke(List<TopicPartition> partitions) {
		if (!partitions.isEmpty()) {
			this.isDraining = true;
			this.listener.onPartitionsRevoked(partitions);
			this.afterHandover.run();
			this.isDraining = false;
			partitions.forEach(this.positions::remove);
			partitions.forEach(this.paused::remove);
			partitions.forEach((partition) -> this.kafka.owners.remove(partition, this));
		}
	}

	private long logStart(TopicPartition partition) {
		return this.kafka.log(partition).stream().takeWhile(this.kafka.removed::contains).count();
	}

	private Map<MetricName, Metric> metrics() {
		Map<MetricName, Metric> metrics = new HashMap<>(Map.of(HEARTBEATS, new Heartbeats()));
		if (!this.kafka.removed.isEmpty()) {
			this.positions.forEach((partition, position) -> {
				MetricName name = new MetricName("records-lead", "consumer-fetch-manager-metrics", "",
						Map.of("client-id", "fake", "topic", partition.topic(), "partition",
								Integer.toString(partition.partition())));
				long start = logStart(partition);
				metrics.put(name, new Lead(name, (double) (position - start)));
			});
		}
		return metrics;
	}

	/** Records that are removed from the head of a log count as deleted by retention. */
	private record Lead(MetricName metricName, Double metricValue) implements Metric {
	}

	/** The group answers as often as it is asked. */
	private final class Heartbeats implements Metric {

		@Override
		public MetricName metricName() {
			return HEARTBEATS;
		}

		@Override
		public Object metricValue() {
			FakeConsumer.this.heartbeats += sendsHeartbeats() ? 1 : 0;
			return FakeConsumer.this.heartbeats;
		}

	}

}
