package io.queuestarter.internal.engine.waiting;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.Predecessors;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.dispatch.TaskQueue;

/**
 * Limits a group of records to some of their lane's slots, for example the records of a
 * circuit key whose service is busy. Records beyond the limit are parked in memory until
 * it is their turn. Retries alternate with first attempts, among which the highest
 * priority goes first. <em>Thread-safe.</em>
 */
final class SlotGroup {

	private final WaitReason reason;

	/**
	 * The records that count towards the limit. The value is the record's last attempt
	 * when it was admitted; a different attempt shows that it has started since.
	 */
	@GuardedBy("this")
	private final Map<Delivery, @Nullable Attempt> admitted = new LinkedHashMap<>();

	@GuardedBy("this")
	private final Deque<Delivery> retries = new ArrayDeque<>();

	/** By priority, the highest first. */
	@GuardedBy("this")
	private final Map<Integer, Deque<Delivery>> firstAttempts = new TreeMap<>(Comparator.reverseOrder());

	@GuardedBy("this")
	private boolean isTurnOfRetries;

	SlotGroup(WaitReason reason) {
		this.reason = reason;
	}

	/** Returns whether a queued record may start. Otherwise it is parked. */
	synchronized boolean admitOrPark(Delivery delivery, int slots) {
		// To save memory, the content of a waiting record may be dropped, and fetched
		// from Kafka again when its turn comes. Such a record goes first, because it has
		// already waited and must not be dropped once more.
		boolean goesFirst = delivery.waitedFor(WaitReason.FETCH);
		if (isAboutToRun(delivery) || ((goesFirst || waiting() == 0) && usedSlots() < slots)) {
			this.admitted.put(delivery, delivery.attempt());
			return true;
		}
		if (delivery.park(DeliveryState.QUEUED, this.reason, Delivery.NOT_KNOWN)) {
			Deque<Delivery> deque = delivery.hasFailed() ? this.retries : this.firstAttempts
				.computeIfAbsent(Objects.requireNonNull(delivery.queue()).rank(), (rank) -> new ArrayDeque<>());
			if (goesFirst || hasWaitedLongest(delivery, deque)) {
				deque.addFirst(delivery);
			}
			else {
				deque.addLast(delivery);
			}
		}
		return false;
	}

	/**
	 * Whether a record and those that it has superseded have waited as long as the first
	 * of a line. A key that changes often would otherwise always be at its end.
	 */
	private static boolean hasWaitedLongest(Delivery delivery, Deque<Delivery> line) {
		return delivery.predecessors() != null && !delivery.hasFailed() && !line.isEmpty()
				&& sinceNanos(delivery) - sinceNanos(line.getFirst()) <= 0;
	}

	private static long sinceNanos(Delivery delivery) {
		Predecessors earlier = delivery.predecessors();
		return (earlier != null) ? earlier.sinceNanos() : delivery.admittedNanos();
	}

	/** Counts a record that has started before the group was created. */
	synchronized void addRunning(Delivery delivery) {
		this.admitted.put(delivery, null);
	}

	/** Frees the slot of a record that now belongs to another group. */
	synchronized void release(Delivery delivery) {
		this.admitted.remove(delivery);
	}

	/**
	 * Number of admitted records that run or are about to run. It also forgets the other
	 * admitted records, which frees their slots.
	 */
	synchronized int usedSlots() {
		this.admitted.keySet()
			.removeIf((delivery) -> !isAboutToRun(delivery) && delivery.state() != DeliveryState.IN_FLIGHT
					&& !isHeldAndKeepsItsSlot(delivery));
		return this.admitted.size();
	}

	/** The cancelled calls of held records could otherwise fill all slots. */
	private static boolean isHeldAndKeepsItsSlot(Delivery delivery) {
		Attempt attempt = delivery.attempt();
		return attempt != null && delivery.hasFailed() && delivery.failedAttempts().isHeld() && !attempt.hasLeft()
				&& !attempt.isSlotClaimed();
	}

	/** Whether a record was admitted, has not started since, and can still start. */
	private synchronized boolean isAboutToRun(Delivery delivery) {
		TaskQueue<Delivery> queue = delivery.queue();
		return this.admitted.containsKey(delivery) && delivery.attempt() == this.admitted.get(delivery)
				&& (delivery.isParkedFor(this.reason)
						|| (delivery.state() == DeliveryState.QUEUED && (queue == null || !queue.isPaused())));
	}

	/** Admits the records for which slots are free. The caller must dispatch them. */
	synchronized List<Delivery> admitNext(int slots) {
		List<Delivery> next = new ArrayList<>();
		int free = slots - usedSlots();
		while (next.size() < free && waiting() > 0) {
			Delivery delivery = nextDeque().remove();
			if (delivery.isParkedFor(this.reason)) {
				this.admitted.put(delivery, delivery.attempt());
				next.add(delivery);
			}
		}
		return next;
	}

	@GuardedBy("this")
	private Deque<Delivery> nextDeque() {
		this.isTurnOfRetries = !this.isTurnOfRetries && !this.retries.isEmpty();
		return this.isTurnOfRetries ? this.retries
				: deques().filter((deque) -> !deque.isEmpty()).findFirst().orElseThrow();
	}

	@GuardedBy("this")
	private Stream<Deque<Delivery>> deques() {
		return Stream.concat(this.firstAttempts.values().stream(), Stream.of(this.retries));
	}

	/**
	 * Removes all waiting records without admitting them. The caller must dispatch them.
	 */
	synchronized List<Delivery> removeWaiting() {
		List<Delivery> all = deques().flatMap(Deque::stream).filter((each) -> each.isParkedFor(this.reason)).toList();
		deques().forEach(Deque::clear);
		return all;
	}

	/** Forgets the records that were moved or released while they waited. */
	synchronized void forgetEnded() {
		deques().forEach((deque) -> deque.removeIf((delivery) -> !delivery.isParkedFor(this.reason)));
	}

	synchronized int waiting() {
		return deques().mapToInt(Deque::size).sum();
	}

}
