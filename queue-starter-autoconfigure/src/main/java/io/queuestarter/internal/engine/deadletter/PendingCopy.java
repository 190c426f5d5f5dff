package io.queuestarter.internal.engine.deadletter;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntSupplier;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueSchedule;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.base.log.LogContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.headers.Provenance;
import io.queuestarter.internal.engine.delivery.headers.RetryState;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;

/**
 * A record that is being written to another topic. <em>Thread-safe.</em>
 *
 * @param delivery delivery of the record
 * @param failure why it is moved
 * @param destination topic to write to
 * @param log log context of its log lines
 * @param withdrawn whether an operator has taken the record back; it may have a new
 * letter
 * @param otherwise takes the record back if it cannot be written, or {@code null} if it
 * must be
 */
/*
 * A waiting letter is DEAD_LETTER_HELD, and a drain releases its record at once. From the
 * write until the broker's response it is DEAD_LETTERING, and a drain waits for it.
 *
 * A producer may throw although it has accepted the record, so an acknowledgement may
 * arrive in either state. Both can be settled.
 */
record PendingCopy(Delivery delivery, Failure failure, Destination destination, LogContext log, AtomicBoolean withdrawn,
		@Nullable Runnable otherwise) {

	/** So long ago is also the past for an instance whose clock is behind. */
	private static final Duration LONG_AGO = Duration.ofDays(1);

	/** Creates a letter with the log context of the calling thread. */
	static PendingCopy of(Delivery delivery, Failure failure, Destination destination) {
		return new PendingCopy(delivery, failure, destination, LogContext.current(), new AtomicBoolean(), null);
	}

	PendingCopy orElse(Runnable action) {
		return new PendingCopy(this.delivery, this.failure, this.destination, this.log, this.withdrawn, action);
	}

	/** The same record with another destination, which replaces this letter. */
	PendingCopy to(Destination other, DeadLetterReason reason) {
		this.delivery.waits(WaitReason.DEAD_LETTER, Delivery.NOT_KNOWN);
		return new PendingCopy(this.delivery, new Failure(reason, this.failure.attempts(), this.failure.error()), other,
				this.log, this.withdrawn, null);
	}

	/** Whether the record only changes the topic in which it waits. */
	boolean isHealthy() {
		return (this.failure.equals(Failure.NONE) || this.failure.equals(Failure.DUE_NOW))
				&& this.destination.kind().isRead;
	}

	/** Whether the record was settled, released or taken back. */
	boolean isOver() {
		return this.withdrawn.get() || this.delivery.isEnded();
	}

	/** Whether the destination is a dead-letter topic. */
	boolean isDead() {
		return this.destination.kind() == Destination.Kind.DEAD_LETTER;
	}

	/**
	 * Marks the letter as waiting; a drain may release its record. One that may stay is
	 * withdrawn instead.
	 */
	void hold() {
		if (this.otherwise == null) {
			this.delivery.move(DeliveryState.DEAD_LETTERING, DeliveryState.DEAD_LETTER_HELD);
		}
		else if (!isOver() && this.delivery.move(DeliveryState.DEAD_LETTERING, DeliveryState.DECIDED)) {
			this.delivery.cancelBackoff();
			this.otherwise.run();
		}
	}

	/**
	 * Marks the letter as being written.
	 * @return the record, or null if it was settled, released or taken back
	 */
	@Nullable ConsumerRecord<byte[], byte[]> take() {
		boolean isWritten = !isOver()
				&& (this.delivery.move(DeliveryState.DEAD_LETTER_HELD, DeliveryState.DEAD_LETTERING)
						|| this.delivery.state() == DeliveryState.DEAD_LETTERING);
		return isWritten ? this.delivery.record() : null;
	}

	/**
	 * Settles the record after the broker has acknowledged the letter. The letter may be
	 * held at that time, if the write seemed to fail.
	 * @return {@code false} if the record was settled, released or taken back before
	 */
	boolean settle() {
		DeliveryState state = this.delivery.state();
		while (state == DeliveryState.DEAD_LETTERING || state == DeliveryState.DEAD_LETTER_HELD) {
			if (this.delivery.settle(state)) {
				return true;
			}
			state = this.delivery.state();
		}
		return false;
	}

	/** Whether the record can run here, now or later, if it cannot be written. */
	boolean mayRunHere() {
		return this.destination.kind().isRead && this.delivery.waitedFor(WaitReason.MOVE) && !isOver()
				&& this.delivery.waitsUntil() != Delivery.NOT_KNOWN;
	}

	/** Whether a record that was to wait elsewhere should run here by now. */
	boolean isDue(TimeSource time) {
		ConsumerRecord<byte[], byte[]> record = this.delivery.record();
		if (record == null || !mayRunHere()) {
			return false;
		}
		// The time of day may have jumped since the move began.
		long scheduled = this.failure.equals(Failure.NONE) ? Schedule.dueMillis(record, time) : 0;
		return (scheduled > 0) ? scheduled <= time.now().toEpochMilli()
				: this.delivery.waitsUntil() - time.nanoTime() <= 0;
	}

	/** Lets the record run here instead. */
	void takeBack() {
		this.delivery.takeBack();
	}

	/**
	 * Creates the record to write.
	 * @param partitions number of partitions of the topic
	 * @param timestamp its timestamp, unless it goes to the schedule topic
	 */
	ProducerRecord<byte[], byte[]> write(ConsumerRecord<byte[], byte[]> record, Form form, CopySettings settings,
			IntSupplier partitions, Instant timestamp, TimeSource time) {
		WriterLabel label = this.destination.kind().isRead ? WriterLabel.internal(settings.group())
				: new WriterLabel(settings.group(), this.delivery.source().topic());
		return label.addTo(copy(record, form, settings, partitions, timestamp, time));
	}

	private ProducerRecord<byte[], byte[]> copy(ConsumerRecord<byte[], byte[]> record, Form form, CopySettings settings,
			IntSupplier partitions, Instant timestamp, TimeSource time) {
		CopyDetails details = new CopyDetails(record, this.delivery.range().role().marks() != TopicRole.Marks.NONE,
				this.failure, this.delivery.history().mergesOf(record), this.delivery.range().ranges().topicId());
		if (this.destination.kind() == Destination.Kind.FORWARD) {
			return new Provenance(Origin.of(record, details.isFromOwnTopic()), details.merges()).copy(record,
					this.destination.topic(), null, DeadLetterHeaders.forwarded(record), timestamp);
		}
		Headers headers = headers(details, form, settings, time);
		Integer partition = this.destination.partition();
		long millis = timestamp.toEpochMilli();
		if (this.destination.kind() == Destination.Kind.SCHEDULED) {
			// The wait counts from the timestamp, so both must come from one reading of
			// the clock.
			millis = time.now().toEpochMilli();
			partition = Schedule.spread(Schedule.partition(Schedule.dueMillis(headers, time) - millis),
					this.delivery.source().partition(), partitions.getAsInt());
		}
		return new ProducerRecord<>(this.destination.topic(), partition, millis, record.key(),
				(form == Form.STUB) ? null : record.value(), headers);
	}

	private Headers headers(CopyDetails details, Form form, CopySettings settings, TimeSource time) {
		if (this.failure.equals(Failure.DUE_NOW)) {
			return new RecordHeaders(RetryState.withoutDueTime(details.record())).add(QueueSchedule.HEADER,
					Long.toString(time.brokerNow().minus(LONG_AGO).toEpochMilli()).getBytes(StandardCharsets.UTF_8));
		}
		if (!isHealthy()) {
			Form allowed = (form == Form.FULL && !settings.hasExceptionDetails()) ? Form.BRIEF : form;
			return DeadLetterHeaders.of(details, allowed, settings.listener(), settings.group());
		}
		// A copy already has its origin, and perhaps an earlier failure.
		return (this.delivery.range().role().marks() == TopicRole.Marks.CURRENT)
				? new RecordHeaders(details.record().headers().toArray())
				: DeadLetterHeaders.healthy(details, settings.group());
	}

	/** Amount of detail in a letter. */
	enum Form {

		FULL(""), BRIEF(" without exception message and stack trace"), STUB(" without its value");

		/** Description in log lines. */
		final String text;

		Form(String text) {
			this.text = text;
		}

	}

}
