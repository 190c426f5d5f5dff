package io.queuestarter.internal.engine.settle;

import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.handler.Failures;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.engine.journal.RecordJournal;

/**
 * Counts the outcomes of the attempts of one queue or lane since it was created, for
 * meters and endpoints. It also passes them to the journal, which records what happened
 * to single records. <em>Thread-safe.</em>
 */
public final class Outcomes {

	private final LongAdder acknowledged = new LongAdder();

	private final LongAdder retried = new LongAdder();

	private final LongAdder duplicates = new LongAdder();

	private final LongAdder superseded = new LongAdder();

	private final LongAdder timedOut = new LongAdder();

	private final LongAdder recovered = new LongAdder();

	private final LongAdder late = new LongAdder();

	private final LongAdder abandoned = new LongAdder();

	private final List<Outcomes> parts;

	private final RecordJournal journal;

	/** Volatile; only the test kit listens. */
	private volatile Consumer<Delivery> supersededListener = (delivery) -> {
	};

	/**
	 * Creates counters that include the counts of others.
	 * @param parts for a queue, the counters of its lanes
	 */
	public Outcomes(List<Outcomes> parts, RecordJournal journal) {
		this.parts = parts;
		this.journal = journal;
	}

	private long sum(LongAdder own, ToLongFunction<Outcomes> count) {
		return own.sum() + this.parts.stream().mapToLong(count).sum();
	}

	void acknowledged(Attempt attempt, RecordEvent.Kind kind) {
		if (kind == RecordEvent.Kind.FILTERED) {
			filtered(attempt);
		}
		else if (kind == RecordEvent.Kind.PROCESSED && attempt.hasNotes()) {
			adoptedCallEnded(attempt, attempt.notes().swallowed());
		}
		else {
			this.journal.add(attempt.delivery(), kind);
		}
		this.acknowledged.increment();
	}

	/**
	 * Writes the journal entry for a call of an adopted listener, a plain
	 * {@code @KafkaListener} that runs as a queue.
	 * @param error a failure that the application has handled, or null
	 */
	private void adoptedCallEnded(Attempt attempt, @Nullable Throwable error) {
		if (attempt.notes().isFiltered()) {
			filtered(attempt);
		}
		else if (error != null) {
			this.journal.failed(attempt.delivery(), RecordEvent.Kind.RECOVERED, Failures.unwrap(error));
		}
		else {
			this.journal.add(attempt.delivery(),
					attempt.notes().endUnacknowledged() ? RecordEvent.Kind.UNACKNOWLEDGED : RecordEvent.Kind.PROCESSED);
		}
	}

	/**
	 * Notes in the journal that a filter has dropped a record. If the record has passed
	 * it before, that is noted first, so that it does not seem never to have run.
	 */
	private void filtered(Attempt attempt) {
		Delivery delivery = attempt.delivery();
		if (hasPassedFilters(attempt)) {
			this.journal.add(delivery, RecordEvent.Kind.ATTEMPTED);
		}
		this.journal.add(delivery, RecordEvent.Kind.FILTERED);
	}

	/**
	 * Notes in the journal that a record has had an attempt that did not settle it.
	 * Otherwise a filter could drop its next delivery, perhaps on another instance.
	 */
	void unfinished(Attempt attempt) {
		if (hasPassedFilters(attempt)) {
			this.journal.add(attempt.delivery(), RecordEvent.Kind.ATTEMPTED);
		}
	}

	/**
	 * Whether a record has got past the filters. Only the attempts of adopted listeners
	 * have notes.
	 */
	private static boolean hasPassedFilters(Attempt attempt) {
		return attempt.hasNotes() ? attempt.delivery().filters().hasReachedListener()
				: attempt.delivery().filters().hasPassedFilters();
	}

	/** Adds an event to the journal that no counter shows. */
	void note(Attempt attempt, RecordEvent.Kind kind) {
		this.journal.add(attempt.delivery(), kind);
	}

	void retried() {
		this.retried.increment();
	}

	void duplicate() {
		this.duplicates.increment();
	}

	/** Counts a record that was too old for an attempt, but that the inbox knows. */
	public void duplicateWithoutAttempt(Delivery delivery) {
		this.journal.add(delivery, RecordEvent.Kind.DUPLICATE);
		this.duplicates.increment();
		this.acknowledged.increment();
	}

	/** Counts a record that a newer one of its key has superseded. */
	public void superseded(Delivery delivery) {
		if (delivery.isBegun()) {
			this.journal.add(delivery, RecordEvent.Kind.ATTEMPTED);
		}
		this.journal.add(delivery, RecordEvent.Kind.SUPERSEDED);
		this.superseded.increment();
		this.supersededListener.accept(delivery);
	}

	/** Sets who hears of each superseded record, also of those of the parts. */
	public void onSuperseded(Consumer<Delivery> listener) {
		this.supersededListener = listener;
		this.parts.forEach((part) -> part.onSuperseded(listener));
	}

	void timedOut() {
		this.timedOut.increment();
	}

	void recovered(Attempt attempt, Throwable error) {
		adoptedCallEnded(attempt, error);
		this.recovered.increment();
	}

	void late(Attempt attempt) {
		this.journal.add(attempt.delivery(), RecordEvent.Kind.LATE);
		this.late.increment();
	}

	/**
	 * Notes in the journal that a cancelled call goes on. It cannot wait for the call's
	 * end, because an operator may ask earlier, or the process may end first.
	 */
	void stuck(Attempt attempt) {
		if (attempt.isCutOff()) {
			this.journal.add(attempt.delivery(), RecordEvent.Kind.LATE);
		}
	}

	void abandoned() {
		this.abandoned.increment();
	}

	/** Records settled by their handler. */
	public long acknowledgedCount() {
		return sum(this.acknowledged, Outcomes::acknowledgedCount);
	}

	/** Failed attempts that are followed by another attempt. */
	public long retriedCount() {
		return sum(this.retried, Outcomes::retriedCount);
	}

	/** Records skipped because the inbox contains their id. */
	public long duplicateCount() {
		return sum(this.duplicates, Outcomes::duplicateCount);
	}

	/** Records that a newer one of their key has superseded. */
	public long supersededCount() {
		return sum(this.superseded, Outcomes::supersededCount);
	}

	/** Attempts that timed out. */
	public long timedOutCount() {
		return sum(this.timedOut, Outcomes::timedOutCount);
	}

	/**
	 * Successes that were ignored, because their attempt had already timed out or was
	 * cancelled.
	 */
	public long lateCount() {
		return sum(this.late, Outcomes::lateCount);
	}

	/**
	 * Attempts cancelled because their partition was revoked or the queue stopped. Their
	 * records run again.
	 */
	public long abandonedCount() {
		return sum(this.abandoned, Outcomes::abandonedCount);
	}

	/** Failed records that the recoverer of an adopted listener has taken. */
	public long recoveredCount() {
		return sum(this.recovered, Outcomes::recoveredCount);
	}

}
