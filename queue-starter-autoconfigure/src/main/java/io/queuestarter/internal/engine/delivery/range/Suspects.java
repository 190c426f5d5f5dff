package io.queuestarter.internal.engine.delivery.range;

import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongPredicate;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.ledger.CrashMark;

/**
 * The records of a partition that may have crashed its last owner. They start only when
 * they are chosen. Workers call {@link #lets}; all else is <em>consumer thread only</em>.
 */
public final class Suspects {

	private final Queue<Parked> parked = new ConcurrentLinkedQueue<>();

	private final AtomicReference<@Nullable Delivery> chosen = new AtomicReference<>();

	/** Volatile; null if there are no suspects. */
	private volatile @Nullable LongPredicate offsets;

	/** Volatile; set by workers. */
	private volatile boolean hasStarted;

	private CrashMark mark;

	Suspects(CrashMark mark) {
		this.mark = mark;
	}

	/**
	 * Lets a queued record start, or parks it. Thread-safe.
	 * @param delivery a record that has a slot
	 * @param dispatch queues it again after its wait; a retry must not join a batch
	 * @return whether it may start
	 */
	public boolean lets(Delivery delivery, Consumer<Delivery> dispatch) {
		if (!isSuspect(delivery) || this.chosen.compareAndSet(delivery, null)) {
			if (!this.hasStarted) {
				this.hasStarted = true;
			}
			return true;
		}
		if (delivery.park(DeliveryState.QUEUED, WaitReason.SUSPECT, Delivery.NOT_KNOWN)) {
			Parked suspect = new Parked(delivery, dispatch);
			this.parked.add(suspect);
			// The consumer thread may have just cleared it.
			if (!isSuspect(delivery)) {
				wake(suspect);
			}
		}
		return false;
	}

	private boolean isSuspect(Delivery delivery) {
		LongPredicate current = this.offsets;
		return current != null && current.test(delivery.offset());
	}

	/**
	 * Sets the suspects, and wakes all other records.
	 * @param suspected selects their offsets; {@code null} for none
	 */
	public void suspect(@Nullable LongPredicate suspected) {
		this.offsets = suspected;
		List.copyOf(this.parked).stream().filter((suspect) -> !isSuspect(suspect.delivery())).forEach(this::wake);
	}

	/**
	 * Finds the suspect that has waited longest.
	 * @param wanted selects offsets
	 * @return the record, or {@code null} if none waits
	 */
	public @Nullable Delivery first(LongPredicate wanted) {
		for (Iterator<Parked> all = this.parked.iterator(); all.hasNext();) {
			Delivery delivery = all.next().delivery();
			if (!isParked(delivery)) {
				all.remove();
			}
			else if (wanted.test(delivery.offset())) {
				return delivery;
			}
		}
		return null;
	}

	/**
	 * Wakes a suspect, and lets it start once.
	 * @param delivery the record
	 */
	public void choose(Delivery delivery) {
		allow(delivery);
		this.parked.stream().filter((suspect) -> suspect.delivery() == delivery).findFirst().ifPresent(this::wake);
	}

	/**
	 * Lets a suspect start once, when it is queued.
	 * @param delivery the record, or {@code null} for none
	 */
	public void allow(@Nullable Delivery delivery) {
		this.chosen.set(delivery);
	}

	/**
	 * Finds the suspects that have waited longest.
	 * @param most their highest number
	 * @return the suspects
	 */
	public List<Delivery> oldest(int most) {
		return this.parked.stream().map(Parked::delivery).filter(Suspects::isParked).limit(Math.max(0, most)).toList();
	}

	/**
	 * Counts the suspects that wait.
	 * @return the number
	 */
	public long waiting() {
		return this.parked.stream().map(Parked::delivery).filter(Suspects::isParked).count();
	}

	private static boolean isParked(Delivery delivery) {
		return delivery.state() == DeliveryState.BACKOFF && delivery.waitedFor(WaitReason.SUSPECT);
	}

	private void wake(Parked suspect) {
		if (this.parked.remove(suspect) && isParked(suspect.delivery())) {
			suspect.dispatch().accept(suspect.delivery());
		}
	}

	/**
	 * Whether any record of the partition was let start.
	 * @return {@code true} from the first on
	 */
	public boolean hasStarted() {
		return this.hasStarted;
	}

	/**
	 * Whether there are suspects. Thread-safe.
	 * @return {@code true} while some records may not start as usual
	 */
	public boolean exist() {
		return this.offsets != null;
	}

	/**
	 * The mark of the next commits.
	 * @return at first that of the last owner
	 */
	public CrashMark mark() {
		return this.mark;
	}

	/**
	 * Sets the mark of the next commits.
	 * @param next what this owner is doing
	 */
	public void mark(CrashMark next) {
		this.mark = next;
	}

	private record Parked(Delivery delivery, Consumer<Delivery> dispatch) {
	}

}
