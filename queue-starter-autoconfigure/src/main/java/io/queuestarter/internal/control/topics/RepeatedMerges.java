package io.queuestarter.internal.control.topics;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.commands.MarkNotes;
import io.queuestarter.internal.engine.consumer.host.ResetPartitions;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Keeps old merges from undoing the rerun of an ordered queue. A merged copy would run
 * after the newer records of its key. So it is skipped if its original runs again, and
 * otherwise reported as {@code MERGES_REPEATED}. The skips are committed before any
 * source record runs, so they hold for later owners, too. <em>Thread-safe.</em>
 */
public final class RepeatedMerges {

	private static final Logger LOGGER = LoggerFactory.getLogger(RepeatedMerges.class);

	private static final String CHECK = "repeated merges";

	/** Nothing shows that an operator has checked the keys, so the finding expires. */
	private static final Duration SHOWN_FOR = Duration.ofHours(1);

	private final Queue queue;

	/** The merged copies that run after the latest resets. */
	@GuardedBy("this")
	private long repeated;

	@GuardedBy("this")
	private @Nullable Instant shownUntil;

	public RepeatedMerges(Queue queue) {
		this.queue = queue;
	}

	/**
	 * Commits the skips, and returns these commits. If that fails, all copies run. Waits
	 * for the broker.
	 */
	public Map<TopicPartition, OffsetAndMetadata> skip(ResetPartitions reset) {
		Set<TopicPartition> known = MarkNotes.resets(this.queue, reset.sources(), reset.commits());
		MergedCopySearch search = new MergedCopySearch(this.queue, reset, known,
				CopyScanner.limitForConsumer(this.queue));
		try {
			Map<TopicPartition, OffsetAndMetadata> commits = search.commits();
			if (!commits.isEmpty()) {
				reset.commit(commits);
				LOGGER.info("Queue '{}' skips {} merged dead letters, because their originals in {} run again",
						this.queue.id(), search.skipped(), reset.sources());
			}
			if (search.found() > search.skipped() || (!search.isComplete() && !known.isEmpty())) {
				report(search.found() - search.skipped(),
						search.isComplete() ? "They were edited, or their originals may not run again"
								: "Not all could be checked within shutdown.drain-timeout, so there may be more");
			}
			return commits;
		}
		catch (WakeupException ex) {
			throw ex;
		}
		catch (KafkaException | QueueException ex) {
			if ((reset.hasCommits() && !known.isEmpty()) || search.found() > 0) {
				report(search.found(), "They could not be checked, so there may be more: " + ex);
			}
			else {
				LOGGER.info(
						"Queue '{}' starts {} without offsets of its own, and could not check them for merged dead letters: {}",
						this.queue.id(), reset.sources(), ex.toString());
			}
			return Map.of();
		}
	}

	private synchronized void report(long count, String why) {
		Instant now = this.queue.time().now();
		this.repeated += count;
		this.shownUntil = now.plus(SHOWN_FOR);
		this.queue.findings()
			.report(CHECK, List.of(Finding.of(Finding.Kind.MERGES_REPEATED, null, now, describe(this.repeated)
					+ " after a reset of the offsets, and may overwrite newer changes of their keys. " + why
					+ ". Check the keys of the resolved letters, and send their current state again if necessary")));
	}

	private static String describe(long count) {
		if (count == 1) {
			return "1 merged dead letter may run";
		}
		return (count > 1) ? "up to " + count + " merged dead letters run" : "merged dead letters may run";
	}

	/** Ends the finding after an hour. */
	public synchronized void expire() {
		if (this.shownUntil != null && this.queue.time().now().isAfter(this.shownUntil)) {
			this.shownUntil = null;
			this.repeated = 0;
			this.queue.findings().report(CHECK, List.of());
		}
	}

}
