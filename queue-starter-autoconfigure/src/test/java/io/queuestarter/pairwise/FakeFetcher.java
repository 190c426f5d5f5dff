package io.queuestarter.pairwise;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * The fetches of one {@link FakeConsumer} from a broker with a {@link FakeTier}.
 * <ul>
 * <li>One fetch is under way at a time, and a seek does not end it.</li>
 * <li>The broker holds a fetch that finds no record for {@code fetch.max.wait.ms}, unless
 * {@code fetch.min.bytes} is 0.</li>
 * <li>A fetch reads the tier only for the first partition that needs it, and its local
 * records wait for that read. If the read takes too long, the broker cancels it and
 * reports no error.</li>
 * </ul>
 */
final class FakeFetcher {

	private static final int RECORD_OVERHEAD_BYTES = 20;

	private final FakeKafka kafka;

	private final long maxWaitMillis;

	private final long maxBytes;

	private final long emptyMillis;

	/** By partition, the offset up to which records have arrived. */
	private final Map<TopicPartition, Long> arrived = new HashMap<>();

	/** By partition, the number of the last answer that had records for it. */
	private final Map<TopicPartition, Integer> served = new HashMap<>();

	/** The positions in the fetch that is under way, or null. */
	private Map<TopicPartition, Long> asked;

	private long sentNanos;

	private int answers;

	FakeFetcher(FakeKafka kafka, Map<String, ?> properties) {
		this.kafka = kafka;
		this.maxWaitMillis = number(properties, ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 500);
		// Even an answer without a wait takes time, so that a busy loop ends.
		this.emptyMillis = (number(properties, ConsumerConfig.FETCH_MIN_BYTES_CONFIG, 1) > 0) ? this.maxWaitMillis : 1;
		this.maxBytes = number(properties, ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, 1 << 20);
	}

	private static long number(Map<String, ?> properties, String name, long fallback) {
		return properties.containsKey(name) ? Long.parseLong(properties.get(name).toString()) : fallback;
	}

	/** The offset up to which a poll may return records. */
	long end(TopicPartition partition) {
		return this.kafka.tier.isInUse() ? this.arrived.getOrDefault(partition, 0L) : Long.MAX_VALUE;
	}

	/** A seek discards what was fetched ahead. */
	void discard(TopicPartition partition) {
		this.arrived.remove(partition);
	}

	/**
	 * Fetches until records have arrived or the timeout is over.
	 * @param positions those of the partitions that are not paused
	 */
	void await(Map<TopicPartition, Long> positions, Duration timeout) {
		long left = timeout.toNanos();
		while (positions.entrySet().stream().allMatch(this::isDrained)) {
			send(positions);
			long wait = (this.asked != null) ? nanosToAnswer() : Long.MAX_VALUE;
			if (wait > left) {
				this.kafka.tier.blocks.accept(Duration.ofNanos(left));
				return;
			}
			this.kafka.tier.blocks.accept(Duration.ofNanos(wait));
			left -= wait;
			receive(positions);
		}
	}

	/** Kafka's client also calls it before a poll returns records. */
	void send(Map<TopicPartition, Long> positions) {
		if (this.asked == null && positions.entrySet().stream().anyMatch(this::isDrained)) {
			this.asked = new LinkedHashMap<>();
			this.sentNanos = this.kafka.time.nanoTime();
			positions.entrySet()
				.stream()
				.filter(this::isDrained)
				.sorted(Map.Entry.comparingByKey(
						(one, other) -> this.served.getOrDefault(one, 0) - this.served.getOrDefault(other, 0)))
				.forEach((position) -> this.asked.put(position.getKey(), position.getValue()));
		}
	}

	private boolean isDrained(Map.Entry<TopicPartition, Long> position) {
		return position.getValue() >= end(position.getKey());
	}

	private long nanosToAnswer() {
		long millis = this.emptyMillis;
		if (this.asked.keySet().stream().anyMatch(this::isRemote)) {
			millis = Math.min(this.kafka.tier.millis, remoteWaitMillis());
		}
		else if (this.asked.keySet().stream().anyMatch((each) -> this.asked.get(each) != this.kafka.log(each).size())) {
			millis = 0;
		}
		return Math.max(0, this.sentNanos + TimeUnit.MILLISECONDS.toNanos(millis) - this.kafka.time.nanoTime());
	}

	private long remoteWaitMillis() {
		return (this.kafka.tier.brokerWaitMillis != null) ? this.kafka.tier.brokerWaitMillis : this.maxWaitMillis;
	}

	private boolean isRemote(TopicPartition partition) {
		return this.asked.get(partition) < this.kafka.tier.localStart(partition);
	}

	private void receive(Map<TopicPartition, Long> positions) {
		TopicPartition remote = this.asked.keySet().stream().filter(this::isRemote).findFirst().orElse(null);
		boolean hasExpired = remote != null && this.kafka.tier.millis > remoteWaitMillis();
		this.kafka.tier.expiredFetches += hasExpired ? 1 : 0;
		this.answers++;
		this.asked.forEach((partition, from) -> {
			boolean isRead = !isRemote(partition) || (partition.equals(remote) && !hasExpired);
			if (isRead && from.equals(positions.get(partition)) && from != this.kafka.log(partition).size()) {
				this.arrived.put(partition, endOfFetch(partition, from));
				this.served.put(partition, this.answers);
			}
		});
		this.asked = null;
	}

	/** Beyond the log's end, it lets the next poll reset the position. */
	private long endOfFetch(TopicPartition partition, long from) {
		List<ConsumerRecord<byte[], byte[]>> log = this.kafka.log(partition);
		long last = isRemote(partition) ? Math.min(log.size(), this.kafka.tier.localStart(partition)) : log.size();
		long end = from + 1;
		for (long bytes = 0; end < last && bytes < this.maxBytes; end++) {
			bytes += RECORD_OVERHEAD_BYTES + log.get((int) end).serializedValueSize();
		}
		return end;
	}

}
