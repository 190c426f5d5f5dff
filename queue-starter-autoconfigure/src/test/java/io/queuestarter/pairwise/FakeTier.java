package io.queuestarter.pairwise;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

import org.apache.kafka.common.TopicPartition;

/**
 * The remote tier of a {@link FakeKafka}. As long as it is not in use, fetches take no
 * time. Afterwards, each consumer fetches as {@link FakeFetcher} describes.
 */
final class FakeTier {

	/** The time that the tier takes to answer. */
	long millis = 200;

	/**
	 * The broker's {@code remote.fetch.max.wait.ms}, which exists from Kafka 3.8 on. If
	 * it is null, the consumer's {@code fetch.max.wait.ms} applies, as in 3.6 and 3.7.
	 */
	Integer brokerWaitMillis;

	/** The number of fetches that ended before the tier had answered. */
	int expiredFetches;

	/** Lets time pass while a consumer without a group waits in a poll. */
	java.util.function.Consumer<Duration> blocks = (time) -> {
	};

	private final Map<TopicPartition, Long> localStarts = new HashMap<>();

	/** Moves the records below an offset to the tier. With 0, fetches only take time. */
	void moveBelow(TopicPartition partition, long offset) {
		this.localStarts.put(partition, offset);
	}

	boolean isInUse() {
		return !this.localStarts.isEmpty();
	}

	long localStart(TopicPartition partition) {
		return this.localStarts.getOrDefault(partition, 0L);
	}

}
