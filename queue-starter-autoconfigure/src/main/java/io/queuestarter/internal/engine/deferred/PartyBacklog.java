package io.queuestarter.internal.engine.deferred;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.delivery.range.RangeMemory;
import io.queuestarter.internal.engine.dispatch.TaskQueue;
import io.queuestarter.internal.engine.ledger.DeferredKey;
import io.queuestarter.internal.engine.ledger.OffsetRanges;

/**
 * The unfinished records of one deferred {@linkplain PartyRule party}. They are in one of
 * three places:
 * <ol>
 * <li>The oldest are dispatched, and may finish in any order. Each can cost space in the
 * commit, so there are only as many as the party may soon run.</li>
 * <li>The next are <em>read ahead</em>, so that one sweep serves many turns.</li>
 * <li>All others wait in the log.</li>
 * </ol>
 * <em>Consumer thread only</em>, except where a method says otherwise.
 */
public final class PartyBacklog extends BacklogInLog {

	/** So many records are dispatched even if none runs, as for the trials of a pause. */
	static final int MIN_DISPATCHED = 2;

	/** A paused party keeps up to so many records that it has tried. */
	private static final int MAX_TRIED = 16;

	/** After at most this time, it exchanges them for records that it has not tried. */
	private static final long MAX_EXCHANGE_SECONDS = 300;

	private final BacklogTable table;

	private final PartyRule rule;

	private final OpenOffsets open;

	private final Deque<ConsumerRecord<byte[], byte[]>> readAhead = new ArrayDeque<>();

	private long readAheadBytes;

	/** It has no record from this offset on. */
	private long end;

	/** A former owner may have started its records before this offset. */
	private final long inheritedEnd;

	private boolean isUntried;

	/** Volatile; the tenant of its last dispatched record. */
	private volatile @Nullable String tenant;

	/** Records that have finished since the last advance. */
	private int ended;

	/** Records that have finished in about the last second. */
	private double recentlyEnded;

	/** The number of dispatched records that would keep it busy. */
	private int wanted = MIN_DISPATCHED;

	/** The {@linkplain OpenOffsets#units space} in the commit that they may take. */
	private int share = MIN_DISPATCHED;

	private boolean isRunning;

	/** Whether a record has been dispatched or has finished since it was measured. */
	private boolean hasChanged = true;

	private long runningBytes;

	/** The content of its dispatched records that do not run. */
	private long waitingBytes;

	/** Number of exchanges since a record has succeeded. */
	private int exchanges;

	private long exchangedNanos;

	/** The records of the last exchange. */
	private List<Delivery> exchanged = List.of();

	/** Creates the backlog of a party whose records have all been read so far. */
	PartyBacklog(BacklogTable table, PartyRule rule, long digest, OpenOffsets open) {
		super(table.range, digest, open.records().firstKey());
		this.table = table;
		this.rule = rule;
		this.open = open;
		this.end = Long.MAX_VALUE;
		this.inheritedEnd = -1;
		this.tenant = open.records().firstEntry().getValue().tenantOrNull();
	}

	/** Continues the backlog of a former owner. */
	PartyBacklog(BacklogTable table, PartyRule rule, DeferredKey stored, OffsetRanges finished, long end) {
		super(table.range, stored, end);
		this.table = table;
		this.rule = rule;
		this.open = new OpenOffsets(finished);
		this.end = end;
		this.inheritedEnd = Math.max(stored.from() + 1, finished.end());
		this.isUntried = true;
	}

	/** Its tenant, or null if it has none or no record was read yet. Thread-safe. */
	public @Nullable String tenant() {
		return this.tenant;
	}

	PartyRule rule() {
		return this.rule;
	}

	OpenOffsets open() {
		return this.open;
	}

	/** One that was deferred by other headers, before a deployment, may have many. */
	@Override
	public boolean hasOneTenant() {
		return isOpenEnded();
	}

	/** Whether new records of its party belong to it. */
	public boolean isOpenEnded() {
		return this.end == Long.MAX_VALUE;
	}

	/** Whether it must still get the record of its party at an offset. */
	boolean lacks(long offset) {
		return offset >= cursor() && offset < this.end && !this.open.isFinished(offset)
				&& !this.open.records().containsKey(offset);
	}

	/**
	 * The first offset from this one on at which it may lack a record, or a very high
	 * one.
	 */
	long nextLacked(long offset) {
		long next = this.open.nextUnfinished(Math.max(offset, cursor()));
		return (next < this.end) ? next : Long.MAX_VALUE;
	}

	@Override
	boolean hasTurn(long offset) {
		Delivery delivery = this.open.records().get(offset);
		return delivery != null && !(this.table.isOrdered && (delivery.waits().isOutOfTurn() || isFollower(delivery)));
	}

