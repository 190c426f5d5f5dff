package io.queuestarter.internal.engine.copies;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.engine.journal.RecordJournal;

/**
 * Counts the copies that one queue writes to other topics. If a copy is the end of its
 * record, as a dead letter is, it also adds that outcome to the journal.
 * <em>Thread-safe.</em>
 */
public final class CopyCounts {

	private static final Set<DeadLetterReason> INTENDED = EnumSet.of(DeadLetterReason.OPERATOR,
			DeadLetterReason.FOREIGN_LANE);

	private final Map<DeadLetterReason, LongAdder> published = new EnumMap<>(DeadLetterReason.class);

	private final Map<Destination.Kind, LongAdder> copied = new EnumMap<>(Destination.Kind.class);

	private final LongAdder failures = new LongAdder();

	private final AtomicInteger waiting = new AtomicInteger();

	private final AtomicInteger moving = new AtomicInteger();

	private final RecordJournal journal;

	CopyCounts(RecordJournal journal) {
		this.journal = journal;
		for (DeadLetterReason reason : DeadLetterReason.values()) {
			this.published.put(reason, new LongAdder());
		}
		for (Destination.Kind kind : Destination.Kind.values()) {
			this.copied.put(kind, new LongAdder());
		}
	}

	/**
	 * Counts a new copy.
	 * @return to run once, when the copy was written or its record released
	 */
	Runnable countPending(PendingCopy copy) {
		AtomicInteger counter = copy.isMoveWithoutFailure() ? this.moving : this.waiting;
		counter.incrementAndGet();
		return counter::decrementAndGet;
	}

	/** The broker acknowledged a copy. */
	void countWritten(PendingCopy copy) {
		Objects.requireNonNull(this.copied.get(copy.destination().kind())).increment();
		if (copy.isDeadLetter()) {
			Objects.requireNonNull(this.published.get(copy.failure().reason())).increment();
			noteDeadLetter(copy.delivery(), copy.failure());
		}
		else if (copy.destination().kind() == Destination.Kind.FORWARD) {
			this.journal.add(copy.delivery(), RecordEvent.Kind.OTHER_LANE);
		}
	}

	/**
	 * A dead letter that an operator or a setting has asked for is recorded without an
	 * error.
	 */
	private void noteDeadLetter(Delivery delivery, Failure failure) {
		if (failure.reason() == DeadLetterReason.TOO_OLD) {
			this.journal.deadLetteredAsTooOld(delivery);
		}
		else if (INTENDED.contains(failure.reason())) {
			this.journal.add(delivery, RecordEvent.Kind.DEAD_LETTERED);
		}
		else {
			this.journal.failed(delivery, RecordEvent.Kind.DEAD_LETTERED, failure.error());
		}
	}

	/** A write failed. */
	void countFailedWrite() {
		this.failures.increment();
	}

	/**
	 * Number of copies that wait for their write or its acknowledgement: those of failed
	 * records, and of records whose lane this instance does not serve.
	 */
	public int waiting() {
		return this.waiting.get();
	}

	/**
	 * Number of records that wait for their move to a side or schedule topic, without a
	 * new failure.
	 */
	public int moving() {
		return this.moving.get();
	}

	/** Dead letters written for one reason. */
	public long published(DeadLetterReason reason) {
		return Objects.requireNonNull(this.published.get(reason)).sum();
	}

	/**
	 * Dead letters written, for all reasons.
	 */
	public long published() {
		return this.published.values().stream().mapToLong(LongAdder::sum).sum();
	}

	/** Records written to topics of one type. */
	public long copied(Destination.Kind kind) {
		return Objects.requireNonNull(this.copied.get(kind)).sum();
	}

	/**
	 * Number of failed writes. It also rises by one when the writes to a topic have been
	 * unanswered for 15 seconds.
	 */
	public long failures() {
		return this.failures.sum();
	}

}
