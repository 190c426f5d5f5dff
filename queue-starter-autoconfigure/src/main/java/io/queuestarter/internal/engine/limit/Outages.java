package io.queuestarter.internal.engine.limit;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.Entry;
import io.queuestarter.internal.engine.gate.Grant;
import io.queuestarter.internal.engine.gate.Limit;
import io.queuestarter.internal.engine.gate.Line;
import io.queuestarter.internal.engine.gate.Obstacle;
import io.queuestarter.internal.engine.gate.Scope;
import io.queuestarter.internal.engine.outage.Circuits;
import io.queuestarter.internal.engine.outage.OutagePause;

/**
 * The limit of the scopes whose service is down. During an {@link OutagePause}, it grants
 * one start a second to a record that it chooses as the <em>trial</em>, to find out
 * whether the service is back. <em>Thread-safe.</em>
 */
public final class Outages implements Limit.Sorting<Delivery>, Limit.Counting<Delivery> {

	private static final Grant NONE = new Grant(0, Obstacle.OUTAGE);

	private static final Grant ONE = new Grant(1, Obstacle.OUTAGE);

	private final Dispatcher<Delivery> dispatcher;

	private final Circuits circuits;

	/** The pauses that have closed a line, until their end is noticed. */
	private final Map<OutagePause, TrialOrder> closing = new ConcurrentSkipListMap<>(OutagePause.OLDEST_FIRST);

	/** The trials that wait for a slot or their content, or run. */
	private final Map<Delivery, Trial> trials = new ConcurrentHashMap<>();

	/** The tenants that were granted a first trial, which has not started yet. */
	private final Set<String> firstTrials = ConcurrentHashMap.newKeySet();

	/** Volatile; set before the first record. */
	private volatile Predicate<Delivery> needsNoCall = (delivery) -> false;

	Outages(Dispatcher<Delivery> dispatcher, Circuits circuits) {
		this.dispatcher = dispatcher;
		this.circuits = circuits;
	}

	/** Lets the records pass that end at their start, without a call of the handler. */
	public void exempt(Predicate<Delivery> endsAtItsStart) {
		this.needsNoCall = endsAtItsStart;
	}

	/** A dead-letter listener is called once for each new letter, also in a pause. */
	@Override
	public @Nullable Object kindOf(Delivery delivery) {
		Trial trial = this.trials.isEmpty() ? null : this.trials.get(delivery);
		if (trial != null && !trial.hasStarted) {
			return Kind.TRIAL;
		}
		if (this.circuits.readsLetters()) {
			return delivery.isBegun() ? null : Kind.NEW_LETTER;
		}
		return (!this.closing.isEmpty() && this.circuits.isPaused(delivery.scope()) && this.needsNoCall.test(delivery))
				? Kind.ENDING : null;
	}

	@Override
	public @Nullable Grant grant(Line line) {
		OutagePause pause = this.circuits.pauseOf(line.scope());
		if (pause == null || !pause.isPaused() || line.kind() == Kind.ENDING
				|| (line.kind() == Kind.NEW_LETTER && pause.permitsFirstAttempts())) {
			return null;
		}
		orderOf(pause);
		String tenant = line.scope().tenant();
		if (tenant != null && pause.hasFirstTrialFor(tenant)) {
			// It has not failed yet, and may be healthy.
			this.firstTrials.add(tenant);
			return ONE;
		}
		return (line.kind() == Kind.TRIAL && pause.isTrialDue()) ? ONE : NONE;
	}

	private TrialOrder orderOf(OutagePause pause) {
		return this.closing.computeIfAbsent(pause, (same) -> new TrialOrder());
	}

	@Override
	public void queued(Delivery delivery) {
		OutagePause pause = delivery.hasEverFailed() ? this.circuits.pauseOf(delivery.scope()) : null;
		if (pause != null && pause.isPaused()) {
			orderOf(pause).failed(delivery);
		}
	}

