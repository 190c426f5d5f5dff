package io.queuestarter.internal.engine.room;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.engine.deferred.DeferredKeys;
import io.queuestarter.internal.engine.deferred.Deferring;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.BacklogStrategy;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.Progress;

/**
 * Chooses the {@link BacklogStrategy} of each partition that one consumer reads.
 * <em>Consumer thread only.</em>
 */
public final class BacklogStrategies {

	private static final Logger LOGGER = LoggerFactory.getLogger(BacklogStrategies.class);

	private final Deferring deferring;

	/** The deferred keys of each source partition. Other threads read this map. */
	private final Map<TopicPartition, BacklogStrategy> sources = new ConcurrentHashMap<>();

	public BacklogStrategies(Deferring deferring) {
		this.deferring = deferring;
	}

	private boolean supportsKeys(TopicRole role) {
		return this.deferring != Deferring.UNSUPPORTED && role.allowsSkipping();
	}

	/** The part of the stored progress from which a partition's strategy can continue. */
	public Progress restore(TopicPartition partition, TopicRole role, Progress stored) {
		if (supportsKeys(role) || stored.above().deferred().isEmpty()) {
			return stored;
		}
		LOGGER.warn(
				"The commit of '{}' has deferred keys, which need ordering by key without lanes or adoption; all records from offset {} on run again",
				partition, stored.watermark());
		return stored.withoutDeferred();
	}

	/** Chooses the strategy of a partition that begins with some progress. */
	public BacklogStrategy open(PartitionRange range, Progress progress) {
		if (supportsKeys(range.role())) {
			DeferredKeys keys = new DeferredKeys(range, progress.above().deferred(), this.deferring);
			this.sources.put(range.partition(), keys);
			return keys;
		}
		return (this.deferring == Deferring.UNSUPPORTED) ? BacklogStrategy.NONE : new BacklogStrategy() {

			@Override
			public boolean holdOr(Delivery delivery, Runnable enter) {
				return BacklogStrategies.this.sources.getOrDefault(delivery.source(), NONE).holdOr(delivery, enter);
			}

		};
	}

	/** Forgets a partition that is no longer read. */
	public void close(TopicPartition partition) {
		this.sources.remove(partition);
	}

}
