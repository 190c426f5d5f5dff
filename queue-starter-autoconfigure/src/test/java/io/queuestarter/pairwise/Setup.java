package io.queuestarter.pairwise;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import io.queuestarter.QueueCircuitKey;
import io.queuestarter.QueueTenantRate;
import io.queuestarter.internal.base.context.LenientHeaders;

/**
 * Settings, topics and instances of a {@link World}.
 */
final class Setup {

	final Map<String, String> keys = new TreeMap<>();

	List<String> topics = List.of(World.TOPIC);

	int partitions = 1;

	int instances = 1;

	/** Whether the side topic has one partition, as earlier versions created it. */
	boolean hasNarrowSide;

	/** Whether the instances also look for findings, and exchange reports. */
	boolean hasReports;

	/** Further queues in each process, which only count. */
	int otherQueues;

	/**
	 * Caps retry delays to keep lives short, but not those within the default attempts.
	 */
	Duration longestDelay = Duration.ofSeconds(6);

	/** The application's bean, or null. */
	QueueCircuitKey circuitKey;

	/** The application's bean, or null. */
	QueueTenantRate tenantRate;

	Setup withProviderKeys() {
		this.circuitKey = (queue, record) -> LenientHeaders.text(record.headers(), "provider");
		return this;
	}

	Setup withReports() {
		this.hasReports = true;
		return this;
	}

	Setup with(String key, Object value) {
		this.keys.put(key, value.toString());
		return this;
	}

	Setup withLanes() {
		return with("lanes.header", "lane").with("lanes.named.test.values", "test");
	}

	Setup withBatches(int size) {
		return with("batch.size", size).with("batch.linger", "0s");
	}

	/** Three topics, from the lowest priority to the highest. */
	Setup withPriorities() {
		this.topics = List.of(World.TOPIC, "middle", "high");
		return with("priority.topics.middle", 5).with("priority.topics.high", 10);
	}

	Setup on(int instanceCount, int partitionCount) {
		this.instances = instanceCount;
		this.partitions = partitionCount;
		return this;
	}

	Setup copy() {
		Setup copy = new Setup().on(this.instances, this.partitions);
		copy.keys.putAll(this.keys);
		copy.topics = this.topics;
		copy.tenantRate = this.tenantRate;
		copy.hasNarrowSide = this.hasNarrowSide;
		return copy;
	}

	World start() {
		return new World(this, 1);
	}

	@Override
	public String toString() {
		return "%d instances, %d partitions of %s, %s".formatted(this.instances, this.partitions, this.topics,
				this.keys);
	}

}
