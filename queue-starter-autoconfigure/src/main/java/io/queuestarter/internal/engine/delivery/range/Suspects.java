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
import io.queuestarter.internal.engine.delivery.RecordHolder;
import io.queuestarter.internal.engine.delivery.StartRequest;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.ledger.OwnerMark;

/**
 * Holds back the records of a partition that may have crashed its last owner. Such a
 * suspect is parked (it waits in memory without a slot) until the crash search chooses
 * it, so that the next crash can be traced to a record. This class also keeps the
 * {@link OwnerMark}, by which the commits show the next owner how far that search has
 * come.
 * <p>
 * Workers call {@link #admitOrPark}. All else is <em>consumer thread only</em>, except
 * where a method says otherwise.
 */
public final class Suspects implements RecordHolder {

	private final Queue<Parked> parked = new ConcurrentLinkedQueue<>();

	private final AtomicReference<@Nullable Delivery> chosen = new AtomicReference<>();

	/** Volatile; null if there are no suspects. */
	private volatile @Nullable LongPredicate offsets;

	/** Volatile; set by workers. */
	private volatile boolean hasStarted;

	private boolean isSearching;

	private OwnerMark mark;

	Suspects(OwnerMark mark) {
		this.mark = mark;
	}

	@Override
	public boolean admitOrPark(StartRequest request) {
		Delivery delivery = request.delivery();
		if (!isSuspect(delivery) || this.chosen.compareAndSet(delivery, null)) {
			if (!this.hasStarted) {
				this.hasStarted = true;
			}
			return true;
		}
		if (delivery.park(DeliveryState.QUEUED, WaitReason.SUSPECT, Delivery.NOT_KNOWN)) {
			Parked suspect = new Parked(delivery, request.dispatch());
			this.parked.add(suspect);
			// The consumer thread may have just removed the record from the suspects.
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
		this.isSearching = suspected != null;
		List.copyOf(this.parked).stream().filter((suspect) -> !isSuspect(suspect.delivery())).forEach(this::wake);
	}

	/** Holds back only the record that the search has found, and wakes all others. */
	public void suspectOnly(long offset) {
		suspect((other) -> other == offset);
		this.isSearching = false;
	}

	/**
	 * Whether there are suspects, and it is still unknown which of them crashes the
	 * process.
	 */
	public boolean isSearching() {
		return this.isSearching;
	}

	/**
	 * Finds the suspect that has waited longest.
	 * @param wanted selects offsets
	 * @return the record, or {@code null} if none waits
	 */
	public @Nullable Delivery first(LongPredicate wanted) {
		for (Iterator<Parked> all = this.parked.iterator(); all.hasNext();) {
			Delivery delivery = all.next().delivery();
			if (!delivery.waits().isParkedFor(WaitReason.SUSPECT)) {
				all.remove();
			}
			else if (wanted.test(delivery.offset())) {
				return delivery;
			}
		}
		return null;
	}

	/** Wakes a suspect, and lets it start once. */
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

	/** Whether a suspect starts when it is queued. Thread-safe. */
	public boolean isAllowed(Delivery delivery) {
		return this.chosen.get() == delivery;
	}

	/** The parked suspects that have waited longest, up to a maximum number. */
	public List<Delivery> oldest(int maxCount) {
		return this.parked.stream()
			.filter((suspect) -> suspect.delivery().waits().isParkedFor(WaitReason.SUSPECT))
			.map(Parked::delivery)
			.limit(Math.max(0, maxCount))
			.toList();
	}

	/** Counts the suspects that wait. */
	public long waiting() {
		return this.parked.stream()
			.filter((suspect) -> suspect.delivery().waits().isParkedFor(WaitReason.SUSPECT))
			.count();
	}

	private void wake(Parked suspect) {
		if (this.parked.remove(suspect) && suspect.delivery().waits().isParkedFor(WaitReason.SUSPECT)) {
			suspect.dispatch().accept(suspect.delivery());
		}
	}

	/** Whether any record of the partition has been allowed to start. */
	public boolean hasStarted() {
		return this.hasStarted;
	}

	/** Whether there are suspects. Thread-safe. */
	public boolean exist() {
		return this.offsets != null;
	}

	/** The mark for the next commits. At first it is the last owner's mark. */
	public OwnerMark mark() {
		return this.mark;
	}

	/** Sets the mark for the next commits. */
	public void mark(OwnerMark next) {
		this.mark = next;
	}

	private record Parked(Delivery delivery, Consumer<Delivery> dispatch) {
	}

}
