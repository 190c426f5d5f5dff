package io.queuestarter.internal.engine.deferred;

import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.ledger.DeferredKey;

/**
 * The unfinished records of one {@link DeferredKey deferred key}. <em>Consumer thread
 * only</em>, except where a method says otherwise.
 */
public final class DeferredBacklog extends BacklogInLog {

	/** The records in memory, by offset. Other threads may read them. */
	private final Deque<Delivery> inMemory = new ConcurrentLinkedDeque<>();

	private final AwaitedBacklog awaited = new AwaitedBacklog();

	private long bytes;

	/** The offset at which a former owner has left the key, or -1. */
	private final long inheritedFrom;

	private boolean isUntried;

	/** Creates the backlog of a key whose records have all been read so far. */
	DeferredBacklog(PartitionRange range, long digest, List<Delivery> unfinished) {
		super(range, digest, unfinished.get(0).offset());
		this.inheritedFrom = -1;
		unfinished.forEach(this::add);
	}

	/** Continues the backlog of a former owner. */
	DeferredBacklog(PartitionRange range, DeferredKey stored) {
		super(range, stored, Long.MAX_VALUE);
		this.inheritedFrom = stored.from();
		this.isUntried = true;
		this.awaited.awaitUpTo(last());
	}

	/**
	 * Whether its records in memory take less than so many bytes. One record always fits.
	 */
	public boolean isBelow(long maxBytes) {
		return (this.bytes == 0 || this.bytes < maxBytes) && !this.range.memory().queueBytes().isReserveSpent();
	}

	@Override
	public @Nullable Delivery first() {
		return this.inMemory.peekFirst();
	}

	@Override
	boolean isInherited(long offset) {
		return offset == this.inheritedFrom;
	}

	@Override
	boolean isUntried() {
		return this.isUntried;
	}

	/** A record is the next only if no held record goes first. */
	@Override
	boolean pass(long offset) {
		boolean isNext = super.pass(offset);
		this.awaited.awaitUpTo(offset);
		return isNext && this.awaited.isEmpty();
	}

	/** Adds the next record of the key, which has just been read. */
	void addNext(Delivery delivery) {
		this.awaited.dispatchBefore(delivery.offset());
		add(delivery);
		taken(delivery.offset());
	}

	private void add(Delivery delivery) {
		this.inMemory.addLast(delivery);
		this.bytes += bytesOf(delivery);
	}

	private static long bytesOf(Delivery delivery) {
		return (long) delivery.polled().size() + RECORD_BYTES;
	}

	/**
	 * Forgets the newest records in memory, as far as they only wait for their key. They
	 * leave the dispatcher first, because ending a record there could start a later one.
	 */
	public void returnFollowersToLog() {
		List<Delivery> records = List.copyOf(this.inMemory);
		int count = records.isEmpty() ? 0 : this.awaited.withdrawFollowers(records);
		for (int left = count; left > 0; left--) {
			Delivery follower = this.inMemory.removeLast();
			this.bytes -= bytesOf(follower);
			returned(follower.offset());
			follower.release();
		}
	}

	@Override
	void advance() {
		Delivery first = first();
		int ended = 0;
		while (first != null && first.isEnded() && first.state() != DeliveryState.RELEASED) {
			this.bytes -= bytesOf(this.inMemory.removeFirst());
			this.isUntried = false;
			ended++;
			first = first();
		}
		this.isUntried = this.isUntried
				&& ((first == null) || !(first.hasFailed() || first.waits().isParked() || first.waits().isHeld()));
		if (isReadToEnd()) {
			this.awaited.dispatchAll();
		}
		advanced((first != null) ? first.offset() : Long.MAX_VALUE, ended);
	}

	@Override
	boolean isEmpty() {
		return this.inMemory.isEmpty() && !hasRecordsInLog();
	}

	@Override
	DeferredKey stored() {
		return new DeferredKey(digest(), from(), recordsInLog() + this.inMemory.size());
	}

	@Override
	Iterable<Delivery> inMemory() {
		return this.inMemory;
	}

	/** The scheduled and merged records that wait for this backlog. Thread-safe. */
	AwaitedBacklog awaited() {
		return this.awaited;
	}

}
