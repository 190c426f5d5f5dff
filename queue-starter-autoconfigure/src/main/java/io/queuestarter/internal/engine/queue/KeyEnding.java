package io.queuestarter.internal.engine.queue;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import io.queuestarter.internal.engine.admission.KeyDirective;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;

/**
 * How far this instance has carried out a {@link KeyDirective}. A lane ends a covered
 * record when that gets a slot. This class ends those that get none: the first, which may
 * run or wait for a retry, and all during a pause. <em>Not thread-safe.</em>
 */
public final class KeyEnding {

	private final KeyDirective directive;

	/** The records that end next. */
	private final Deque<Delivery> next = new ArrayDeque<>();

	/** Volatile; other threads ask whether it is done. */
	private volatile State state = State.ELSEWHERE;

	private long progressNanos;

	public KeyEnding(KeyDirective directive, long nowNanos) {
		this.directive = directive;
		this.progressNanos = nowNanos;
	}

	public KeyDirective directive() {
		return this.directive;
	}

	/** The state at the last call of {@link #proceed}. */
	public State state() {
		return this.state;
	}

	/** When it last ended a record. */
	public long progressNanos() {
		return this.progressNanos;
	}

	/** Whether a record of the key before the first offset is unfinished here. */
	public boolean hasEarlierRecord(Queue queue) {
		queue.records().forEach((records) -> findRecords(records, List.of(this)));
		Delivery first = this.next.peek();
		this.next.clear();
		return first != null && first.offset() < this.directive.firstOffset();
	}

	/** Ends the records of some keys, as far as that needs no wait. */
	public static void proceed(Queue queue, Collection<KeyEnding> endings) {
		endings.forEach((ending) -> ending.state = State.ELSEWHERE);
		// The views first, because the records are then at least as new.
		for (PartitionView view : queue.partitions()) {
			List<KeyEnding> own = endings.stream()
				.filter((ending) -> ending.directive.partition().equals(view.partition()))
				.toList();
			OpenRecords records = own.isEmpty() ? null : queue.recordsOf(view.partition());
			if (records != null) {
				proceed(queue, view, records, own);
			}
		}
		endings.stream().filter((ending) -> ending.state == State.ELSEWHERE).forEach((ending) -> ending.next.clear());
	}

	/** Asks for the log twice, because records move between the log and the memory. */
	private static void proceed(Queue queue, PartitionView view, OpenRecords records, List<KeyEnding> endings) {
		List<KeyEnding> idle = endings.stream().filter((ending) -> ending.next.isEmpty()).toList();
		List<KeyEnding> read = idle.stream().filter((ending) -> ending.isRead(view, records)).toList();
		findRecords(records, idle);
		endings.forEach((ending) -> ending.state = State.BEGUN);
		read.stream()
			.filter((ending) -> ending.next.isEmpty() && ending.isRead(view, records))
			.forEach((ending) -> ending.state = State.DONE);
		endings.forEach((ending) -> ending.endRecords(queue));
	}

	/** Whether no covered record waits in the log. */
	private boolean isRead(PartitionView view, OpenRecords records) {
		long last = this.directive.lastOffset();
		return (view.isPolled(last) || records.hasRead(last) || (view.end() >= 0 && view.unfinished() == 0))
				&& !records.hasBacklog(this.directive.orderKey(), last);
	}

	/**
	 * Gives each ending the due records that may have its key, also those before its
	 * first offset. One pass serves all, because there may be thousands.
	 */
	private static void findRecords(OpenRecords records, List<KeyEnding> endings) {
		if (endings.isEmpty()) {
			return;
		}
		Map<Object, List<Delivery>> byKey = new HashMap<>();
		endings.forEach((ending) -> byKey.put(ending.directive.orderKey(), new ArrayList<>()));
		records.forEach((delivery) -> {
			List<Delivery> found = (delivery.context().isServed() && !delivery.awaitsSchedule())
					? byKey.get(delivery.orderKey()) : null;
			if (found != null) {
				found.add(delivery);
			}
		});
		endings.forEach((ending) -> byKey.getOrDefault(ending.directive.orderKey(), List.of())
			.stream()
			.filter(ending.directive::isInReach)
			.sorted(Comparator.comparingLong(Delivery::offset))
			.forEach(ending.next::add));
	}

	private void endRecords(Queue queue) {
		for (Delivery first = this.next.peek(); first != null; first = this.next.peek()) {
			if (!first.isEnded() && !first.isWithFormerOwner()) {
				queue.engines().get(first.context().index()).keyDirectives().endIfCovered(first);
			}
			if (!first.isEnded()) {
				return;
			}
			if (first.state() == DeliveryState.RELEASED) {
				// The record has returned to the log, so later ones must not overtake it.
				this.next.clear();
				return;
			}
			this.next.remove();
			this.progressNanos = queue.time().nanoTime();
		}
	}

	/** The state of a directive on this instance. */
	public enum State {

		/** This instance does not own the partition. */
		ELSEWHERE,

		/** Covered records may be left. */
		BEGUN,

		/** All covered records have ended. */
		DONE

	}

}
