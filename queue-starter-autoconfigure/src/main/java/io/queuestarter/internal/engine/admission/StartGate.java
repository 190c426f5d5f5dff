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
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.range.AwaitedCalls;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.handler.Gate;
import io.queuestarter.internal.engine.outage.Circuit;
import io.queuestarter.internal.engine.outage.Circuits;
import io.queuestarter.internal.engine.waiting.ParkedRecords;

/**
 * Decides whether a record that has a slot starts. It checks what may have changed since
 * its {@link Admission}. A record that does not start uses no rate. <em>Thread-safe.</em>
 *
 * @param dispatcher dispatcher of the lane
 * @param circuits its circuit breakers
 * @param room parks its records
 * @param order its order, or {@code null}
 * @param freezeDetector delays starts after the JVM was frozen
 */
public record StartGate(Dispatcher<Delivery> dispatcher, Circuits circuits, ParkedRecords room,
		@Nullable DeliveryOrder order, FreezeDetector freezeDetector) implements Gate {

	@Override
	public @Nullable Circuit pass(Delivery delivery) {
		this.freezeDetector.hold();
		Circuit circuit = check(delivery);
		if (circuit == null) {
			this.dispatcher.refund(delivery);
		}
		return circuit;
	}

	private @Nullable Circuit check(Delivery delivery) {
		if (delivery.state() != DeliveryState.QUEUED || delivery.range().ranges().isRevoked()) {
			return null;
		}
		if (waitsForPause(delivery, delivery.source()) || waitsForPause(delivery, delivery.range().partition())) {
			return null;
		}
		ConsumerRecord<byte[], byte[]> record = delivery.record();
		if (record == null) {
			fetch(delivery);
			return null;
		}
		if (waitsAfterAssignment(delivery, record)) {
			return null;
		}
		Circuit circuit = this.circuits.of(record);
		if (!this.room.admitOrPark(delivery, circuit)) {
			return null;
		}
		if ((circuit.permitsFirstAttempts() && !delivery.isBegun()) || circuit.tryAcquire()) {
			return circuit;
		}
		if (delivery.park(DeliveryState.QUEUED, WaitReason.OUTAGE, Delivery.NOT_KNOWN)) {
			this.room.hold(delivery, circuit);
		}
		return null;
	}

	/** The former owner may still run the record, or may have crashed because of it. */
	private boolean waitsAfterAssignment(Delivery delivery, ConsumerRecord<byte[], byte[]> record) {
		AwaitedCalls awaited = delivery.range().ranges().awaitedCalls();
		return (awaited != null && !awaited.lets(delivery, record, this.room::dispatch))
				|| !delivery.range().suspects().lets(delivery, this.room::dispatch);
	}

	/** All dropped records leave the queue, or each would cost its tenant a turn. */
	private static void fetch(Delivery delivery) {
		List<Delivery> dropped = new ArrayList<>(List.of(delivery));
		Objects.requireNonNull(delivery.queue()).drop((other) -> other.isDropped() && dropped.add(other));
		dropped.forEach(Delivery::fetch);
	}

	private boolean waitsForPause(Delivery delivery, TopicPartition partition) {
		boolean isPaused = this.room.isPaused(partition);
		if (isPaused) {
			this.room.parkWhilePaused(delivery, partition);
		}
		return isPaused;
	}

	@Override
	public boolean isHeldBack(Delivery delivery, List<Delivery> leftOut) {
		DeliveryOrder keys = this.order;
		return keys != null && !leftOut.isEmpty()
				&& leftOut.stream().anyMatch((earlier) -> !earlier.isEnded() && keys.isSame(earlier, delivery));
	}

	@Override
	public void giveBack(Delivery delivery) {
		this.dispatcher.refund(delivery);
		Gate.super.giveBack(delivery);
	}

}
