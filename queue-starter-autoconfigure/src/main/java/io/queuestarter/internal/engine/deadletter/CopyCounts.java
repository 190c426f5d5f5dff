package io.queuestarter.internal.engine.deadletter;

import java.nio.charset.StandardCharsets;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.engine.journal.RecordJournal;

/**
 * Counts and notes the records that one queue writes to other topics.
 * <em>Thread-safe.</em>
 */
public abstract class CopyCounts {

	private final Map<DeadLetterReason, LongAdder> published = new EnumMap<>(DeadLetterReason.class);

	private final Map<Destination.Kind, LongAdder> copied = new EnumMap<>(Destination.Kind.class);

	private final LongAdder failures = new LongAdder();

	private final AtomicInteger waiting = new AtomicInteger();

	private final AtomicInteger moving = new AtomicInteger();

	private final RecordJournal journal = new RecordJournal();

	/** Volatile; set before the queue starts. */
	private volatile @Nullable String listenerGroup;

	CopyCounts() {
		for (DeadLetterReason reason : DeadLetterReason.values()) {
			this.published.put(reason, new LongAdder());
		}
		for (Destination.Kind kind : Destination.Kind.values()) {
			this.copied.put(kind, new LongAdder());
		}
	}

	/**
	 * Counts a new letter.
	 * @return to run once, when the letter was written or its record released
	 */
	Runnable countPending(PendingCopy copy) {
		AtomicInteger counter = copy.isMoveWithoutFailure() ? this.moving : this.waiting;
		counter.incrementAndGet();
		return counter::decrementAndGet;
	}

	/** The broker acknowledged a letter. */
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

	/** What an operator or a setting has asked for is no failure. */
	private void noteDeadLetter(Delivery delivery, Failure failure) {
		if (failure.reason() == DeadLetterReason.OPERATOR || failure.reason() == DeadLetterReason.FOREIGN_LANE) {
			this.journal.add(delivery, RecordEvent.Kind.DEAD_LETTERED);
		}
		else {
			this.journal.failed(delivery, RecordEvent.Kind.DEAD_LETTERED, failure.error());
		}
	}

	/** Notes that the queue has a dead-letter listener. */
	public void setListenerGroup(String group) {
		this.listenerGroup = group;
	}

	/** The group of that listener, or null. */
	public @Nullable String listenerGroup() {
		return this.listenerGroup;
	}

	void markIfListened(PendingCopy copy, Headers headers) {
		String group = this.listenerGroup;
		if (group != null && copy.isDeadLetter()) {
			headers.remove(DeadLetterHeaders.NOTIFY)
				.add(DeadLetterHeaders.NOTIFY, group.getBytes(StandardCharsets.UTF_8));
		}
	}

	/** The journal of the queue, which its lanes share. */
	public RecordJournal journal() {
		return this.journal;
	}

	/** A write failed. */
	void failed() {
		this.failures.increment();
	}

	/**
	 * Failed and foreign records that wait to be written or for the broker's
	 * acknowledgement.
	 * @return the number
	 */
	public int waiting() {
		return this.waiting.get();
	}

	/**
	 * The same for records that have not failed, and only move to a side or schedule
	 * topic.
	 * @return the number
	 */
	public int moving() {
		return this.moving.get();
	}

	/**
	 * Dead letters written for one reason.
	 * @param reason why they were dead-lettered
	 * @return the number
	 */
	public long published(DeadLetterReason reason) {
		return Objects.requireNonNull(this.published.get(reason)).sum();
	}

	/**
	 * Dead letters written, for all reasons.
	 * @return the number
	 */
	public long published() {
		return this.published.values().stream().mapToLong(LongAdder::sum).sum();
	}

	/**
	 * Records written to topics of one type.
	 * @param kind type of the topic
	 * @return the number
	 */
	public long copied(Destination.Kind kind) {
		return Objects.requireNonNull(this.copied.get(kind)).sum();
	}

	/**
	 * Number of failed writes. Every failed write is repeated.
	 * @return the number
	 */
	public long failures() {
		return this.failures.sum();
	}

}