	private static boolean isFollower(Delivery delivery) {
		TaskQueue<Delivery> queue = delivery.queue();
		return queue != null && queue.isFollower(delivery);
	}

	@Override
	boolean mayHold(long offset) {
		return this.open.records().containsKey(offset) || (offset >= firstUndispatched()
				&& !this.open.isFinished(offset) && (offset < cursor() || offset <= last()));
	}

	@Override
	long firstUndispatched() {
		return this.readAhead.isEmpty() ? cursor() : this.readAhead.element().offset();
	}

	/** The memory of its records that do not run. */
	long bytes() {
		return Math.max(0, this.open.bytes() - this.runningBytes) + this.readAheadBytes;
	}

	/** The content of its dispatched records that waited when it was last measured. */
	long waitingBytes() {
		return this.waitingBytes;
	}

	long readAheadBytes() {
		return this.readAheadBytes;
	}

	/** Keeps its next record until that is dispatched. */
	void keep(ConsumerRecord<byte[], byte[]> record) {
		int size = RangeMemory.sizeOf(record);
		this.readAhead.add(record);
		this.readAheadBytes += RECORD_BYTES + (long) size;
		this.range.memory().take(size);
		taken(record.offset());
	}

	private ConsumerRecord<byte[], byte[]> uncount(ConsumerRecord<byte[], byte[]> record) {
		int size = RangeMemory.sizeOf(record);
		this.readAheadBytes -= RECORD_BYTES + (long) size;
		this.range.memory().release(size);
		return record;
	}

	/** The record that may be dispatched now, or null. */
	@Nullable ConsumerRecord<byte[], byte[]> nextToDispatch() {
		ConsumerRecord<byte[], byte[]> next = this.readAhead.peek();
		return (next != null && this.open.records().size() < this.wanted && fitsIntoCommit(next.offset())) ? next
				: null;
	}

	/** Passes on its next records as far as deferred keys cover them. */
	void passOnTo(DeferredKeys keys) {
		while (!this.readAhead.isEmpty() && keys.of(this.readAhead.element()) instanceof DeferredBacklog key) {
			long offset = uncount(this.readAhead.remove()).offset();
			finish(offset);
			key.passedOn();
			show();
		}
	}

	private boolean fitsIntoCommit(long offset) {
		return this.open.records().size() < MIN_DISPATCHED || this.open.units(1, offset) <= this.share;
	}

	/** Replaces the result of {@link #nextToDispatch} with its state. */
	void dispatched(Delivery delivery) {
		this.open.add(delivery);
		this.hasChanged = true;
		uncount(this.readAhead.remove());
		show();
	}

	@Override
	int readAhead() {
		return this.readAhead.size();
	}

	/** Forgets the newest records that were read ahead, until so many bytes are left. */
	void limitReadAhead(long bytes) {
		while (!this.readAhead.isEmpty() && this.readAheadBytes > bytes) {
			returned(uncount(this.readAhead.removeLast()).offset());
		}
	}

	/** Forgets the records that were read ahead from an offset on. */
	void returnIfReadAhead(long offset) {
		while (!this.readAhead.isEmpty() && this.readAhead.getLast().offset() >= offset) {
			returned(uncount(this.readAhead.removeLast()).offset());
		}
	}

	/**
	 * Returns the dispatched records to the log that have not begun, except the first.
	 */
	void returnUntried(int kept) {
		List<Delivery> untried = this.open.records()
			.values()
			.stream()
			.filter(PartyBacklog::isUntried)
			.skip(kept)
			.toList();
		if (untried.isEmpty()) {
			return;
		}
		limitReadAhead(0);
		if (this.table.isOrdered) {
			byKey(untried).forEach((ofKey) -> this.table.awaited.returnToLog(ofKey, this, this.open::remove));
			return;
		}
		for (Delivery delivery : untried) {
			if (delivery.releaseIfUntried()) {
				this.open.remove(delivery);
				returned(delivery.offset());
			}
		}
		this.range.queues().dropEnded();
	}

	/** The records of each key, in their order. */
	static Collection<List<Delivery>> byKey(Collection<Delivery> records) {
		return records.stream()
			.collect(Collectors.groupingBy((delivery) -> Objects.requireNonNull(delivery.polled().orderKey()),
					LinkedHashMap::new, Collectors.toList()))
			.values();
	}

	/** Whether a record would be the same if it were read again. */
	static boolean isUntried(Delivery delivery) {
		return !delivery.isBegun() && !delivery.isEnded() && !delivery.mayHaveCopy()
				&& !delivery.polled().hasRestoreAction() && !delivery.waits().isWithFormerOwner()
				&& !delivery.waits().isParkedFor(WaitReason.SUSPECT) && !delivery.waits().isParkedFor(WaitReason.INBOX);
	}

