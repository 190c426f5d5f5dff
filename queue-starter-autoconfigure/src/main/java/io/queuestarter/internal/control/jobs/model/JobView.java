package io.queuestarter.internal.control.jobs.model;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.log.Text;

/**
 * Snapshot of a job.
 *
 * @param queue id of the queue
 * @param by who requested the job
 * @param reason reason given by the requester
 * @param filter conditions that select the dead letters
 * @param target where merged dead letters go, or {@code null} for a purge
 * @param edited parts changed by a replay: {@code value} and names of headers
 * @param rate maximum number per second; 0 for no limit
 * @param max maximum number in total, or {@code null}
 * @param instance instance that runs the job
 * @param created when it was requested
 * @param started when it began to run
 * @param ended when it ended
 * @param snapshotEnd end offsets by partition, exclusive
 * @param position current offsets by partition
 * @param toScan number of offsets to read in total
 * @param scanned number of dead letters read, including resolved ones
 * @param planned number of dead letters to move, or {@code null} until they are counted
 * @param finished how many of {@code planned} the job is through with, also without
 * success; {@code null} for a job of an earlier version
 * @param moved number of dead letters processed, written to a topic or purged
 * @param notDeleted how many letters a purge of all only marks as resolved, because
 * letters of others come before them
 * @param keptFrom by partition, the offset at which that purge stops deleting
 * @param failedAgain how many of {@code moved} failed again and were dead-lettered anew
 * @param skipped number of matching dead letters that were skipped, by reason
 * @param skippedLetters the first 100 skipped or failed dead letters
 * @param failed number of dead letters that could not be moved; they stay
 * @param inFlight number of dead letters in flight
 * @param ratePerSecond average number moved per second
 * @param eta estimated time for the rest of {@code planned}, or {@code null} if unknown
 * @param waitsFor what currently blocks the job, or {@code null}
 * @param lastError the last error, or {@code null}
 */
public record JobView(String id, String queue, JobAction action, JobStatus status, @Nullable String by,
		@Nullable String reason, Map<String, Object> filter, @Nullable String target, @Nullable List<String> edited,
		int rate, @Nullable Long max, String instance, Instant created, @Nullable Instant started,
		@Nullable Instant ended, Map<String, Long> snapshotEnd, Map<String, Long> position, long toScan, long scanned,
		@Nullable Long planned, @Nullable Long finished, long moved, long notDeleted, Map<String, Long> keptFrom,
		long failedAgain, Map<String, Long> skipped, List<Skipped> skippedLetters, long failed, int inFlight,
		double ratePerSecond, @Nullable Duration eta, @Nullable String waitsFor, @Nullable String lastError) {

	/** Replaces the value of a filter condition that must not be shown. */
	public static final String HIDDEN = "(hidden)";

	/** Maximum length of a filter's value in a report or audit event. */
	public static final int MAX_CONDITION_LENGTH = 1_000;

	/** Filter conditions whose values may contain data of records. */
	private static final Set<String> CONTENT = Set.of("key", "contains", "header");

	/**
	 * Drops the estimate of a job that has died, or whose earlier version has derived it
	 * from offsets.
	 */
	public JobView {
		eta = (planned != null && !status.isEnded()) ? eta : null;
	}

	/**
	 * Shortens the values of a filter, such as a long list of offsets, so that a report
	 * has room for them. Those with data of records stay whole, because a mask would not
	 * recognize a part, and no report has them.
	 */
	static Map<String, Object> shortened(Map<String, Object> filter) {
		Map<String, Object> conditions = new LinkedHashMap<>(filter);
		conditions.replaceAll((name, value) -> (value instanceof String text && !CONTENT.contains(name))
				? Text.shortened(text, MAX_CONDITION_LENGTH) : value);
		return Collections.unmodifiableMap(conditions);
	}

	/**
	 * Returns a copy in which the filter values that may contain data of records are
	 * replaced.
	 * @param shown gets the name and value of each such condition, and returns the text
	 * to show
	 */
	public JobView withContent(BinaryOperator<String> shown) {
		Map<String, Object> conditions = new LinkedHashMap<>(this.filter);
		conditions.replaceAll((name, value) -> CONTENT.contains(name) ? shown.apply(name, value.toString()) : value);
		return with(conditions, this.status, this.ended, this.lastError);
	}

	/**
	 * Returns a copy with another filter, status, end time and last error. An ended job
	 * waits for nothing.
	 */
	public JobView with(Map<String, Object> shownFilter, JobStatus newStatus, @Nullable Instant newEnd,
			@Nullable String newError) {
		return new JobView(this.id, this.queue, this.action, newStatus, this.by, this.reason, shownFilter, this.target,
				this.edited, this.rate, this.max, this.instance, this.created, this.started, newEnd, this.snapshotEnd,
				this.position, this.toScan, this.scanned, this.planned, this.finished, this.moved, this.notDeleted,
				this.keptFrom, this.failedAgain, this.skipped, this.skippedLetters, this.failed, this.inFlight,
				this.ratePerSecond, newStatus.isEnded() ? null : this.eta, newStatus.isEnded() ? null : this.waitsFor,
				newError);
	}

	/**
	 * A dead letter that was skipped or failed.
	 *
	 * @param dlq its position, {@code topic-partition@offset}
	 * @param reason why it stays
	 */
	public record Skipped(String dlq, String reason) {

	}

}
