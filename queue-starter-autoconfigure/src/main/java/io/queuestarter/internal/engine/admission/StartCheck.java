package io.queuestarter.internal.engine.admission;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.range.AwaitedCalls;
import io.queuestarter.internal.engine.delivery.range.AwaitedLetters;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.handler.StartCondition;
import io.queuestarter.internal.engine.outage.Circuit;
import io.queuestarter.internal.engine.outage.Circuits;
import io.queuestarter.internal.engine.waiting.ParkedRecords;

/**
 * Decides whether a record that has just got a slot starts. It checks what may have
 * changed since the record's {@link Admission}: a revoked partition, a pause, content
 * that was dropped from memory, its age, the limit of a busy service or an open circuit
 * breaker. A record that must wait is parked without a slot, and does not count towards
 * the rate limit. <em>Thread-safe.</em>
 *
 * @param circuits circuit breakers of the lane
 * @param parkedRecords holds the records that must wait
 * @param order tells which records have the same key, or {@code null} in an unordered
 * queue
 * @param freezeDetector delays starts after the JVM was frozen
 * @param maxAge ends records that are too old, or {@code null} without {@code max-age}
 */
public record StartCheck(Dispatcher<Delivery> dispatcher, Circuits circuits, ParkedRecords parkedRecords,
		@Nullable DeliveryOrder order, FreezeDetector freezeDetector,
		@Nullable MaxAgeRule maxAge) implements StartCondition {

	/** Creates the check of a lane without {@code max-age}. */
	public StartCheck(Dispatcher<Delivery> dispatcher, Circuits circuits, ParkedRecords parkedRecords,
			@Nullable DeliveryOrder order, FreezeDetector freezeDetector) {
		this(dispatcher, circuits, parkedRecords, order, freezeDetector, null);
	}

	@Override
	public @Nullable Circuit admit(Delivery delivery) {
		this.freezeDetector.hold();
		Circuit circuit = check(delivery);
		if (circuit == null) {
			this.dispatcher.refund(delivery);
		}
		return circuit;
	}

	/**
	 * Returns the circuit that counts the attempt, or null if the record must not start.
	 */
	private @Nullable Circuit check(Delivery delivery) {
		if (delivery.state() != DeliveryState.QUEUED || delivery.range().ranges().isRevoked()) {
			return null;
		}
		if (parkIfPaused(delivery, delivery.source()) || parkIfPaused(delivery, delivery.range().partition())) {
			return null;
		}
		ConsumerRecord<byte[], byte[]> record = delivery.record();
		if (record == null) {
			fetch(delivery);
			return null;
		}
		if (waitsForLetters(delivery) || waitsAfterAssignment(delivery, record)
				|| (this.maxAge != null && this.maxAge.endIfTooOld(delivery, record))) {
			return null;
		}
		Circuit circuit = this.circuits.of(record);
		boolean starts = this.parkedRecords.admitOrPark(delivery, circuit)
				&& this.parkedRecords.inOutage().admitOrPark(delivery, circuit.pauseOf(delivery.tenantOrNull()));
		return starts ? circuit : null;
	}

	/**
	 * Whether a merged letter of the record's key may be on its way, and must go first.
	 */
	private boolean waitsForLetters(Delivery delivery) {
		AwaitedLetters letters = delivery.range().ranges().awaitedLetters();
		return letters != null && this.order != null && this.order.keyOf(delivery) != null
				&& !letters.admitOrPark(delivery, this.parkedRecords::dispatch);
	}

	/**
	 * Whether the record must wait because the former owner of its partition may still
	 * run it, or may have crashed because of it.
	 */
	private boolean waitsAfterAssignment(Delivery delivery, ConsumerRecord<byte[], byte[]> record) {
		AwaitedCalls awaited = delivery.range().ranges().awaitedCalls();
		return (awaited != null && !awaited.admitOrPark(delivery, record, this.parkedRecords::dispatch))
				|| !delivery.range().suspects().admitOrPark(delivery, this.parkedRecords::dispatch);
	}

	/**
	 * Requests the content of a dropped record. All other dropped records leave the task
	 * queue with it, because each would otherwise cost its tenant a turn.
	 */
	private static void fetch(Delivery delivery) {
		List<Delivery> dropped = new ArrayList<>(List.of(delivery));
		Objects.requireNonNull(delivery.queue()).drop((other) -> other.isDropped() && dropped.add(other));
		dropped.forEach(Delivery::requestRefetch);
	}

	private boolean parkIfPaused(Delivery delivery, TopicPartition partition) {
		boolean isPaused = this.parkedRecords.isPaused(partition);
		if (isPaused) {
			this.parkedRecords.parkWhilePaused(delivery, partition);
		}
		return isPaused;
	}

	/**
	 * In an ordered queue, no call begins once the session may have ended, because a new
	 * owner may have run later records of its key.
	 */
	@Override
	public boolean mayCall(Delivery delivery) {
		if (this.order == null) {
			return true;
		}
		this.freezeDetector.hold();
		return !delivery.range().ranges().isCutOff();
	}

	/**
	 * Whether a record must stay out of a batch, because it would overtake an unfinished
	 * record with its key that was left out.
	 */
	@Override
	public boolean isHeldBack(Delivery delivery, List<Delivery> leftOut) {
		DeliveryOrder keys = this.order;
		return keys != null && !leftOut.isEmpty() && leftOut.stream()
			.anyMatch((earlier) -> !earlier.isEnded() && keys.haveSameOrderKey(earlier, delivery));
	}

	/**
	 * Returns a record of a batch to its task queue without an attempt, and refunds the
	 * rate limit.
	 */
	@Override
	public void giveBack(Delivery delivery) {
		this.dispatcher.refund(delivery);
		StartCondition.super.giveBack(delivery);
	}

}