	/** Notes a dispatched record that is settled. */
	void settled(Delivery delivery) {
		if (this.open.remove(delivery)) {
			finish(delivery.offset());
			this.ended++;
			this.hasChanged = true;
			// A record that was only exchanged says nothing about the pace.
			this.recentlyEnded += this.exchanged.contains(delivery) ? 0 : 1;
			this.exchanges = (delivery.state() != DeliveryState.SETTLED) ? this.exchanges : 0;
			this.isUntried = false;
		}
	}

	/** Calls a dispatched record finished, because its key has been deferred. */
	void leaveToKey(Delivery delivery) {
		if (this.open.remove(delivery)) {
			finish(delivery.offset());
		}
	}

	private void finish(long offset) {
		boolean isAllRead = this.readAhead.isEmpty() && !hasRecordsInLog();
		this.open.finish(offset, isAllRead ? this.range.ledger().next() : firstUndispatched());
	}

	/** Measures if a record has come or gone, or if a regular look is due. */
	void measureIf(boolean isDue, double decay) {
		if (isDue || this.hasChanged) {
			measure(decay);
		}
		else {
			this.recentlyEnded *= decay;
		}
	}

	/**
	 * Works out how many dispatched records would keep it busy: those that wait for a
	 * later attempt, twice those that run or have just finished, and two more. So the
	 * number triples while records start, and a party that is held stays at two.
	 * @param decay the share of the recently finished records that still counts
	 */
	int measure(double decay) {
		this.hasChanged = false;
		int running = 0;
		int delayed = 0;
		int paused = 0;
		boolean isInPause = false;
		this.runningBytes = 0;
		this.waitingBytes = 0;
		for (Delivery delivery : this.open.records().values()) {
			DeliveryState state = delivery.state();
			WaitReason parked = delivery.waits().parkedFor();
			isInPause |= isPause(parked);
			if (state == DeliveryState.IN_FLIGHT || state == DeliveryState.COPYING || delivery.waits().awaitsResult()) {
				running++;
				this.runningBytes += RECORD_BYTES + (long) delivery.polled().size();
				continue;
			}
			this.waitingBytes += (delivery.record() != null) ? delivery.polled().size() : 0;
			if (delivery.isBegun() && isPause(parked)) {
				paused++;
			}
			else if (delivery.isBegun() || ((state != DeliveryState.QUEUED || parked != null) && !isPause(parked))) {
				delayed++;
			}
		}
		this.recentlyEnded *= decay;
		this.isRunning = !isInPause && running + (int) this.recentlyEnded > delayed;
		// What runs in a pause is a trial. In order, tried records cannot be exchanged.
		int trials = this.table.isOrdered ? running + paused : Math.min(running + paused, MIN_DISPATCHED);
		this.wanted = MIN_DISPATCHED + 2 * (int) this.recentlyEnded + delayed + (isInPause ? trials : 2 * running)
				+ (this.table.isOrdered ? followers() : 0);
		return this.wanted;
	}

	/**
	 * Counts the queued records behind one of their key that has begun, or that belongs
	 * to somebody else. They must not keep the other keys from being dispatched.
	 */
	private int followers() {
		Map<Object, Boolean> isTaken = new HashMap<>();
		int count = 0;
		for (Delivery delivery : this.open.records().values()) {
			boolean isUntried = delivery.state() == DeliveryState.QUEUED && !delivery.isBegun();
			// Asking the dispatcher takes its lock, so a party that finishes records does
			// not.
			boolean follows = isTaken.computeIfAbsent(Objects.requireNonNull(delivery.polled().orderKey()),
					(key) -> !isUntried || (this.recentlyEnded < 1 && isFollower(delivery)));
			count += (follows && isUntried) ? 1 : 0;
		}
		return count;
	}

	/** Whether its dispatched records keep further ones from being dispatched. */
	boolean isCrowded(boolean isOutOfMemory) {
		return (!this.readAhead.isEmpty() || hasRecordsInLog()) && this.open.records().size() < this.wanted
				&& (isOutOfMemory || !fitsIntoCommit(firstUndispatched()));
	}

	private static boolean isPause(@Nullable WaitReason parked) {
		return parked == WaitReason.OUTAGE || parked == WaitReason.PAUSE;
	}

	private static boolean isPausedAfterAttempt(Delivery delivery) {
		return delivery.isBegun() && isPause(delivery.waits().parkedFor());
	}

	@Override
	boolean isRunning() {
		return this.isRunning;
	}

