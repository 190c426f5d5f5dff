package io.queuestarter.internal.engine.copies;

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
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.log.LogContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.headers.PassedMark;
import io.queuestarter.internal.engine.delivery.headers.Provenance;
import io.queuestarter.internal.engine.delivery.headers.RetryState;
import io.queuestarter.internal.engine.delivery.headers.Schedule;

/**
 * A copy that is waiting for its write to another topic, or for the broker's
 * acknowledgement. It builds the record to write, and changes the state of the original
 * as the write proceeds. <em>Thread-safe.</em>
 *
 * @param delivery the polled record with its state
 * @param failure why the record is moved
 * @param log log context for log lines about the copy
 * @param withdrawn whether this copy is no longer wanted, for example because an operator
 * has taken the record back; the record may have a new pending copy
 * @param onNotWritten takes the record back if an optional copy cannot be written; {@code
 * null} if the write must be repeated until it succeeds
 */
/*
 * While the copy waits for its write to be retried, its record is COPY_FAILED, and a
 * rebalance or stop releases the record at once. From the write until the broker's
 * response the record is COPYING, and a rebalance or stop waits for it.
 *
 * A producer may throw although it has accepted the record, so an acknowledgement may
 * arrive in either state. Both can be settled.
 */
record PendingCopy(Delivery delivery, Failure failure, Destination destination, LogContext log, AtomicBoolean withdrawn,
		@Nullable Runnable onNotWritten) {

	/**
	 * A copy that must run at once gets a due time this far in the past, so that it is
	 * also due on an instance whose clock is behind.
	 */
	private static final Duration LONG_AGO = Duration.ofDays(1);

	/**
	 * A copy in the schedule topic has the time of this host. If that is far behind, the
	 * copy looks at most this old, so that retention does not delete it.
	 */
	private static final Duration MAX_SCHEDULED_AGE = Duration.ofHours(1);

	/** Creates a pending copy with the log context of the calling thread. */
	static PendingCopy of(Delivery delivery, Failure failure, Destination destination,
			@Nullable Runnable onNotWritten) {
		return new PendingCopy(delivery, failure, destination, LogContext.current(), new AtomicBoolean(), onNotWritten);
	}

	/**
	 * Returns the dead letter that replaces this copy after its topic has refused it.
	 */
	PendingCopy redirectTo(Destination other, DeadLetterReason reason) {
		this.delivery.waits().noteWait(WaitReason.DEAD_LETTER, Delivery.NOT_KNOWN);
		return new PendingCopy(this.delivery, new Failure(reason, this.failure.attempts(), this.failure.error()), other,
				this.log, this.withdrawn, null);
	}

	/**
	 * Whether the record only changes the topic in which it waits, without a new failure.
	 */
	boolean isMoveWithoutFailure() {
		return (this.failure.equals(Failure.NONE) || this.failure.equals(Failure.DUE_NOW))
				&& this.destination.kind().isRead;
	}

	/** Whether the record was settled, released or taken back. */
	boolean isOver() {
		return this.withdrawn.get() || this.delivery.isEnded();
	}

	/** Whether the destination is a dead-letter topic. */
	boolean isDeadLetter() {
		return this.destination.kind() == Destination.Kind.DEAD_LETTER;
	}

	/**
	 * Lets the record wait for its write to be retried. An optional copy is withdrawn
	 * instead, and {@code onNotWritten} decides what happens to its record.
	 */
	void hold() {
		if (this.onNotWritten == null) {
			this.delivery.move(DeliveryState.COPYING, DeliveryState.COPY_FAILED);
		}
		else if (!isOver() && this.delivery.move(DeliveryState.COPYING, DeliveryState.DECIDING)) {
			this.delivery.runReleaseAction();
			this.onNotWritten.run();
		}
	}

	/**
	 * Marks the copy as being written.
	 * @return the record, or null if it was settled, released or taken back
	 */
	@Nullable ConsumerRecord<byte[], byte[]> beginWrite() {
		boolean mayWrite = !isOver() && (this.delivery.move(DeliveryState.COPY_FAILED, DeliveryState.COPYING)
				|| this.delivery.state() == DeliveryState.COPYING);
		return mayWrite ? this.delivery.record() : null;
	}

	/**
	 * Settles the record after the broker has acknowledged its copy. The copy may be
	 * waiting for another write at that time, if this write seemed to fail.
	 * @return {@code false} if the record was settled, released or taken back before
	 */
	boolean settle() {
		DeliveryState state = this.delivery.state();
		while (state == DeliveryState.COPYING || state == DeliveryState.COPY_FAILED) {
			if (this.delivery.settle(state)) {
				return true;
			}
			state = this.delivery.state();
		}
		return false;
	}

	/**
	 * Whether the record may run on this instance, now or later, if its copy cannot be
	 * written. That applies to a move to a side or schedule topic for which a fallback
	 * time was set, such as the time at which the record is due.
	 */
	boolean mayRunHere() {
		return this.destination.kind().isRead && this.delivery.waits().waitedFor(WaitReason.MOVE) && !isOver()
				&& this.delivery.waits().waitsUntil() != Delivery.NOT_KNOWN;
	}

	/**
	 * Whether the record's wait has ended before its copy was written, so that it should
	 * run here instead.
	 */
	boolean isDue(TimeSource time) {
		return isDueWithin(Duration.ZERO, time);
	}

	boolean isDueWithin(Duration span, TimeSource time) {
		if (this.delivery.record() == null || !mayRunHere()) {
			return false;
		}
		// A schedule is compared with the wall clock, which may have jumped since the
		// move began.
		long scheduled = scheduledMillis(time);
		return (scheduled > 0) ? scheduled <= time.now().plus(span).toEpochMilli()
				: this.delivery.waits().waitsUntil() - time.nanoTime() <= span.toNanos();
	}

	/** The time of day for which the record waits, or 0. */
	long scheduledMillis(TimeSource time) {
		ConsumerRecord<byte[], byte[]> record = this.delivery.record();
		return (record != null && this.failure.equals(Failure.NONE)) ? Schedule.dueMillis(record, time) : 0;
	}

	/**
	 * Lets the record run here instead.
	 * @param nextMoveNanos from when another move may be tried
	 */
	void runHereInstead(long nextMoveNanos) {
		this.delivery.waits().noteFailedMove(nextMoveNanos);
		this.delivery.requeueInsteadOfCopy();
	}

	/**
	 * Creates the record to write.
	 * @param partitions number of partitions of the topic
	 * @param timestamp its timestamp, unless it goes to the schedule topic
	 */
	ProducerRecord<byte[], byte[]> toProducerRecord(ConsumerRecord<byte[], byte[]> record, Form form,
			CopySettings settings, IntSupplier partitions, Instant timestamp, TimeSource time) {
		WriterLabel label = this.destination.kind().isRead ? WriterLabel.internal(settings.group())
				: new WriterLabel(settings.group(), this.delivery.source().topic());
		return label.addTo(copy(record, form, settings, partitions, timestamp, time));
	}

	private ProducerRecord<byte[], byte[]> copy(ConsumerRecord<byte[], byte[]> record, Form form, CopySettings settings,
			IntSupplier partitions, Instant timestamp, TimeSource time) {
		CopyDetails details = new CopyDetails(record, this.delivery.range().role().holdsCopies(), this.failure,
				this.delivery.polled().history().mergesOf(record), this.delivery.range().ranges().topicId());
		if (this.destination.kind() == Destination.Kind.FORWARD) {
			return new Provenance(Origin.of(record, details.isFromOwnTopic()), details.merges()).copy(record,
					this.destination.topic(), null, DeadLetterHeaders.forwarded(record), timestamp);
		}
		Headers headers = new PassedMark(settings.group(), this.delivery.range().role())
			.addTo(headers(details, form, settings, time), record, this.delivery.filters().hasReachedListener());
		Integer partition = this.destination.partition();
		long millis = timestamp.toEpochMilli();
		if (this.destination.kind() == Destination.Kind.SCHEDULED) {
			// The wait counts from the timestamp, so both must come from one reading of
			// the clock.
			millis = time.now().toEpochMilli();
			partition = Schedule.spread(Schedule.partition(Schedule.dueMillis(headers, time) - millis),
					this.delivery.source().partition(), partitions.getAsInt());
			millis = Math.max(millis, timestamp.minus(MAX_SCHEDULED_AGE).toEpochMilli());
		}
		return new ProducerRecord<>(this.destination.topic(), partition, millis, record.key(),
				(form == Form.STUB) ? null : record.value(), headers);
	}

	private Headers headers(CopyDetails details, Form form, CopySettings settings, TimeSource time) {
		if (this.failure.equals(Failure.DUE_NOW)) {
			return new RecordHeaders(RetryState.withoutDueTime(details.record())).add(QueueSchedule.HEADER,
					Long.toString(time.brokerNow().minus(LONG_AGO).toEpochMilli()).getBytes(StandardCharsets.UTF_8));
		}
		if (!isMoveWithoutFailure()) {
			Form allowed = (form == Form.FULL && !settings.hasExceptionDetails()) ? Form.BRIEF : form;
			return DeadLetterHeaders.of(details, allowed, settings.queueId(), settings.group());
		}
		// A copy already has its origin, and perhaps an earlier failure.
		return this.delivery.range().role().holdsWaiting() ? new RecordHeaders(details.record().headers().toArray())
				: DeadLetterHeaders.withoutFailure(details, settings.group());
	}

	/** How much a copy contains. A copy that is too large is tried in a smaller form. */
	enum Form {

		FULL(""), BRIEF(" without exception message and stack trace"), STUB(" without its value");

		/** Description in log lines. */
		final String text;

		Form(String text) {
			this.text = text;
		}

	}

}
