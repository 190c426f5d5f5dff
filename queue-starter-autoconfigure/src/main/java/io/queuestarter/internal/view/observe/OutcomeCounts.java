package io.queuestarter.internal.view.observe;

import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.context.ContextRules;
import io.queuestarter.internal.engine.journal.JournalBlock;
import io.queuestarter.internal.engine.journal.RecordJournal;

/**
 * Counts how some records have ended, in order to judge whether too many fail. The
 * numbers have fractions, because older records may count with a lower weight.
 *
 * @param processed records whose handler succeeded
 * @param deadLettered records that failed and have a dead letter, by exception class
 * @param dropped records that failed and have no dead letter, by a description of what
 * happened to them
 * @param passed records that were passed over on purpose, such as filtered ones, by a
 * description of what happened to them
 */
public record OutcomeCounts(double processed, Map<String, Double> deadLettered, Map<String, Double> dropped,
		Map<String, Double> passed) {

	/** No records. */
	public static final OutcomeCounts NONE = new OutcomeCounts(0, Map.of(), Map.of(), Map.of());

	/**
	 * Share of failed records from which an operator must act. The alert rule uses the
	 * same value.
	 */
	public static final double BAD_SHARE = 0.25;

	/** Up to this number, records are too few to judge a queue by. */
	public static final int FEW = 10;

	private static final String ON_PURPOSE = "dead-lettered on purpose";

	private static final String TOO_OLD = "skipped, because they were older than max-age";

	private static final String TOO_OLD_LETTER = "dead-lettered, because they were older than max-age";

	private static final String OTHER_LANE = "meant for another lane";

	/**
	 * Classifies a block of records that have had the same event. A dead letter without
	 * an exception was intended, and is no failure. A record whose header names no known
	 * lane counts as failed if it was dead-lettered or skipped for that reason.
	 * Intermediate events and those of jobs count for nothing. Neither does a superseded
	 * record, because its successor is judged.
	 */
	static OutcomeCounts of(JournalBlock block) {
		JournalBlock.Key key = block.key();
		double count = (double) block.offsets().count();
		boolean hasNoLane = key.lane().equals(ContextRules.UNKNOWN_LANE);
		return switch (key.kind()) {
			// Unacknowledged records count as processed, because a listener may
			// acknowledge only every nth record.
			case PROCESSED, UNACKNOWLEDGED -> new OutcomeCounts(count, Map.of(), Map.of(), Map.of());
			case DEAD_LETTERED ->
				RecordJournal.TOO_OLD
					.equals(key.cause())
							? passed(TOO_OLD_LETTER, count)
							: (key.cause() != null || hasNoLane)
									? new OutcomeCounts(0,
											Map.of(Objects.requireNonNullElse(key.cause(),
													QueueException.class.getName()), count),
											Map.of(), Map.of())
									: passed(ON_PURPOSE, count);
			case RECOVERED -> dropped(
					"taken by the listener's recoverer after " + ClassUtils.getShortName(String.valueOf(key.cause())),
					count);
			case OTHER_LANE -> hasNoLane ? dropped("passed over, because their header names no lane", count)
					: passed(OTHER_LANE, count);
			case FILTERED -> passed("dropped by a filter or interceptor", count);
			case TOO_OLD -> passed(TOO_OLD, count);
			case DUPLICATE -> passed("duplicates, according to the inbox", count);
			case SKIPPED -> passed("skipped by an operator", count);
			case LATE, MAY_HAVE_RUN, ATTEMPTED, BATCH_FAILED, PARTLY_COMMITTED, ACKNOWLEDGED, MERGE_RESERVED,
					MERGE_BEGUN, MERGE_WITHDRAWN, MERGED, REPLAYED, PURGED, SUPERSEDED, UNKNOWN ->
				NONE;
		};
	}

	private static OutcomeCounts dropped(String how, double count) {
		return new OutcomeCounts(0, Map.of(), Map.of(how, count), Map.of());
	}

	private static OutcomeCounts passed(String how, double count) {
		return new OutcomeCounts(0, Map.of(), Map.of(), Map.of(how, count));
	}

	public OutcomeCounts plus(OutcomeCounts other) {
		return plus(other, 1);
	}

	OutcomeCounts plus(OutcomeCounts other, double weight) {
		return new OutcomeCounts(this.processed + weight * other.processed,
				plus(this.deadLettered, other.deadLettered, weight), plus(this.dropped, other.dropped, weight),
				plus(this.passed, other.passed, weight));
	}

	private static Map<String, Double> plus(Map<String, Double> one, Map<String, Double> other, double weight) {
		if (other.isEmpty()) {
			return one;
		}
		Map<String, Double> both = new TreeMap<>(one);
		other.forEach((name, count) -> both.merge(name, weight * count, Double::sum));
		return both;
	}

	OutcomeCounts withoutDeadLetters() {
		return new OutcomeCounts(this.processed, Map.of(), this.dropped, this.passed);
	}

	public double failed() {
		return sum(this.deadLettered) + sum(this.dropped);
	}

	/**
	 * Number of records that were processed or failed. Passed records are left out, so
	 * that a filter that drops most records does not hide the failures of the rest.
	 */
	double tried() {
		return this.processed + failed();
	}

	public double total() {
		return tried() + sum(this.passed);
	}

	/**
	 * Whether more than a few records have failed, and at least this share of the
	 * {@linkplain #tried() tried} records.
	 */
	public boolean fails(double share) {
		return Math.round(failed()) > FEW && failed() >= share * tried();
	}

	/**
	 * The most frequent exception of the dead letters, or null if most failed records
	 * have no dead letter.
	 */
	public @Nullable String leadingException() {
		return (!this.deadLettered.isEmpty() && sum(this.deadLettered) >= sum(this.dropped))
				? largest(this.deadLettered) : null;
	}

	/**
	 * Describes the failures; there must be some.
	 * @param sourceText where the records are from, such as " of trips"
	 */
	public String failureText(String sourceText) {
		String exception = leadingException();
		String share = (Math.round(failed()) > FEW) ? Math.round(100 * failed() / tried()) + " %"
				: Long.toString((long) Math.ceil(failed()));
		return share + " of the latest records" + sourceText + " failed: "
				+ ((exception != null) ? "dead-lettered" + ((this.deadLettered.size() > 1) ? ", most often" : "")
						+ " with " + ClassUtils.getShortName(exception) : largest(this.dropped));
	}

	/**
	 * Number of records that were skipped or dead-lettered because of {@code max-age}.
	 */
	public long tooOld() {
		return Math.round(this.passed.getOrDefault(TOO_OLD, 0.0) + this.passed.getOrDefault(TOO_OLD_LETTER, 0.0));
	}

	/** Whether they were skipped, and not dead-lettered. */
	public boolean skipsTooOld() {
		return this.passed.containsKey(TOO_OLD);
	}

	/** Leaves out the records of other lanes, which are none of this group's work. */
	public OutcomeCounts withoutOtherLanes() {
		Map<String, Double> own = new TreeMap<>(this.passed);
		own.remove(OTHER_LANE);
		return new OutcomeCounts(this.processed, this.deadLettered, this.dropped, own);
	}

	/** What has happened to most of the passed records; there must be some. */
	public String passedText() {
		return largest(this.passed);
	}

	private static String largest(Map<String, Double> counts) {
		return Collections.max(counts.entrySet(), Map.Entry.comparingByValue()).getKey();
	}

	private static double sum(Map<String, Double> counts) {
		return counts.isEmpty() ? 0 : counts.values().stream().mapToDouble(Double::doubleValue).sum();
	}

}