	@Override
	public void started(Line line, Delivery delivery, boolean wasHeld) {
		if (this.closing.isEmpty() || line.kind() == Kind.ENDING) {
			return;
		}
		OutagePause pause = this.circuits.pauseOf(line.scope());
		if (pause == null || !pause.isPaused()) {
			return;
		}
		boolean isFirstTrial = this.firstTrials.remove(line.scope().name())
				&& pause.tryFirstTrialOf(line.scope().name());
		if (line.kind() == Kind.TRIAL && !isFirstTrial) {
			pause.trialStarted();
		}
		else if (isFirstTrial) {
			this.trials.put(delivery, new Trial(pause, true));
		}
	}

	/**
	 * A trial that does not run has not tested the service, so the next is due at once.
	 */
	@Override
	public void refund(Delivery delivery) {
		Trial trial = this.trials.get(delivery);
		if (trial != null && trial.isFirstOfTenant) {
			this.trials.remove(delivery);
			trial.pause.returnFirstTrialOf(delivery.tenant());
		}
		else if (trial != null && !trial.hasStarted) {
			trial.pause.repeatTrial();
		}
	}

	public boolean isTrial(Delivery delivery) {
		return this.trials.containsKey(delivery);
	}

	/** Notes that the handler is about to get a record. */
	public void calling(Delivery delivery) {
		Trial trial = this.trials.isEmpty() ? null : this.trials.get(delivery);
		if (trial != null) {
			trial.hasStarted = true;
			trial.pause.noteLasting();
		}
	}

	/**
	 * Chooses another trial if a record has got a slot as the trial, but has ended or
	 * waits for more than its content. Otherwise each such record would prolong the
	 * pause.
	 */
	public void notCalled(Delivery delivery) {
		Trial trial = delivery.waits().isParkedFor(WaitReason.FETCH) ? null : this.trials.remove(delivery);
		if (trial != null) {
			trySubstitute(trial.pause);
		}
	}

	/**
	 * Chooses another trial at once, because the last one did not reach the service. Does
	 * nothing unless the pause is in effect.
	 */
	public void tryAnother(OutagePause pause) {
		if (pause.isPaused()) {
			pause.repeatTrial();
			trySubstitute(pause);
		}
	}

	/**
	 * Takes the newest record. Thousands of trials that cannot test the service may
	 * follow each other, so this method does not search.
	 */
	private void trySubstitute(OutagePause pause) {
		if (pause.isPaused() && !hasTrialInTurn(pause)) {
			closedBy(pause, true).stream()
				.filter((entry) -> kindOf(entry.task()) != Kind.TRIAL)
				.reduce((one, other) -> (TrialOrder.FAILED_THEN_OLDEST.compare(one, other) > 0) ? one : other)
				.ifPresent((entry) -> choose(entry, pause));
		}
	}

	/**
	 * Opens the lines of the pauses that have ended, and chooses the trials that are due.
	 */
	void update() {
		this.trials.entrySet().removeIf((trial) -> !trial.getValue().isOpen(trial.getKey()));
		this.closing.forEach((pause, order) -> {
			openIfEnded(pause);
			if (pause.isPaused() && pause.isTrialDue() && !this.dispatcher.isPaused() && !hasTrialInTurn(pause)) {
				List<Entry<Delivery>> waiting = closedBy(pause, false).stream()
					.filter((entry) -> entry.task().state() == DeliveryState.QUEUED)
					.toList();
				if (!waiting.isEmpty()) {
					choose(order.choose(waiting, pause.isTrialOverdue()), pause);
				}
			}
		});
		if (this.closing.isEmpty()) {
			this.firstTrials.clear();
		}
	}

