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
 */
public final class StartCheck implements StartCondition {

	private final Dispatcher<Delivery> dispatcher;

	private final Circuits circuits;

	private final @Nullable DeliveryOrder order;

	private final FreezeDetector freezeDetector;

	private final ParkedRecords parkedRecords;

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
	}

	@Override
	public @Nullable Circuit admit(Delivery delivery) {
		this.freezeDetector.hold();
		StartRequest request = new StartRequest(delivery, this.circuits, this.order, this.dispatch);
		if (delivery.state() == DeliveryState.QUEUED && !delivery.range().ranges().isRevoked() && isAdmitted(request)) {
			return request.circuit();
		}
		this.dispatcher.refund(delivery);
		this.dispatcher.supersedeIfOutdated(delivery);
		return null;
	}

	/**
	 * Asks the holders in turn. A paused record is not fetched again, and all later
	 * holders may need the content.
	 */
	private boolean isAdmitted(StartRequest request) {
		if (!this.parkedRecords.paused().admitOrPark(request)) {
			return false;
		}
		if (!request.hasRecord()) {
			fetch(request.delivery());
			return false;
		}
		return isCheckedIfLetter(request) && request.delivery().range().ranges().admitOrPark(request)
				&& (this.keyDirectives == null || this.keyDirectives.admitOrPark(request))
				&& (this.maxAge == null || this.maxAge.admitOrPark(request)) && isKeyFree(request)
				&& this.parkedRecords.admitAfterPredecessors(request.delivery())
				&& this.parkedRecords.scopeLimits().admitOrPark(request)
				&& this.parkedRecords.inOutage().admitOrPark(request);
	}

	/** A stuck handler may never return, so an outage pause needs another trial. */
	private boolean isKeyFree(StartRequest request) {
		boolean isFree = this.stuckHandlers.admitOrPark(request);
		if (!isFree) {
			this.parkedRecords.inOutage().replaceTrial(request.delivery());
		}
		return isFree;
	}

	/** The turn of a merged letter comes only when no call of its key runs. */
	private boolean isCheckedIfLetter(StartRequest request) {
		return this.letterTurns == null || !LetterTurns.needsCheck(request)
				|| (isKeyFree(request) && this.letterTurns.admitOrPark(request));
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
