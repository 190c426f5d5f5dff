package io.queuestarter.internal.control.jobs;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.base.cluster.TopicRetention;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.control.browse.count.SourceOverview;
import io.queuestarter.internal.control.browse.resolved.LetterLog;
import io.queuestarter.internal.control.browse.resolved.ListenerProgress;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.browse.scan.Scan;
import io.queuestarter.internal.control.browse.scan.StoppedBy;
import io.queuestarter.internal.control.jobs.resolved.MissingBackups;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Deletes old resolved letters from the dead-letter topics that have a
 * {@linkplain TopicRetention mark}. Kafka can delete only the start of a partition. So
 * everything stays from the first record that is unresolved, too young, of another queue,
 * or not finished by the dead-letter listener. In all topics, it also adds
 * {@link MissingBackups}, and frees the {@link LastSegment}. <em>Confined to the thread
 * that counts letters</em>, except {@link #forget}.
 */
/*
 * Every instance does this, without the lock of jobs. That is safe, because a resolved
 * letter stays resolved, and deleting records twice does no harm.
 */
public final class LetterCleanup {

	private static final Logger LOGGER = LoggerFactory.getLogger(LetterCleanup.class);

	/** The longest time until a partition is read again, if it has not changed. */
	private static final Duration LONG_PAUSE = Duration.ofMinutes(10);

	private static final Duration LISTENER_PAUSE = Duration.ofMinutes(1);

	/** Time for reading the letters of one queue. The next count waits for it. */
	private static final Duration TURN = Duration.ofSeconds(5);

	private final DeadLetterBrowser browser;

	/** By queue id. */
	private final Map<String, Map<TopicPartition, Pause>> pauses = new ConcurrentHashMap<>();

	/** By queue id. */
	private final Map<String, Map<TopicPartition, LastSegment>> segments = new ConcurrentHashMap<>();

	/** Ids of the queues whose last deletion has failed. */
	private final Set<String> failing = ConcurrentHashMap.newKeySet();

	public LetterCleanup(DeadLetterBrowser browser) {
		this.browser = browser;
	}

	/** Forgets the queues with some ids. */
	public void forget(Predicate<String> ids) {
		this.pauses.keySet().removeIf(ids);
		this.segments.keySet().removeIf(ids);
		this.failing.removeIf(ids);
	}

	/**
	 * Deletes what a complete count allows. Waits for the broker, if there are resolved
	 * letters. After a failure, it warns once until a deletion succeeds again.
	 */
	public void run(Queue queue, SourceOverview letters) {
		if (!queue.isStarted()) {
			return;
		}
		Turn turn = new Turn(queue, this.pauses.computeIfAbsent(queue.id(), (id) -> new HashMap<>()));
		List<TopicPartition> partitions = letters.partitions()
			.keySet()
			.stream()
			.sorted(TopicState.PARTITION_ORDER)
			.toList();
		LetterSource source = LetterSource.of(queue);
		for (TopicPartition partition : partitions) {
			try {
				LetterLog log = letters.logOf(partition);
				turn.clean(partition, log);
				MissingBackups.write(source, partition, log);
				this.segments.computeIfAbsent(queue.id(), (id) -> new HashMap<>())
					.computeIfAbsent(partition, (key) -> new LastSegment(partition))
					.proceed(source, log);
			}
			catch (QueueException ex) {
				if (!Thread.currentThread().isInterrupted() && this.failing.add(queue.id())) {
					LOGGER.warn(
							"Queue '{}' could not delete or back up its resolved letters in '{}'; next try within {}: {}",
							queue.id(), partition, LONG_PAUSE, ex.getMessage());
				}
			}
		}
	}

	/** Returns false if the topic was created again, so that it has other letters. */
	static boolean deleteBefore(TopicAdmin admin, TopicPartition partition, Uuid topicId, long offset) {
		if (!topicId.equals(admin.state(partition.topic()).id())) {
			return false;
		}
		ClusterException error = admin.delete(Map.of(partition, RecordsToDelete.beforeOffset(offset))).get(partition);
		if (error != null) {
			throw error;
		}
		return true;
	}

	/** A partition is not read before a time, unless its start or its commit changes. */
	private record Pause(List<?> state, long untilNanos) {
	}

	/** One pass over the partitions of a queue. */
	private final class Turn {

		private final Queue queue;

		private final Map<TopicPartition, Pause> paused;

		private final Deadline deadline;

		private final ListenerProgress listener;

		/** By topic, the age from which resolved letters are deleted, or null. */
		private final Map<String, @Nullable Duration> ages = new HashMap<>();

		/** In the current partition, the offset of the first record that stays. */
		private long firstKept;

		/** How long that record will probably stay. */
		private Duration pause = LONG_PAUSE;

		Turn(Queue queue, Map<TopicPartition, Pause> paused) {
			this.queue = queue;
			this.paused = paused;
			this.deadline = new Deadline(TURN, queue.time()::nanoTime);
			this.listener = new ListenerProgress(queue);
		}

		void clean(TopicPartition partition, LetterLog log) {
			long start = log.span().start();
			List<?> state = List.of(log.topicId(), start, log.resolved().hashCode());
			Pause last = this.paused.get(partition);
			long now = this.queue.time().nanoTime();
			if (log.resolved().unresolved(start, log.span().end()) == log.span().size() || this.deadline.isOver()
					|| (last != null && last.state().equals(state) && now - last.untilNanos() < 0)) {
				return;
			}
			// This pause also applies after a failure.
			this.paused.put(partition, new Pause(state, now + LONG_PAUSE.toNanos()));
			Duration age = ageOf(partition.topic());
			if (age != null) {
				read(partition, log, age);
				if (this.firstKept > start) {
					delete(partition, log.topicId());
				}
				this.paused.put(partition, new Pause(state, now + this.pause.toNanos()));
			}
		}

		/**
		 * Returns null if the topic has no mark, or the permission to delete is missing.
		 */
		private @Nullable Duration ageOf(String name) {
			if (!this.ages.containsKey(name)) {
				TopicAdmin admin = this.queue.cluster().topics().withDenialBackoff();
				TopicState topic = admin.state(name);
				Config config = topic.allows(AclOperation.DELETE) ? admin.configs(List.of(topic)).get(name) : null;
				this.ages.put(name, (config != null) ? TopicRetention.of(config).ofResolved() : null);
			}
			return this.ages.get(name);
		}

		private void read(TopicPartition partition, LetterLog log, Duration age) {
			LetterSource source = LetterSource.of(this.queue);

			// If the clocks differ, either may be wrong.
			Instant limit = Collections.min(List.of(this.queue.time().now(), this.queue.time().brokerNow())).minus(age);
			this.firstKept = log.span().start();
			this.pause = LONG_PAUSE;
			Scan scan = LetterCleanup.this.browser.lend(source.access(), (scanner) -> scanner
				.scan(Map.of(partition, log.span()), this.deadline.remaining(), (letter) -> visit(letter, limit,
						source.mayDelete(letter) && (letter.isNote() || log.resolved().contains(letter.offset())))));
			if (scan.stoppedBy() == StoppedBy.TIMEOUT) {
				this.pause = Duration.ZERO;
			}
		}

		/** Returns whether the letter may be deleted. */
		private boolean visit(DeadLetter letter, Instant limit, boolean isResolved) {
			if (!isResolved) {
				return false;
			}
			if (letter.timestamp().isAfter(limit)) {
				this.pause = Collections.min(List.of(LONG_PAUSE, Duration.between(limit, letter.timestamp())));
				return false;
			}
			if (this.listener.needs(letter)) {
				this.pause = (this.listener.failure() != null) ? LONG_PAUSE : LISTENER_PAUSE;
				return false;
			}
			this.firstKept = letter.offset() + 1;
			return true;
		}

		private void delete(TopicPartition partition, Uuid topicId) {
			if (!deleteBefore(this.queue.cluster().topics(), partition, topicId, this.firstKept)) {
				return;
			}
			LetterCleanup.this.failing.remove(this.queue.id());
			LOGGER.debug("Queue '{}' has deleted its resolved letters before {}@{}", this.queue.id(), partition,
					this.firstKept);
		}

	}

}
