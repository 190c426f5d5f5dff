package io.queuestarter.internal.engine.queue;

import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.delivery.TimeSource;

/**
 * Pauses that hold records like an operator's, but on this instance only: those of Spring
 * Kafka's container, or of consumers without contact to their group.
 * <em>Thread-safe.</em>
 */
public final class LocalPauses {

	private final Runnable onChange;

	private final TimeSource time;

	/**
	 * Targets as in {@code Directives}, by the container or consumer that has paused
	 * them.
	 */
	private final Map<Object, Set<String>> targets = new ConcurrentHashMap<>();

	/** Volatile; start of the current or last pause. */
	private volatile Instant since = Instant.EPOCH;

	LocalPauses(Runnable onChange, TimeSource time) {
		this.onChange = onChange;
		this.time = time;
	}

	/**
	 * Pauses or resumes the whole queue. Running attempts continue.
	 * @param isPaused whether to start no attempt
	 */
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

	/**
	 * What is paused.
	 * @return names of partitions, and an empty text for the whole queue
	 */
	public Set<String> targets() {
		return this.targets.values().stream().flatMap(Set::stream).collect(Collectors.toSet());
	}

	/**
	 * Start of the pause.
	 * @return a time that is valid while there are targets
	 */
	public Instant since() {
		return this.since;
	}

}
