package io.queuestarter.internal.spring.listener;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;

import org.apache.kafka.common.PartitionInfo;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches the partitions of topics for 30 seconds, to answer {@code
 * Consumer.partitionsFor} on worker threads. Spring Kafka's {@code
 * DeadLetterPublishingRecoverer} calls that for each record. Without an answer, it sends
 * to a partition that may not exist, and blocks for a minute. <em>Thread-safe.</em>
 */
final class KnownPartitions {

	private static final Logger LOGGER = LoggerFactory.getLogger(KnownPartitions.class);

	private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(30);

	private final Function<String, List<PartitionInfo>> broker;

	private final LongSupplier nanos;

	/** The last answer for each topic. Missing topics are not cached. */
	private final Map<String, Answer> answers = new ConcurrentHashMap<>();

	KnownPartitions(Function<String, List<PartitionInfo>> broker, LongSupplier nanos) {
		this.broker = broker;
		this.nanos = nanos;
	}

	List<PartitionInfo> of(String topic) {
		Answer last = this.answers.get(topic);
		if (last != null && this.nanos.getAsLong() - last.nanos() < FRESH_NANOS) {
			return last.partitions();
		}
		List<PartitionInfo> partitions = ask(topic, last);
		if (!partitions.isEmpty()) {
			this.answers.put(topic, new Answer(partitions, this.nanos.getAsLong()));
		}
		return partitions;
	}

	private List<PartitionInfo> ask(String topic, @Nullable Answer last) {
		try {
			return this.broker.apply(topic);
		}
		catch (RuntimeException ex) {
			if (last == null) {
				throw ex;
			}
			LOGGER.debug("The partitions of '{}' could not be read; the last answer stays", topic, ex);
			return last.partitions();
		}
	}

	private record Answer(List<PartitionInfo> partitions, long nanos) {
	}

}
