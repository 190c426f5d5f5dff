package io.queuestarter.internal.base.cluster;

import java.util.Map;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.jspecify.annotations.Nullable;

/**
 * How a consumer fetches if it reads only records that the log already has. Such a
 * consumer must pause a partition, or stop polling, once it has them. At the end of the
 * log, it would fetch in a busy loop.
 */
/*
 * Kafka's client fetches ahead, also at the end of the log, and its next request waits
 * for the answer. So the broker must not hold a fetch that finds nothing. A short
 * fetch.max.wait.ms would achieve that, but Kafka 3.6 and 3.7 also cancel a read of the
 * remote tier after that time, and report no error. With a minimum of zero bytes, the
 * broker answers at once, and waits only for the remote tier.
 */
public final class StoredReads {

	private static final int KAFKAS_WAIT_MILLIS = 500;

	private StoredReads() {
	}

	/**
	 * The properties that override the application's.
	 * @param configuredWait the application's {@code fetch.max.wait.ms}, which it may
	 * have raised for a slow tier
	 */
	public static Map<String, String> properties(@Nullable Object configuredWait) {
		String name = ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG;
		int wait = (ConfigDef.parseType(name, configuredWait, ConfigDef.Type.INT) instanceof Integer millis) ? millis
				: 0;
		return Map.of(ConsumerConfig.FETCH_MIN_BYTES_CONFIG, "0", name,
				Integer.toString(Math.max(wait, KAFKAS_WAIT_MILLIS)));
	}

}
