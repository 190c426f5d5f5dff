package io.queuestarter.internal.control.jobs.run;

import java.time.Duration;
import java.util.Map;
import java.util.function.BooleanSupplier;

import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * The first letters of a merge that wait in the side topic, for the owners of their
 * partitions. <em>Job thread only.</em>
 */
final class HandedOverLetters {

	/** After this time without a success, the job stops waiting. */
	static final Duration MAX_WAIT = Duration.ofMinutes(2);

	private static final Logger LOGGER = LoggerFactory.getLogger(HandedOverLetters.class);

	private static final Duration INTERVAL = Duration.ofMillis(500);

	/** The report of a success can come this much later than its commit. */
	private static final Duration REPORT_DELAY = Duration.ofSeconds(5);

	private final Queue queue;

	private final BooleanSupplier hasSucceeded;

	private final Deadline deadline;

	private long lookedNanos;

	/**
	 * The ends of the side partitions after the letters were written; null until read.
	 */
	private @Nullable Map<TopicPartition, Long> ends;

	/** Begins when the commits have reached those ends. */
	private @Nullable Deadline lastReports;

	HandedOverLetters(Queue queue, BooleanSupplier hasSucceeded) {
		this.queue = queue;
		this.hasSucceeded = hasSucceeded;
		this.deadline = new Deadline(MAX_WAIT, queue.time()::nanoTime);
		this.lookedNanos = queue.time().nanoTime();
	}

	/** Waits for the broker, at most twice a second. */
	State look() {
		if (this.queue.time().nanoTime() - this.lookedNanos < INTERVAL.toNanos()) {
			return State.OPEN;
		}
		boolean haveEnded = this.lastReports != null && this.lastReports.isOver();
		try {
			if (this.hasSucceeded.getAsBoolean()) {
				return State.SUCCEEDED;
			}
			if (haveEnded) {
				return State.FAILED;
			}
			if (this.lastReports == null && areCommitted()) {
				this.lastReports = new Deadline(REPORT_DELAY, this.queue.time()::nanoTime);
			}
		}
		catch (QueueException ex) {
			LOGGER.debug("The results of merged letters are unknown; their job pauses if that lasts", ex);
		}
		this.lookedNanos = this.queue.time().nanoTime();
		return this.deadline.isOver() ? State.UNKNOWN : State.OPEN;
	}

	private boolean areCommitted() {
		if (this.ends == null) {
			TopicAdmin topics = this.queue.cluster().topics();
			this.ends = topics.offsets(topics.states(this.queue.topics().sideAndScheduleTopics())
				.values()
				.stream()
				.filter((topic) -> !this.queue.topics().sideTopics().isScheduleTopic(topic.name()))
				.flatMap((topic) -> topic.partitions().stream())
				.toList(), OffsetSpec.latest());
		}
		Map<TopicPartition, OffsetAndMetadata> commits = this.queue.cluster().groups().commits(this.queue.group());
		return !this.ends.isEmpty() && this.ends.entrySet()
			.stream()
			.allMatch((end) -> commits.getOrDefault(end.getKey(), new OffsetAndMetadata(0)).offset() >= end.getValue());
	}

	/** What is known of the letters. */
	enum State {

		/** None has succeeded so far. */
		OPEN,

		/** One has succeeded. */
		SUCCEEDED,

		/** All have ended, and none has succeeded. */
		FAILED,

		/** None has succeeded in time. */
		UNKNOWN

	}

}