	/** Whether a chosen trial needs only a slot, or the rate of its lane. */
	private boolean hasTrialInTurn(OutagePause pause) {
		return this.trials.entrySet()
			.stream()
			.filter((trial) -> trial.getValue().pause == pause && !trial.getValue().hasStarted)
			.map(Map.Entry::getKey)
			.anyMatch((trial) -> trial.state() == DeliveryState.QUEUED && trial.waits().closedBy() == null
					&& trial.waitsFor() != WaitReason.PAUSE && trial.waitsFor() != WaitReason.KEY);
	}

	private void choose(Entry<Delivery> entry, OutagePause pause) {
		this.trials.put(entry.task(), new Trial(pause, false));
		this.dispatcher.requeue(List.of(entry));
	}

	private List<Entry<Delivery>> closedBy(OutagePause pause, boolean onlyNewest) {
		return this.dispatcher.closedBy(Obstacle.OUTAGE, (scope) -> this.circuits.pauseOf(scope) == pause, onlyNewest);
	}

	/**
	 * Opens the lines of a pause that has ended. If they waited for the next check, their
	 * records would seem to block their partition, and be moved.
	 */
	public void openIfEnded(OutagePause pause) {
		if (this.closing.isEmpty() || pause.isPaused() || this.closing.remove(pause) == null) {
			return;
		}
		if (pause.hasRecurred()) {
			this.dispatcher.requeue(TrialOrder
				.mixed(this.dispatcher.closedBy(Obstacle.OUTAGE, (scope) -> !this.circuits.isPaused(scope), false)));
		}
		this.dispatcher.recheck(Scope.LANE);
	}

	/** The records that wait for the end of a pause, including the trials. */
	public List<Delivery> snapshot() {
		this.dispatcher.recheck(Scope.LANE);
		Stream<Delivery> tried = this.trials.entrySet()
			.stream()
			.filter((trial) -> trial.getValue().isOpen(trial.getKey()))
			.map(Map.Entry::getKey)
			.filter((trial) -> trial.waitsFor() != WaitReason.PAUSE)
			.sorted(Comparator.comparing(Delivery::toString));
		return Stream.concat(waitingIn(this.circuits::isPaused), tried).distinct().toList();
	}

	/** The waiting records of the tenants that have been paused for at least so long. */
	public List<Delivery> ofTenantsPausedFor(Duration duration, long nowNanos) {
		return this.closing.isEmpty() ? List.of() : waitingIn((scope) -> {
			OutagePause pause = this.circuits.pauseOf(scope);
			return pause != null && pause.tenantPausedNanos(nowNanos) >= duration.toNanos();
		}).toList();
	}

	private Stream<Delivery> waitingIn(Predicate<Scope> isOf) {
		return this.dispatcher.closedBy(Obstacle.OUTAGE, isOf, false)
			.stream()
			.map(Entry::task)
			.filter((delivery) -> delivery.state() == DeliveryState.QUEUED);
	}

	/** The pause that keeps a record from starting, or null. */
	public @Nullable OutagePause pauseOf(Delivery delivery) {
		OutagePause pause = this.circuits.pauseOf(delivery.scope());
		return (pause != null && pause.isPaused()) ? pause : null;
	}

	private enum Kind {

		TRIAL, NEW_LETTER, ENDING

	}

	private static final class Trial {

		private final OutagePause pause;

		/**
		 * Whether it is not chosen, but the first record of a tenant that may be healthy.
		 */
		private final boolean isFirstOfTenant;

		/** Volatile; whether its handler is called. */
		private volatile boolean hasStarted;

		Trial(OutagePause pause, boolean isFirstOfTenant) {
			this.pause = pause;
			this.isFirstOfTenant = isFirstOfTenant;
		}

		boolean isOpen(Delivery delivery) {
			DeliveryState state = delivery.state();
			return this.pause.isPaused() && (state == DeliveryState.IN_FLIGHT || (!this.hasStarted
					&& (state == DeliveryState.QUEUED || delivery.waits().isParkedFor(WaitReason.FETCH))));
		}

	}

}
