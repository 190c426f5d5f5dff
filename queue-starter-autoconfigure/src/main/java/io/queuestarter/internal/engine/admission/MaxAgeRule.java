package io.queuestarter.internal.engine.admission;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueuePartialCommitException;
import io.queuestarter.internal.engine.copies.DeadLetterReason;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.copies.Failure;
import io.queuestarter.internal.engine.copies.KafkaCopyWriter;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.RecordAge;
import io.queuestarter.internal.engine.delivery.RecordHolder;
import io.queuestarter.internal.engine.delivery.StartRequest;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.engine.settle.Outcomes;
import io.queuestarter.internal.engine.waiting.ParkedRecords;
import io.queuestarter.internal.engine.waiting.Routes;
import io.queuestarter.setting.QueueProperties;

/**
 * The rule that dead-letters or skips a record of one lane that has been due for longer
 * than {@code max-age}. {@link Admission} applies it, so that an old backlog needs no
 * slots, and {@link StartCheck}, because a record ages while it waits. No attempt starts,
 * so circuit breakers and limits learn nothing of it.
 * <p>
 * A record can be delivered again after it was processed. With an inbox, it then ends as
 * a duplicate, whatever its age. Without one, the journal notes that it may have run.
 * <em>Thread-safe; never blocks.</em>
 */
public final class MaxAgeRule implements RecordHolder {

	private static final Logger LOGGER = LoggerFactory.getLogger(MaxAgeRule.class);

	private final Duration maxAge;

	private final boolean skips;

	private final RecordAge age;

	private final Routes routes;

	private final ParkedRecords parkedRecords;

	private final KafkaCopyWriter copyWriter;

	private final Outcomes outcomes;

	private final LongAdder skipped = new LongAdder();

	private final AtomicBoolean hasWarned = new AtomicBoolean();

	/** Volatile; set before the queue starts. */
	private volatile BooleanSupplier isClockReliable = () -> true;

	/** Volatile; set before the queue starts, if it has an inbox. */
	private volatile @Nullable InboxQuestions inbox;

	public MaxAgeRule(QueueProperties lane, RecordAge age, Routes routes, ParkedRecords parkedRecords,
			KafkaCopyWriter copyWriter, Outcomes outcomes) {
		this.maxAge = lane.maxAge();
		this.skips = lane.onTooOld() == QueueProperties.TooOld.SKIP;
		this.age = age;
		this.routes = routes;
		this.parkedRecords = parkedRecords;
		this.copyWriter = copyWriter;
		this.outcomes = outcomes;
	}

	/** Lets all records run unless the condition holds. */
	public void requireClock(BooleanSupplier isReliable) {
		this.isClockReliable = isReliable;
	}

	/** Lets records that are too old wait for the inbox's answer. */
	public void askFirst(InboxQuestions questions) {
		this.inbox = questions;
	}

	/** Repeats the questions that the inbox has not answered. Call it regularly. */
	public void askInboxIfDue() {
		InboxQuestions questions = this.inbox;
		if (questions != null) {
			questions.askIfDue();
		}
	}

	/** Whether records wait for the inbox. */
	public boolean awaitsInbox() {
		InboxQuestions questions = this.inbox;
		return questions != null && !questions.isEmpty();
	}

