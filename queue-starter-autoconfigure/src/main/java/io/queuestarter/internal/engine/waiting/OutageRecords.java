package io.queuestarter.internal.engine.waiting;

import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.RecordHolder;
import io.queuestarter.internal.engine.delivery.StartRequest;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.range.BacklogStrategy;
import io.queuestarter.internal.engine.dispatch.TaskQueue;
import io.queuestarter.internal.engine.outage.OutagePause;

/**
 * Holds the records of a lane that wait for the end of an outage pause. It dispatches
 * single records as <em>trials</em>, to find out whether the service is back.
 * <em>Thread-safe.</em>
 */
public final class OutageRecords implements RecordHolder {

	private final IntSupplier slots;

	private final Dispatch dispatch;

	private final Map<OutagePause, TrialOrder> held = new ConcurrentSkipListMap<>(OutagePause.OLDEST_FIRST);

	/**
	 * Records that were dispatched as trials, and may still wait for a slot or their
	 * content.
	 */
	private final Map<Delivery, OutagePause> trials = new ConcurrentHashMap<>();

	/** For each pause, the backlogs in the log that an operator has given up. */
	private final Map<OutagePause, Map<BacklogStrategy.Backlog, GivenUp>> givenUp = new ConcurrentHashMap<>();

	OutageRecords(IntSupplier slots, Dispatch dispatch) {
		this.slots = slots;
		this.dispatch = dispatch;
	}

	@Override
	public boolean admitOrPark(StartRequest request) {
		Delivery delivery = request.delivery();
		OutagePause pause = request.circuit().pauseOf(delivery.tenantOrNull());
		if (!pause.isPaused() || tryToRunInPause(delivery, pause)) {
			return true;
		}
		if (delivery.park(DeliveryState.QUEUED, WaitReason.OUTAGE, Delivery.NOT_KNOWN)) {
			hold(delivery, pause);
			endIfGivenUp(delivery, pause);
		}
		return false;
	}

	private void endIfGivenUp(Delivery delivery, OutagePause pause) {
		Map<BacklogStrategy.Backlog, GivenUp> ofPause = this.givenUp.get(pause);
		BacklogStrategy.Backlog backlog = (ofPause != null) ? delivery.range().backlogs().partyOf(delivery) : null;
		GivenUp order = (ofPause != null && backlog != null) ? ofPause.get(backlog) : null;
		if (order != null && delivery.offset() < order.end()) {
			order.action().accept(delivery);
		}
	}

	/**
	 * Gives up the records that wait in the log behind the paused ones, for as long as
	 * their pause lasts.
	 * @param mayGiveUp whether the backlog of a record may be given up
	 * @param action ends each of them once it is parked, or {@code null} to only count
	 * them
	 * @return roughly their number
	 */
	public long giveUpBacklogs(Predicate<Delivery> mayGiveUp, @Nullable Consumer<Delivery> action) {
		Map<BacklogStrategy.Backlog, OutagePause> found = new LinkedHashMap<>();
		BiConsumer<Delivery, OutagePause> note = (delivery, pause) -> {
			BacklogStrategy.Backlog backlog = delivery.isInBacklog() ? delivery.range().backlogs().partyOf(delivery)
					: null;
			if (backlog != null && pause.isPaused() && mayGiveUp.test(delivery)) {
				found.put(backlog, pause);
			}
		};
		this.held.forEach((pause, records) -> records.all().forEach((delivery) -> note.accept(delivery, pause)));
		this.trials.forEach(note);
		if (action != null) {
			found.forEach((backlog, pause) -> this.givenUp.computeIfAbsent(pause, (same) -> new ConcurrentHashMap<>())
				.put(backlog, new GivenUp(backlog.shownEnd(), action)));
		}
		return found.keySet().stream().mapToLong(BacklogStrategy.Backlog::shownInLog).sum();
	}

	/**
	 * Decides whether a record runs although its service is paused. If it runs as a
	 * trial, this uses up that trial.
	 */
	private boolean tryToRunInPause(Delivery delivery, OutagePause pause) {
		if (pause.permitsFirstAttempts() && !delivery.isBegun()) {
			// A dead-letter listener is called once for each new letter.
			return true;
		}
		if (pause.tryFirstTrialOf(delivery.tenantOrNull())) {
			// Its tenant has not failed yet, and may be healthy.
			return true;
		}
		return mayBeTrial(delivery, pause) && pause.tryAcquire();
	}

	/**
	 * A trial is kept for the chosen record, unless that is late or there is none.
	 * Otherwise a stream of failing records would take all trials.
	 */
	private boolean mayBeTrial(Delivery delivery, OutagePause pause) {
		return this.trials.get(delivery) == pause || pause.isTrialOverdue();
	}

	/** Holds a record in state {@code WAITING} until a pause ends. */
	public synchronized void hold(Delivery delivery, OutagePause pause) {
		this.held.computeIfAbsent(pause, (same) -> new TrialOrder()).add(delivery);
	}

