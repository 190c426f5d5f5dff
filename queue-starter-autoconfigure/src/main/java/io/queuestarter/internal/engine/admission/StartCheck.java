package io.queuestarter.internal.engine.admission;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.RecordHolder;
import io.queuestarter.internal.engine.delivery.StartRequest;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.gate.Obstacle;
import io.queuestarter.internal.engine.handler.StartCondition;
import io.queuestarter.internal.engine.limit.Outages;
import io.queuestarter.internal.engine.outage.Circuit;
import io.queuestarter.internal.engine.outage.Circuits;
import io.queuestarter.internal.engine.waiting.ParkedRecords;

/**
 * Checks a record that has just got a slot for what concerns it alone, and may have
 * changed since its {@link Admission}: a revoked partition, content that was dropped from
 * memory, an operator's command, its age, or a stuck call of its key. What concerns its
 * scope, the gate has decided before. The start of a record that does not run is
 * refunded. <em>Thread-safe.</em>
 */
public final class StartCheck implements StartCondition {

	private final Dispatcher<Delivery> dispatcher;

	private final Circuits circuits;

	private final @Nullable DeliveryOrder order;

	private final FreezeDetector freezeDetector;

	private final ParkedRecords parkedRecords;

	private final Outages outages;

	private final RecordHolder stuckHandlers;

	private final Consumer<Delivery> dispatch;

	private final @Nullable MaxAgeRule maxAge;

	private final @Nullable KeyDirectives keyDirectives;

	private final @Nullable LetterTurns letterTurns;

	/**
	 * Creates the check of a lane.
	 * @param stuckHandlers parks a record while a stuck handler holds its key
	 * @param order tells which records have the same key, or {@code null} in an unordered
	 * queue
	 * @param freezeDetector delays starts after the JVM was frozen
	 * @param maxAge ends records that are too old, or {@code null} without
	 * {@code max-age}
	 * @param keyDirectives ends the records of a key for an operator, or {@code null}
	 * @param letterTurns has merged letters checked, or {@code null} in an unordered
	 * queue
	 */
	public StartCheck(Dispatcher<Delivery> dispatcher, Circuits circuits, ParkedRecords parkedRecords,
			RecordHolder stuckHandlers, @Nullable DeliveryOrder order, FreezeDetector freezeDetector,
			@Nullable MaxAgeRule maxAge, @Nullable KeyDirectives keyDirectives, @Nullable LetterTurns letterTurns) {
		this.letterTurns = letterTurns;
		this.keyDirectives = keyDirectives;
		this.dispatcher = dispatcher;
		this.circuits = circuits;
		this.order = order;
		this.freezeDetector = freezeDetector;
		this.parkedRecords = parkedRecords;
		this.stuckHandlers = stuckHandlers;
		this.dispatch = parkedRecords::dispatch;
		this.maxAge = maxAge;
		this.outages = parkedRecords.limits().outages();
		this.outages.exempt((delivery) -> (keyDirectives != null && keyDirectives.covers(delivery))
				|| (maxAge != null && maxAge.isTooOld(delivery)));
	}

	@Override
	public @Nullable Circuit admit(Delivery delivery) {
		this.freezeDetector.hold();
		StartRequest request = new StartRequest(delivery, this.order != null, this.dispatch);
		if (delivery.state() == DeliveryState.QUEUED && !delivery.range().ranges().isRevoked() && isAdmitted(request)) {
			this.outages.calling(delivery);
			return this.circuits.ofScope(delivery.scope());
		}
		this.dispatcher.refund(delivery);
		this.dispatcher.supersedeIfOutdated(delivery);
		this.outages.notCalled(delivery);
		return null;
	}

	/** Asks the holders in turn. All of them may need the content. */
	private boolean isAdmitted(StartRequest request) {
		Delivery delivery = request.delivery();
		Obstacle pause = this.dispatcher.pauseSinceSlot(delivery);
		if (pause != null && !(pause == Obstacle.OUTAGE && this.outages.isTrial(delivery))) {
			StartCondition.super.giveBack(delivery);
			return false;
		}
		if (!request.hasRecord()) {
			fetch(delivery);
			return false;
		}
		return isCheckedIfLetter(request) && delivery.range().ranges().admitOrPark(request)
				&& (this.keyDirectives == null || this.keyDirectives.admitOrPark(request))
				&& (this.maxAge == null || this.maxAge.admitOrPark(request)) && this.stuckHandlers.admitOrPark(request)
				&& (this.order == null || this.parkedRecords.admitAfterPredecessors(delivery));
	}

	/** The turn of a merged letter comes only when no call of its key runs. */
	private boolean isCheckedIfLetter(StartRequest request) {
		return this.letterTurns == null || !LetterTurns.needsCheck(request)
				|| (this.stuckHandlers.admitOrPark(request) && this.letterTurns.admitOrPark(request));
	}

	/**
	 * Requests the content of a dropped record. The other dropped records leave the task
	 * queue with it, unless they are parked, because each would otherwise cost its scope
	 * a turn.
	 */
	private static void fetch(Delivery delivery) {
		List<Delivery> dropped = new ArrayList<>(List.of(delivery));
		Objects.requireNonNull(delivery.queue())
			.drop((other) -> other.polled().isDropped() && !other.waits().isParked() && dropped.add(other));
		dropped.forEach(Delivery::requestRefetch);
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