	/**
	 * The check of a record that was just polled. It leaves a record alone during an
	 * operator's pause, and while its former owner may still run it.
	 */
	static @Nullable AdmissionDecision check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		MaxAgeRule rule = lane.maxAge();
		if (rule == null || !rule.isTooOld(delivery, record) || lane.dispatcher().isPaused()
				|| delivery.waits().isScopePaused() || lane.parkedRecords().isPaused(delivery.source())
				|| delivery.waits().isWithFormerOwner() || mustEndInTurn(delivery)) {
			return null;
		}
		return (tooOld, parkedRecords, copyWriter) -> rule.expire(tooOld);
	}

	/**
	 * A deferred key has one offset for its progress, so its records must end in order,
	 * each when it has a slot.
	 */
	private static boolean mustEndInTurn(Delivery delivery) {
		return delivery.order().isDeferrable();
	}

	/** Ends a record that has a slot if it is too old, or lets it wait for the inbox. */
	@Override
	public boolean admitOrPark(StartRequest request) {
		Delivery delivery = request.delivery();
		boolean isTooOld = isTooOld(delivery, request.record());
		if (isTooOld) {
			expire(delivery);
		}
		return !isTooOld;
	}

	/** Whether a record whose content is in memory is too old. Takes no lock. */
	boolean isTooOld(Delivery delivery) {
		ConsumerRecord<byte[], byte[]> record = delivery.record();
		return record != null && isTooOld(delivery, record);
	}

	private boolean isTooOld(Delivery delivery, ConsumerRecord<byte[], byte[]> record) {
		// A letter that was merged to its source topic is known only by its headers.
		if (this.age.millisOf(delivery, record) <= this.maxAge.toMillis()
				|| delivery.polled().history().mergesOf(record) > 0) {
			return false;
		}
		if (!this.isClockReliable.getAsBoolean()) {
			if (!this.hasWarned.getAndSet(true)) {
				LOGGER.warn("Records such as {}@{} run despite max-age, because the brokers' clock is not known yet. "
						+ "The queue learns it from its report topic; the endpoint 'queues' says why that cannot be used",
						delivery.source(), delivery.offset());
			}
			return false;
		}
		return this.skips || this.routes.deadLetter(delivery) != null;
	}

	/** Ends a queued record that is too old, or lets it wait for the inbox. */
	private void expire(Delivery delivery) {
		InboxQuestions questions = this.inbox;
		if (questions != null) {
			questions.add(delivery);
		}
		else if (delivery.claimWaiting(true)) {
			end(delivery, ProcessedRecords.Answer.NEW);
		}
		else {
			delivery.requestRefetch();
		}
	}

	/** Ends a record in state {@code DECIDING}, by what is known about it. */
	public void end(Delivery delivery, ProcessedRecords.Answer answer) {
		switch (answer) {
			case NEW -> endAsTooOld(delivery, delivery.range().mayHaveRunBefore(delivery.offset()));
			case UNKNOWN -> endAsTooOld(delivery, true);
			case PROCESSED -> {
				if (delivery.settle(DeliveryState.DECIDING)) {
					this.outcomes.duplicateWithoutAttempt(delivery);
				}
			}
			case PARTLY_COMMITTED -> {
				this.copyWriter.journal().add(delivery, RecordEvent.Kind.PARTLY_COMMITTED);
				if (!deadLetter(delivery, DeadLetterReason.NACK, new QueuePartialCommitException(null))) {
					skip(delivery);
				}
			}
		}
	}

	private void endAsTooOld(Delivery delivery, boolean mayHaveRun) {
		ConsumerRecord<byte[], byte[]> record = delivery.record();
		if (mayHaveRun) {
			this.copyWriter.journal().add(delivery, RecordEvent.Kind.MAY_HAVE_RUN);
		}
		if (this.skips) {
			skip(delivery);
		}
		// A record without content has been released meanwhile.
		else if (record != null) {
			String error = delivery.failures().lastError();
			deadLetter(delivery, DeadLetterReason.TOO_OLD,
					new TooOldException("Due for " + Duration.ofMillis(this.age.millisOf(delivery, record))
							+ ", but max-age is " + this.maxAge
							+ (mayHaveRun ? ". It may have run already, before a crash or rebalance" : "")
							+ ((error != null) ? ". The last attempt failed with " + error : "")));
		}
	}

	private void skip(Delivery delivery) {
		if (delivery.settle(DeliveryState.DECIDING)) {
			this.skipped.increment();
			this.copyWriter.journal().add(delivery, RecordEvent.Kind.TOO_OLD);
		}
	}

	/** Returns false if the record has no dead-letter topic. */
	private boolean deadLetter(Delivery delivery, DeadLetterReason reason, Throwable error) {
		Destination letters = this.routes.deadLetter(delivery);
		if (letters != null) {
			delivery.waits().noteWait(WaitReason.MOVE, Delivery.NOT_KNOWN);
			if (delivery.move(DeliveryState.DECIDING, DeliveryState.COPYING)) {
				this.copyWriter.publish(delivery, new Failure(reason, delivery.attempts(), error), letters);
			}
		}
		return letters != null;
	}

	/** Number of records that it has skipped. */
	public long skipped() {
		return this.skipped.sum();
	}

}