	/** Dispatches the records whose pause has ended, and the trials that are due. */
	void dispatchReady() {
		this.trials.entrySet().removeIf((trial) -> !isOpenTrial(trial));
		this.held.forEach((pause, records) -> {
			records.forgetEnded();
			dispatchIfEnded(pause);
			if (pause.isPaused() && pause.isTrialDue() && !doTrialsFillAllSlots(pause)) {
				dispatchTrial(records.removeTrial(pause.isTrialOverdue()), pause, records);
			}
		});
	}

	/**
	 * Dispatches the records of a pause that has ended. If they waited for the next
	 * check, they would seem to block their partition, and be moved.
	 */
	public void dispatchIfEnded(OutagePause pause) {
		if (this.held.containsKey(pause) && !pause.isPaused()) {
			removeAll(pause).forEach(this.dispatch::queue);
		}
	}

	private synchronized List<Delivery> removeAll(OutagePause pause) {
		this.givenUp.remove(pause);
		TrialOrder records = this.held.remove(pause);
		return (records != null) ? records.removeAll(pause.hasRecurred()) : List.of();
	}

	private static boolean isOpenTrial(Map.Entry<Delivery, OutagePause> trial) {
		DeliveryState state = trial.getKey().state();
		return (state == DeliveryState.QUEUED || state == DeliveryState.IN_FLIGHT
				|| (state == DeliveryState.WAITING && trial.getKey().waitedFor(WaitReason.FETCH)))
				&& trial.getValue().isPaused();
	}

	/**
	 * A record of a paused partition cannot serve as the trial, and neither can one that
	 * has failed in a batch behind another of its key. So the next record follows it.
	 */
	private void dispatchTrial(@Nullable Delivery chosen, OutagePause pause, TrialOrder records) {
		Delivery next = chosen;
		while (next != null && !dispatchAsTrial(next, pause)) {
			next = records.removeSubstitute();
		}
	}

	private boolean dispatchAsTrial(Delivery delivery, OutagePause pause) {
		this.trials.put(delivery, pause);
		TaskQueue<Delivery> queue = delivery.queue();
		return this.dispatch.queue(delivery) && (queue == null || !queue.isFollower(delivery));
	}

	/**
	 * Whether the trials of a pause already need all slots. A further trial would then
	 * take the next free slot. A new record of a low priority would never get a slot,
	 * although it might end the pause.
	 */
	private boolean doTrialsFillAllSlots(OutagePause pause) {
		return this.trials.entrySet()
			.stream()
			.filter((trial) -> trial.getValue() == pause)
			.map(Map.Entry::getKey)
			.filter((trial) -> trial.state() == DeliveryState.IN_FLIGHT || trial.waitsFor() == WaitReason.SLOT)
			.count() >= this.slots.getAsInt();
	}

	/**
	 * Dispatches another trial, because the last trial did not reach the service. Does
	 * nothing unless the pause is in effect.
	 */
	public void dispatchNextTrial(OutagePause pause) {
		TrialOrder records = this.held.get(pause);
		if (records != null && pause.isPaused()) {
			pause.repeatTrial();
			if (!doTrialsFillAllSlots(pause)) {
				dispatchTrial(records.removeSubstitute(), pause, records);
			}
		}
	}

	/**
	 * Dispatches another trial if a record that has ended without an attempt was to be
	 * the trial. Otherwise each such record would prolong the pause.
	 */
	public void replaceTrial(Delivery ended) {
		OutagePause pause = this.trials.remove(ended);
		TrialOrder records = (pause != null) ? this.held.get(pause) : null;
		if (pause != null && records != null && pause.isPaused()) {
			dispatchTrial(records.removeSubstitute(), pause, records);
		}
	}

	/** The records that wait for the end of a pause, including the trials. */
	public List<Delivery> snapshot() {
		Stream<Delivery> waiting = this.held.entrySet()
			.stream()
			.filter((pause) -> pause.getKey().isPaused())
			.flatMap((pause) -> pause.getValue().all().stream());
		Stream<Delivery> tried = this.trials.entrySet()
			.stream()
			.filter(OutageRecords::isOpenTrial)
			.map(Map.Entry::getKey)
			.filter((trial) -> trial.waitsFor() != WaitReason.PAUSE)
			.sorted(Comparator.comparing(Delivery::toString));
		return Stream.concat(waiting, tried).distinct().toList();
	}

	/** The parked records of the tenants that have been paused for at least so long. */
	public List<Delivery> ofTenantsPausedFor(Duration duration, long nowNanos) {
		return this.held.entrySet()
			.stream()
			.filter((pause) -> pause.getKey().tenantPausedNanos(nowNanos) >= duration.toNanos())
			.flatMap((pause) -> pause.getValue().all().stream())
			.filter((delivery) -> delivery.waitsFor() == WaitReason.OUTAGE)
			.toList();
	}

	int waiting() {
		return this.held.values().stream().mapToInt(TrialOrder::size).sum();
	}

	/** What ends the records of a backlog, before the offset at which it ended then. */
	private record GivenUp(long end, Consumer<Delivery> action) {
	}

	/** Ends the wait of parked records. */
	interface Dispatch {

		/** Queues a record for a slot, and returns false if its partition is paused. */
		boolean queue(Delivery delivery);

	}

}
