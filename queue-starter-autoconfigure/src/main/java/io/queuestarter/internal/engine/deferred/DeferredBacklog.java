package io.queuestarter.internal.engine.deferred;

import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.ledger.DeferredKey;

/**
 * The unfinished records of one {@link DeferredKey deferred key}. <em>Consumer thread
 * only</em>, except where a method says otherwise.
 */
public final class DeferredBacklog extends BacklogInLog {

	/** The records in memory, by offset. Other threads may read them. */
	private final Deque<Delivery> inMemory = new ConcurrentLinkedDeque<>();

	private final AwaitedBacklogs awaited;

	/** Its first offset when it was deferred or restored. */
	private final long start;

	private long bytes;

	/** The offset at which a former owner has left the key, or -1. */
	private final long inheritedFrom;

	private boolean isUntried;

	/** The party that had its next record when that was last read, or null. */
	private KeysInLog.@Nullable Hit party;

	/** Creates the backlog of a key whose records have all been read so far. */
	DeferredBacklog(BacklogTable table, long digest, List<Delivery> unfinished) {
		super(table.range, digest, unfinished.get(0).offset());
		this.awaited = table.awaited;
		this.start = from();
		this.inheritedFrom = -1;
		unfinished.forEach(this::add);
	}

	/** Continues the backlog of a former owner. */
	DeferredBacklog(BacklogTable table, DeferredKey stored) {
		super(table.range, stored, Long.MAX_VALUE);
		this.awaited = table.awaited;
		this.start = from();
		this.inheritedFrom = stored.from();
		this.isUntried = true;
		this.awaited.add(digest(), this, this.range.ledger().knownEnd() - 1);
	}

	/** No record before this offset has ever belonged to it. */
	long start() {
		return Math.min(this.start, from());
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
		return this.isUntried && !awaitsParty();
	}

	void await(KeysInLog.Hit next) {
		this.party = next;
	}

	@Override
	boolean awaitsParty() {
		return this.party != null && this.party.offset() == cursor() && this.party.isInLog();
	}

	@Override
	boolean pass(long offset) {
		this.awaited.add(digest(), this, offset);
		return super.pass(offset);
	}

	@Override
	void expect(long first, long last) {
		super.expect(first, last);
		this.awaited.add(digest(), this, last);
	}

	/** Notes that parties may have its records up to an offset in the log. */
	void expectUpTo(long last) {
		long next = this.inMemory.getLast().offset() + 1;
		if (next <= last) {
			expect(next, last);
		}
	}

	/** Adds the next record of the key, which has just been read. */
	void addNext(Delivery delivery) {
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

	/** Forgets the newest records in memory, as far as they only wait for their key. */
	void returnFollowersToLog() {
		List<Delivery> followers = this.inMemory.stream().skip(1).toList();
		if (!followers.isEmpty()) {
			this.awaited.returnToLog(followers, this, (follower) -> this.bytes -= bytesOf(this.inMemory.removeLast()));
		}
	}

	@Override
	boolean hasTurn(long offset) {
		return mayHold(offset) && !(first() instanceof Delivery first && first.waits().isOutOfTurn());
	}

	@Override
	boolean mayHold(long offset) {
		return from() == offset;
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

}
