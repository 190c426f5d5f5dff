package io.queuestarter.internal.engine.consumer.snapshot;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.ErrorMessage;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.headers.RetryState;
import io.queuestarter.internal.engine.dispatch.TaskQueue;
import io.queuestarter.internal.engine.gate.Obstacle;
import io.queuestarter.internal.engine.outage.Circuit;

/**
 * A record that was polled and is not settled, for operators.
 *
 * @param record the record; without key, value and headers while its content is dropped
 * @param age time since the record entered the ledger
 * @param waitsFor what the record waits for, or {@code null} while it runs
 * @param running time since its handler was called, without waits for permits, or
 * {@code null} if none runs
 * @param attempt number of the last attempt, or 0 before the first
 * @param error failure of the last attempt, or {@code null}
 * @param decision why the record is retried or dead-lettered, or {@code null}
 * @param nextAttempt time of the next attempt, or {@code null} if none is scheduled or it
 * waits for the end of a pause
 * @param stack tells what its handler is doing at the time of the call
 * @param message message of the last failure, or {@code null}
 * @param isFollower whether an earlier record of its key or partition is unfinished,
 * whatever else it waits for
 * @param isDeferred whether it belongs to the backlog of a deferred key
 * @param waitsWithTenant whether it waits as all records of its tenant do, which may last
 * for days while other tenants run
 * @param isInHealthyCall whether it has not failed, and its call is within its timeout
 */
public record OpenRecord(ConsumerRecord<byte[], byte[]> record, String lane, Duration age, String state,
		@Nullable WaitReason waitsFor, @Nullable Duration running, int attempt, @Nullable String error,
		@Nullable String decision, @Nullable Instant nextAttempt, Supplier<List<String>> stack,
		@Nullable ErrorMessage message, boolean isFollower, boolean isDeferred, boolean waitsWithTenant,
		boolean isInHealthyCall) {

	/** Tells a dropped record from one without key and value, whose size is -1. */
	private static final int DROPPED = -2;

	public long offset() {
		return this.record.offset();
	}

	/** Whether the content is not in memory. */
	public boolean isDropped() {
		return this.record.serializedValueSize() == DROPPED;
	}

	public Instant timestamp() {
		return Instant.ofEpochMilli(this.record.timestamp());
	}

	/** Describes a record; null if it was just settled. */
	static @Nullable OpenRecord of(Delivery delivery, TimeSource time) {
		ConsumerRecord<byte[], byte[]> record = delivery.polled().isDropped() ? withoutContent(delivery)
				: delivery.record();
		if (record == null) {
			return null;
		}
		Attempt attempt = delivery.attempt();
		long nowNanos = time.nanoTime();
		long end = delivery.waits().parkedUntil();
		Instant next = (end != Delivery.NOT_KNOWN) ? time.now().plusNanos(end - nowNanos) : null;
		return new OpenRecord(record, delivery.context().lane(), millis(nowNanos - delivery.polled().admittedNanos()),
				(delivery.waits().isParked() ? DeliveryState.WAITING : delivery.state()).reportedName(),
				waitOf(delivery),
				(attempt != null && !attempt.cancellation().hasLeft()) ? millis(attempt.clock().elapsedNanos(nowNanos))
						: null,
				delivery.attempts(), delivery.failures().lastError(), delivery.failures().lastDecision(), next,
				(attempt != null)
						? () -> attempt.cancellation().stack().stream().map(StackTraceElement::toString).toList()
						: List::of,
				delivery.failures().lastMessage(), isFollower(delivery),
				delivery.isInBacklog() && delivery.range().backlogs().partyOf(delivery) == null,
				waitsWithTenant(delivery), isInHealthyCall(delivery, record));
	}

	/**
	 * Only the application knows how long its calls may take, and it says so by their
	 * timeout. The former owner of a partition watches the timeout of the calls that it
	 * has kept. Asking for a delay is no failure.
	 */
	private static boolean isInHealthyCall(Delivery delivery, ConsumerRecord<byte[], byte[]> record) {
		Attempt attempt = delivery.attempt();
		boolean runs = delivery.waits().isParkedFor(WaitReason.HANDOVER)
				|| (attempt != null && attempt.remaining().isPositive() && (delivery.isOpen(attempt)
						|| (delivery.waits().awaitsResult() && !attempt.hold().awaitsAcknowledgment())));
		RetryState stored = runs ? delivery.range().role().retryState(record) : null;
		return runs && (stored == null || !stored.isCounted()) && (delivery.waits().waitedFor(WaitReason.RETRY_AFTER)
				|| (!delivery.hasFailed() && delivery.failures().lastFailedNanos() == null));
	}

	/** A failing record is a fault even if the next attempt waits for the rate. */
	private static boolean waitsWithTenant(Delivery delivery) {
		String tenant = delivery.tenantOrNull();
		if (tenant == null) {
			return false;
		}
		Circuit circuit = delivery.lastCircuit();
		if (delivery.polled().copiedFrom() != null && (delivery.waits().isParkedFor(WaitReason.OUTAGE)
				|| (circuit != null && circuit.pauseOf(tenant).isPaused() && !delivery.mayHaveCopy()))) {
			return true;
		}
		boolean waitsToStart = delivery.state() == DeliveryState.QUEUED
				|| delivery.waits().isParkedFor(WaitReason.RETRY) || delivery.waits().isParkedFor(WaitReason.FETCH);
		Obstacle hold = waitsToStart ? delivery.waits().closedBy() : null;
		return hold != null && hold.holds() && (hold != Obstacle.SCOPE_RATE || !delivery.hasFailed());
	}

	private static boolean isFollower(Delivery delivery) {
		TaskQueue<Delivery> queue = delivery.queue();
		WaitReason reason = delivery.waitsFor();
		return reason == WaitReason.KEY || (reason == WaitReason.PAUSE && queue != null && queue.isFollower(delivery));
	}

	/** What a record waits for, also within its handler; null if it does not wait. */
	public static @Nullable WaitReason waitOf(Delivery delivery) {
		Attempt attempt = delivery.attempt();
		return (attempt != null && attempt.clock().isWaitingForPermit() && !attempt.isDecided()) ? WaitReason.CONNECTION
				: delivery.waitsFor();
	}

	/** Stands in for a waiting record whose content was dropped to save memory. */
	private static ConsumerRecord<byte[], byte[]> withoutContent(Delivery delivery) {
		TopicPartition partition = delivery.range().partition();
		return new ConsumerRecord<>(partition.topic(), partition.partition(), delivery.offset(),
				delivery.polled().timestamp(), TimestampType.CREATE_TIME, -1, DROPPED, null, null, new RecordHeaders(),
				Optional.empty());
	}

	private static Duration millis(long nanos) {
		return Duration.ofMillis(TimeUnit.NANOSECONDS.toMillis(nanos));
	}

}
