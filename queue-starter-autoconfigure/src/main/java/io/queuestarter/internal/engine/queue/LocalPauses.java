package io.queuestarter.internal.engine.queue;

import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.clock.TimeSource;

/**
 * Pauses that keep records from starting, like an operator's pause, but on this instance
 * only. A queue has one such object for the pauses of Spring Kafka's container, and one
 * for consumers that have lost contact with their group. A <em>target</em> is the name of
 * a partition, such as {@code trips-0}, or the empty text for the whole queue.
 * <em>Thread-safe.</em>
 */
public final class LocalPauses {

	private final Runnable onChange;

	private final TimeSource time;

	/** The targets, by the container or consumer that has paused them. */
	private final Map<Object, Set<String>> targets = new ConcurrentHashMap<>();

	/** Volatile; start of the current or last pause. */
	private volatile Instant since = Instant.EPOCH;

	LocalPauses(Runnable onChange, TimeSource time) {
		this.onChange = onChange;
		this.time = time;
	}

	/** Pauses or resumes the whole queue. Running attempts continue. */
	public void pauseAll(boolean isPaused) {
		set(this, isPaused ? Set.of("") : Set.of());
	}

	/** Sets all paused partitions of one consumer. */
	void pause(Object consumer, Set<TopicPartition> partitions) {
		set(consumer, partitions.stream().map(TopicPartition::toString).collect(Collectors.toSet()));
	}

	private void set(Object owner, Set<String> paused) {
		if (this.targets.isEmpty()) {
			this.since = this.time.now();
		}
		this.targets.compute(owner, (same, before) -> paused.isEmpty() ? null : paused);
		this.onChange.run();
	}

	boolean isPaused(String target) {
		return !this.targets.isEmpty() && this.targets.values().stream().anyMatch((paused) -> paused.contains(target));
	}

	/** All paused targets. */
	public Set<String> targets() {
		return this.targets.values().stream().flatMap(Set::stream).collect(Collectors.toSet());
	}

	/** Start of the pause. It is meaningful only while a target is paused. */
	public Instant since() {
		return this.since;
	}

}