	/** Whether it wants only the few records of a party that is held. */
	boolean isHeld() {
		return this.wanted <= 2 * MIN_DISPATCHED;
	}

	/** The space in the commit that would keep it busy. */
	int wantedShare() {
		return this.wanted + 2 * this.open.ranges();
	}

	/**
	 * Sets its space in the commit. Records far beyond that or its need return to the
	 * log.
	 */
	void setShare(int units) {
		this.share = Math.max(MIN_DISPATCHED, units);
		int records = this.open.records().size();
		if (records > 4 * MIN_DISPATCHED + 2 * this.wanted
				|| (records > 4 * MIN_DISPATCHED && this.open.units(0, from()) > 2L * this.share)) {
			returnUntried(Math.min(this.wanted, this.share) / 2 + 1);
		}
	}

	/**
	 * A crash search must reach its suspect, so it wants all that the commit can list.
	 */
	void wantAll() {
		this.wanted = Short.MAX_VALUE;
	}

	int share() {
		return this.share;
	}

	/** Whether its records run, and further ones wait for their place. */
	boolean isBusy() {
		return this.recentlyEnded >= 1 && !this.readAhead.isEmpty();
	}

	/**
	 * The waiting records that keep further ones from being dispatched. They must move,
	 * because they would lose their attempts in the log, or come back before their time.
	 * A pause needs untried records, because the tried ones may be bad. But each exchange
	 * costs copies, so they become ever rarer.
	 * @param isOutOfMemory whether its dispatched records have spent its memory
	 */
	List<Delivery> blocking(boolean isOutOfMemory, long nowNanos) {
		boolean isShort = isCrowded(isOutOfMemory);
		List<Delivery> blocking = new ArrayList<>();
		List<Delivery> tried = new ArrayList<>();
		for (Delivery delivery : this.open.records().values()) {
			if (isPausedAfterAttempt(delivery)) {
				tried.add(delivery);
			}
			else if (isShort && waitsLong(delivery, nowNanos)) {
				blocking.add(delivery);
			}
		}
		int kept = isShort ? 0 : MIN_DISPATCHED;
		boolean isDue = this.exchanges == 0 || nowNanos - this.exchangedNanos >= TimeUnit.SECONDS
			.toNanos(Math.min(2L * this.exchanges, MAX_EXCHANGE_SECONDS));
		if (tried.size() > MAX_TRIED
				|| (tried.size() > kept && isDue && (!this.readAhead.isEmpty() || hasRecordsInLog()))) {
			this.exchanges++;
			this.exchangedNanos = nowNanos;
			this.exchanged = tried.subList(kept, tried.size());
			blocking.addAll(this.exchanged);
		}
		return blocking;
	}

	private static boolean waitsLong(Delivery delivery, long nowNanos) {
		long until = delivery.waits().parkedUntil();
		return until != Delivery.NOT_KNOWN && !delivery.waits().awaitsResult()
				&& (delivery.isBegun() || Schedule.isFar(TimeUnit.NANOSECONDS.toMillis(until - nowNanos)));
	}

	@Override
	void advance() {
		Delivery first = first();
		if (first != null) {
			this.tenant = first.tenantOrNull();
			// A record that is held cannot show whether it crashes the process.
			WaitReason reason = this.isUntried ? first.waitsFor() : null;
			this.isUntried &= reason == null || reason == WaitReason.SLOT;
		}
		long lowest = Math.min((first != null) ? first.offset() : Long.MAX_VALUE, firstUndispatched());
		advanced(lowest, this.ended);
		this.open.forgetBefore(from());

		this.ended = 0;
	}

	@Override
	void lowerTo(long offset) {
		super.lowerTo(offset);
		this.open.forgetFrom(offset);
		this.end = isOpenEnded() ? this.end : Math.min(this.end, offset);
	}

	@Override
	public @Nullable Delivery first() {
		Map.Entry<Long, Delivery> first = this.open.records().firstEntry();
		return (first != null) ? first.getValue() : null;
	}

	@Override
	boolean isEmpty() {
		return this.open.records().isEmpty() && this.readAhead.isEmpty() && !hasRecordsInLog();
	}

	@Override
	DeferredKey stored() {
		return new DeferredKey(digest(), from(), shownInLog() + this.open.records().size(), new DeferredKey.Party(
				this.rule.headers(), this.open.finishedFrom(from()), this.end, this.table.isOrdered));
	}

	@Override
	boolean isInherited(long offset) {
		return offset < this.inheritedEnd && this.open.records().containsKey(offset);
	}

	@Override
	boolean isUntried() {
		return this.isUntried;
	}

	@Override
	Iterable<Delivery> inMemory() {
		return this.open.records().values();
	}

}
