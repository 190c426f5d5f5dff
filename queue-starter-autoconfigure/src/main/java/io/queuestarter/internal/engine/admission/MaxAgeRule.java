package io.queuestarter.internal.engine.admission;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.engine.copies.DeadLetterReason;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.copies.Failure;
import io.queuestarter.internal.engine.copies.KafkaCopyWriter;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.RecordAge;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.engine.waiting.ParkedRecords;
import io.queuestarter.internal.engine.waiting.Routes;
import io.queuestarter.setting.QueueProperties;

/**
 * The rule that dead-letters or skips a record of one lane that has been due for longer
 * than {@code max-age}. {@link Admission} applies it, so that an old backlog needs no
 * slots, and {@link StartCheck}, because a record ages while it waits. No attempt starts,
 * so circuit breakers and limits learn nothing of it. <em>Thread-safe; never blocks.</em>
 */
public final class MaxAgeRule {

	private static final Logger LOGGER = LoggerFactory.getLogger(MaxAgeRule.class);

	private final Duration maxAge;

	private final boolean skips;

	private final RecordAge age;

	private final Routes routes;

	private final ParkedRecords parkedRecords;

	private final KafkaCopyWriter copyWriter;

	private final LongAdder skipped = new LongAdder();

	private final AtomicBoolean hasWarned = new AtomicBoolean();

	/** Volatile; set before the queue starts. */
	private volatile BooleanSupplier isClockReliable = () -> true;

	public MaxAgeRule(QueueProperties lane, RecordAge age, Routes routes, ParkedRecords parkedRecords,
			KafkaCopyWriter copyWriter) {
		this.maxAge = lane.maxAge();
		this.skips = lane.onTooOld() == QueueProperties.TooOld.SKIP;
		this.age = age;
		this.routes = routes;
		this.parkedRecords = parkedRecords;
		this.copyWriter = copyWriter;
	}

	/** Lets all records run unless the condition holds. */
	public void requireClock(BooleanSupplier isReliable) {
		this.isClockReliable = isReliable;
	}

	/**
	 * The check of a record that was just polled. It leaves a record alone during an
	 * operator's pause, and while its former owner may still run it.
	 */
	static @Nullable AdmissionDecision check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		MaxAgeRule rule = lane.maxAge();
		AdmissionDecision decision = (rule != null) ? rule.decide(delivery, record) : null;
		boolean mustWait = decision != null && (lane.dispatcher().isPaused()
				|| lane.parkedRecords().isPaused(delivery.source()) || delivery.isWithFormerOwner());
		return mustWait ? null : decision;
	}

	/** Ends a record that has a slot if it is too old, and returns whether it is. */
	boolean endIfTooOld(Delivery delivery, ConsumerRecord<byte[], byte[]> record) {
		AdmissionDecision decision = decide(delivery, record);
		if (decision != null) {
			decision.apply(delivery, this.parkedRecords, this.copyWriter);
			this.parkedRecords.inOutage().replaceTrial(delivery);
		}
		return decision != null;
	}

	private @Nullable AdmissionDecision decide(Delivery delivery, ConsumerRecord<byte[], byte[]> record) {
		long millis = this.age.millisOf(delivery, record);
		// A letter that was merged to its source topic is known only by its headers.
		if (millis <= this.maxAge.toMillis() || delivery.history().mergesOf(record) > 0) {
			return null;
		}
		if (!this.isClockReliable.getAsBoolean()) {
			if (!this.hasWarned.getAndSet(true)) {
				LOGGER.warn("Records such as {}@{} run despite max-age, because the brokers' clock is not known yet. "
						+ "The queue learns it from its report topic; the endpoint 'queues' says why that cannot be used",
						delivery.source(), delivery.offset());
			}
			return null;
		}
		if (this.skips) {
			return new AdmissionDecision.Skip(() -> {
				this.skipped.increment();
				this.copyWriter.journal().add(delivery, RecordEvent.Kind.TOO_OLD);
			});
		}
		Destination letters = this.routes.deadLetter(delivery);
		String error = delivery.lastError();
		String message = "Due for " + Duration.ofMillis(millis) + ", but max-age is " + this.maxAge
				+ ((error != null) ? ". The last attempt failed with " + error : "");
		return (letters != null) ? new AdmissionDecision.Move(letters,
				new Failure(DeadLetterReason.TOO_OLD, delivery.attempts(), new TooOldException(message)),
				Delivery.NOT_KNOWN) : null;
	}

	/** Number of records that it has skipped. */
	public long skipped() {
		return this.skipped.sum();
	}

}
