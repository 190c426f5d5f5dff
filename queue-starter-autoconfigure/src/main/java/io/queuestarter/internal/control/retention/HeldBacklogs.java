package io.queuestarter.internal.control.retention;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.retention.PartitionExpiry.Waiting;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecord;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.dispatch.TaskQueue;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Dead-letters waiting records when their deletion is imminent. It covers the copies in a
 * side partition, and the records of a source that wait for more than a slot.
 * {@link HeldKey} looks after failing keys. As these end, the next come into memory.
 *
 * @param order null in an unordered queue
 */
record HeldBacklogs(Queue queue, Expiries expiries, @Nullable DeliveryOrder order) {

	/** If the retention is unknown, a record may wait as long as in an outage pause. */
	private static final Duration IF_UNKNOWN = PartitionExpiry.IF_UNKNOWN.multipliedBy(HeldKey.OUTAGE_FACTOR);

	/** Shorter waits are not worth a request. */
	private static final Duration MIN_WAIT = Duration.ofSeconds(2);

	/** Dropped content that is requested at once. */
	private static final int MAX_REFETCHES = 100;

	/** Whether a partition may have such records. Never blocks. */
	boolean mayWaitIn(PartitionView view) {
		OpenRecord head = view.head();
		return head != null && !view.scheduled() && !view.held()
				&& (head.age().compareTo(MIN_WAIT) >= 0 || view.deferred().hasBacklogs());
	}

	/**
	 * Dead-letters what is due in a partition. May wait for the broker.
	 * @param isNotFirst whether it has had such letters lately
	 * @return the last letter that it has begun to write, or null
	 */
	@Nullable Letter proceed(PartitionView view, OpenRecords partition, boolean isNotFirst) {
		if (!mayWaitIn(view) || this.queue.engines().stream().allMatch((lane) -> lane.dispatcher().isPaused())) {
			return null;
		}
		List<Delivery> records = new ArrayList<>();
		partition.forEach(records::add);
		records.sort(Comparator.comparingLong(Delivery::offset));
		Delivery oldest = records.stream()
			.filter((record) -> isHeld(record) && lettersOf(record) != null)
			.findFirst()
			.orElse(null);
		if (oldest == null) {
			return null;
		}
		for (Threat threat : this.expiries.threatsTo(new Waiting(view, partition, oldest, false))) {
			// An old record that has just been read may be about to run.
			boolean hasWaited = isNotFirst || isDeferredCopy(oldest)
					|| heldFor(oldest).compareTo(threat.patience()) >= 0;
			if (hasWaited && isImminent(threat, oldest)) {
				return deadLetter(records.stream().filter((record) -> isImminent(threat, record)).toList(), threat);
			}
		}
		return null;
	}

	/**
	 * A queue that is only slow may still catch up in its source, as a plain listener
	 * would. {@link HeldKey} looks after the failures of an ordered queue.
	 */
	private boolean isHeld(Delivery record) {
		DeliveryState state = record.state();
		if ((state != DeliveryState.QUEUED && state != DeliveryState.WAITING) || !record.context().isServed()
				|| record.waits().isWithFormerOwner() || record.waits().awaitsResult()
				|| record.waits().isParkedFor(WaitReason.PAUSE) || record.range().ranges().isRevoked()
				|| record.range().ranges().isCutOff()) {
			return false;
		}
		if (isDeferredCopy(record)) {
			return true;
		}
		return switch (record.waitsFor()) {
			case RATE -> true;
			case OUTAGE, RETRY, RETRY_AFTER -> this.order == null;
			case SLOT, TENANT -> (this.order == null && record.range().role().holdsCopies()) || record.waits().isHeld();
			case PAUSE -> record.waits().isHeld();
			case null, default -> false;
		};
	}

	private static boolean isDeferredCopy(Delivery record) {
		return record.isInBacklog() && record.range().role().holdsCopies();
	}

	/**
	 * A copy has waited since it was written, and an original at least since it was read.
	 * So has a copy that may be about to run, because it needs only a slot or the queue's
	 * rate.
	 */
	private Duration heldFor(Delivery record) {
		boolean mayRunSoon = record.waitsFor() == WaitReason.SLOT
				|| (record.waitsFor() == WaitReason.RATE && !record.waits().isHeld());
		return (record.range().role().holdsCopies() && record.polled().timestamp() >= 0 && !mayRunSoon)
				? Duration.between(Instant.ofEpochMilli(record.polled().timestamp()), this.queue.time().brokerNow())
				: Duration.ofNanos(this.queue.time().nanoTime() - record.polled().admittedNanos());
	}

	/** The limits of its retries replace a guess. */
	private boolean isImminent(Threat threat, Delivery record) {
		return threat.isImminent().test(record) && (!threat.isGuess()
				|| (heldFor(record).compareTo(IF_UNKNOWN) >= 0 && !record.waits().isParkedFor(WaitReason.RETRY)
						&& !record.waits().isParkedFor(WaitReason.RETRY_AFTER)));
	}

	/**
	 * A key's letters stay in order, because it stops at a record that is not written.
	 */
	private @Nullable Letter deadLetter(List<Delivery> imminent, Threat threat) {
		Map<Object, Boolean> isKeyGivenUp = new HashMap<>();
		Letter last = null;
		int refetches = 0;
		for (Delivery record : imminent) {
			Object key = (this.order != null) ? this.order.keyOf(record) : null;
			Object inLane = (key != null) ? List.of(record.context().index(), key) : null;
			Boolean isBehindLetter = (inLane != null) ? isKeyGivenUp.get(inLane) : null;
			Destination letters = ((isBehindLetter != null) ? isBehindLetter && record.state() == DeliveryState.QUEUED
					: isHeld(record) && !isFollower(record)) ? lettersOf(record) : null;
			boolean isWritten = letters != null && write(record, letters, threat);
			if (letters != null && (isWritten || (refetches < MAX_REFETCHES && !record.polled().hasRestoreAction()
					&& record.polled().refetchThen(() -> write(record, letters, threat))))) {
				refetches += isWritten ? 0 : 1;
				last = new Letter(threat.cause(), letters.topic(), this.queue.time().nanoTime(), false);
			}
			if (inLane != null) {
				isKeyGivenUp.put(inLane, isWritten);
			}
		}
		return last;
	}

	private static boolean isFollower(Delivery record) {
		TaskQueue<Delivery> queue = record.queue();
		return queue != null && queue.isFollower(record);
	}

	private @Nullable Destination lettersOf(Delivery record) {
		Destination letters = this.queue.lanes().admission().deadLetterOf(record);
		return (letters == null || this.queue.copyWriter().isFailing(letters.topic())
				|| this.queue.engines().get(record.context().index()).decisions().decidesFailures()) ? null : letters;
	}

	private boolean write(Delivery record, Destination letters, Threat threat) {
		return !record.polled().isDropped() && record.state() != DeliveryState.IN_FLIGHT
				&& this.queue.lanes()
					.interventionsFor(record)
					.deadLetterForRetention(record, letters, threat.cause() + ". The record still waited for its turn");
	}

}
