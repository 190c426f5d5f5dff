package io.queuestarter.internal.engine.admission;

import java.util.Objects;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.Predecessors;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.dispatch.Superseding;
import io.queuestarter.internal.engine.dispatch.TaskQueue;
import io.queuestarter.internal.engine.gate.Obstacle;
import io.queuestarter.internal.engine.settle.Outcomes;

/**
 * The rule of {@code ordering = "latest"} (ADR 22): a record supersedes the older records
 * of its key and tenant that wait. Only a <em>plain</em> record does so: one that is read
 * from its source topic, has a key, and is neither scheduled nor merged. Any other record
 * is superseded only after it has failed. <em>Thread-safe.</em>
 */
/*
 * An older record is settled before the newer one gets its key. So no commit calls the
 * newer one finished and the older one not, and the older never runs after it.
 */
public record NewestOfKey(Outcomes outcomes) implements Superseding<Delivery> {

	/**
	 * A record waits for a slot behind all that were read before it. Then the processed
	 * offsets stay near the watermark, where a commit can list them. But a key keeps its
	 * place once it has lost it so often, or for {@link #MAX_LOSING_NANOS}. It also does
	 * in the slow line of a busy service.
	 */
	private static final int MAX_LOST_PLACES = 16;

	private static final long MAX_LOSING_NANOS = TimeUnit.SECONDS.toNanos(10);

	/** Notes whether a record is plain. It is a rule of admission that never decides. */
	static @Nullable AdmissionDecision mark(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		delivery.order().setPlain(delivery.polled().history().merges() == 0 && !Schedule.hasHeader(record));
		return null;
	}

	/**
	 * The rule of admission that ends a record of a deferred tenant whose successor waits
	 * in the log.
	 */
	static @Nullable AdmissionDecision endIfOutdated(Delivery delivery, ConsumerRecord<byte[], byte[]> record,
			Lane lane) {
		NewestOfKey rule = delivery.order().isOutdated() ? new NewestOfKey(lane.settler().outcomes()) : null;
		return (rule == null || rule.scopeOf(delivery) == null) ? null : (older, parkedRecords, copyWriter) -> {
			if (older.move(DeliveryState.QUEUED, DeliveryState.DECIDING)) {
				rule.end(older);
			}
		};
	}

	/** Some producers send an empty key for none. */
	@Override
	public @Nullable Object scopeOf(Delivery delivery) {
		Object key = delivery.polled().orderKey();
		return (key != null && !DeliveryOrder.isBlank(key)) ? delivery.polled().waitingTenant() : null;
	}

	@Override
	public boolean maySupersede(Delivery delivery) {
		return delivery.order().isPlain() && delivery.state() == DeliveryState.QUEUED;
	}

	/** A record whose call continues on the former owner counts as running. */
	@Override
	public boolean claim(Delivery older, Delivery newer, boolean hasSlot) {
		boolean isOutdated = older.polled().sourceOffset() < newer.offset()
				&& !older.waits().isParkedFor(WaitReason.HANDOVER)
				&& (older.order().isPlain() || (older.hasFailed() && !older.range().role().isMerge()));
		if (isOutdated && (older.move(DeliveryState.WAITING, DeliveryState.DECIDING)
				|| (!hasSlot && older.move(DeliveryState.QUEUED, DeliveryState.DECIDING)))) {
			newer.order().succeed(Predecessors.of(older));
			return true;
		}
		return false;
	}

	@Override
	public boolean keepsPlace(Delivery newer) {
		Predecessors earlier = Objects.requireNonNull(newer.order().predecessors());
		return earlier.count() > MAX_LOST_PLACES || newer.waits().closedBy() == Obstacle.BUSY
				|| inheritedQueue(newer) != null
				|| newer.polled().admittedNanos() - earlier.sinceNanos() > MAX_LOSING_NANOS;
	}

	/**
	 * A key that a busy service has refused waits among the retries. Otherwise each
	 * refusal would cost it the whole line again.
	 */
	@Override
	public @Nullable TaskQueue<Delivery> inheritedQueue(Delivery newer) {
		return (newer.order().followsFailure() && newer.scope().key() != null
				&& Objects.requireNonNull(newer.order().predecessors()).refusedUntilNanos() != Delivery.NOT_KNOWN)
						? newer.range().queues().of(newer.context(), true) : null;
	}

	@Override
	public void end(Delivery older) {
		older.runReleaseAction();
		older.range().superseded().increment();
		// Whoever sees the next record of the key run must find this one counted.
		this.outcomes.superseded(older);
		older.settle(DeliveryState.DECIDING);
	}

}
