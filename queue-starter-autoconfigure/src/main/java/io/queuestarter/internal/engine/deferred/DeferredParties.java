package io.queuestarter.internal.engine.deferred;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.ledger.DeferredKey;
import io.queuestarter.internal.engine.ledger.OffsetRanges;

/**
 * The <em>deferred</em> parties in the {@link BacklogTable} of a side partition or an
 * ordered source: the backlog of a {@linkplain PartyRule party} that is slow or held
 * waits in the log instead of the window (ADR 21). <em>Consumer thread only</em>, except
 * where a method says otherwise.
 */
/*
 * It works as DeferredKeys does, but a party's records run in parallel, so its finished
 * records are no prefix. Its entry in the commit therefore also lists the ranges above
 * "from" in which it has only finished records. A shorter list causes repeats, never a
 * loss.
 *
 * An entry names the headers of its rule. If a deployment has changed them, the entry
 * keeps its rule, but ends at the offsets that the former owner has read. The new rule
 * applies from there on, so no record belongs to two backlogs.
 */
public final class DeferredParties {

	/** One entry of the commit has so many {@linkplain OpenOffsets#units units}. */
	private static final int UNITS_PER_ENTRY = 8;

	/**
	 * The share of the remaining space that dispatched records may take. The window has
	 * the rest.
	 */
	private static final double SHARE_OF_DISPATCHED = 0.6;

	/** A look at each dispatched record is too costly for each poll. */
	private static final long MEASURE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

	private static final double NANOS_PER_SECOND = TimeUnit.SECONDS.toNanos(1);

	private final BacklogTable table;

	private final PartitionRange range;

	private final PartyRule rule;

	/** Volatile; in the order in which they were deferred. */
	private volatile List<PartyBacklog> all = List.of();

	/** That rule, and those of the backlogs of former owners. */
	private final Map<List<String>, PartyRule> rules = new LinkedHashMap<>();

	private final PartiesInLedger inLedger;

	/**
	 * The records that were polled before their party was deferred, and so report no end.
	 */
	private final List<Ended> fromLedger = new ArrayList<>();

	/** The parties that are deferred, and get their new records. */
	private final Map<Long, PartyBacklog> deferred = new HashMap<>();

	/** Filled by any thread. */
	private final Queue<Ended> ended = new ConcurrentLinkedQueue<>();

	/** Filled by any thread. */
	private final Queue<Request> requests = new ConcurrentLinkedQueue<>();

	/** Records before this offset may belong to the backlog of another rule. */
	private long ruleFrom;

	private long bytes;

	/** The memory of waiting records that counts against the reserve. */
	private long inReserve;

	private long totalShare = 1;

	/** The shares of the parties that run. */
	private long runningShare;

	private long sharedNanos;

	private long measuredNanos;

	/** A number that grows with each settled record. */
	private long noted;

	private boolean isClosed;

	private boolean hasRefused;

	DeferredParties(BacklogTable table, List<String> headers) {
		this.table = table;
		this.range = table.range;
		this.inLedger = new PartiesInLedger(table.range);
		this.rule = this.rules.computeIfAbsent(headers, PartyRule::new);
	}

	/** Continues the backlog of a former owner. */
	PartyBacklog restore(DeferredKey key) {
		DeferredKey.Party party = Objects.requireNonNull(key.party());
		PartyRule own = this.rules.computeIfAbsent(party.headers(), PartyRule::new);
		long end = (own == this.rule) ? party.end() : Math.min(party.end(), this.range.ledger().knownEnd());
		this.ruleFrom = (end != Long.MAX_VALUE) ? Math.max(this.ruleFrom, end) : this.ruleFrom;
		return add(new PartyBacklog(this.table, own, key, party.finished(), end));
	}

	private PartyBacklog add(PartyBacklog backlog) {
		this.all = Stream.concat(this.all.stream(), Stream.of(backlog)).toList();
		if (backlog.isOpenEnded()) {
			this.deferred.put(backlog.digest(), backlog);
		}
		return backlog;
	}

	void remove(PartyBacklog backlog) {
		this.all = this.all.stream().filter((other) -> other != backlog).toList();
		this.deferred.remove(backlog.digest(), backlog);
		countReserve();
	}

	/** Thread-safe. */
	public List<PartyBacklog> all() {
		return this.all;
	}

	/** Thread-safe. */
	public boolean isEmpty() {
		return this.all.isEmpty();
	}

	/** The digest of a record's party by today's headers, or 0 if there are none. */
	long digestOf(ConsumerRecord<byte[], byte[]> record) {
		return this.rule.headers().isEmpty() ? 0 : this.rule.digestOf(record);
	}

	/** Takes a record of a backlog from the partition's reader. */
	void pass(PartyBacklog backlog, ConsumerRecord<byte[], byte[]> record) {
		this.table.noteKey(backlog, record);
		if (backlog.pass(record.offset()) && hasRoom(backlog)) {
			backlog.keep(record);
		}
	}

	/** Notes a record that has entered the ledger, and could be deferred. */
	void follow(Delivery delivery, long digest) {
		if (delivery.offset() >= this.ruleFrom && areFollowed() && !this.deferred.containsKey(digest)) {
			this.inLedger.add(delivery, digest);
		}
	}

	/** Notes a record that the ledger has settled without running it. */
	void finishedInLedger(long digest, long offset) {
		this.inLedger.addFinished(digest, offset);
	}

	/** Calls a record in memory finished, because its key has been deferred. */
	void leaveToKey(Delivery delivery) {
		this.all.forEach((backlog) -> backlog.leaveToKey(delivery));
	}

	/** Whether a deferred party lists its record at an offset as finished. */
	boolean hasFinished(long digest, long offset) {
		PartyBacklog backlog = this.deferred.get(digest);
		return backlog != null && backlog.open().isFinished(offset);
	}

	/** The backlog that must still get this record, or null. */
	@Nullable PartyBacklog covering(ConsumerRecord<byte[], byte[]> record) {
		return isEmpty() ? null : covering(record, digestOf(record));
	}

	@Nullable PartyBacklog covering(ConsumerRecord<byte[], byte[]> record, long digest) {
		if (isEmpty() || (this.table.isOrdered && !DeferredKeys.isDeferrable(record))) {
			return null;
		}
		PartyBacklog current = this.deferred.get(digest);
		if (current != null && current.lacks(record.offset())) {
			return current;
		}
		if (record.offset() < this.ruleFrom) {
			for (PartyRule former : this.rules.values()) {
				long own = former.digestOf(record);
				for (PartyBacklog backlog : this.all) {
					if (backlog.digest() == own && backlog.lacks(record.offset())) {
						return backlog;
					}
				}
			}
		}
		return null;
	}

	/**
	 * Defers the parties with the most waiting records, as long as a condition holds and
	 * the commit has space.
	 * @param isEligible is asked with the last record of a party
	 * @return whether it has deferred any
	 */
	public boolean deferWhile(BooleanSupplier needsRoom, Predicate<Delivery> isEligible) {
		this.hasRefused = false;
		if (!areFollowed() || !this.table.mayDefer() || !needsRoom.getAsBoolean()) {
			return false;
		}
		this.table.advance();
		int before = this.all.size();
		this.hasRefused = new PartyChooser(this.table, isEligible).deferWhile(needsRoom);
		return this.all.size() > before;
	}

	/** Whether any party can be deferred. */
	boolean areFollowed() {
		return !this.rule.headers().isEmpty();
	}

	/** Whether a slow or stalled party stayed in the window when room was last needed. */
	boolean hasRefused() {
		return this.hasRefused;
	}

	/** The number of backlogs up to which a party is deferred. */
	int capacity() {
		return (this.range.window().maxKeys() - entriesOfRules()) * 3 / 4;
	}

	/** Whether a record waits for its tenant, which may take hours. */
	static boolean isStalled(Delivery delivery) {
		return delivery.waits().isParkedFor(WaitReason.OUTAGE) || delivery.waits().isHeld();
	}

	/** The unfinished records that each party has in the ledger, by digest. */
	public Map<Long, List<Delivery>> inLedger() {
		return this.inLedger.unfinished();
	}

	/**
	 * Defers one of them, unless its finished ranges need too much space. The table must
	 * {@linkplain BacklogTable#mayDefer() allow} it.
	 */
	public boolean defer(long digest, List<Delivery> unfinished) {
		OffsetRanges finished = this.inLedger.finished(digest, unfinished);
		OpenOffsets open = new OpenOffsets(finished);
		long first = unfinished.getFirst().offset();
		if (open.units(0, first) > unitsOfDispatched()) {
			return false;
		}
		unfinished.forEach(open::add);
		PartyBacklog backlog = add(new PartyBacklog(this.table, this.rule, digest, open));
		this.table.add(backlog);
		unfinished.forEach(this.range::removeFromLedger);
		backlog.returnUntried(Math.min(backlog.measure(1), unitsOfDispatched()) / 2 + 1);
		open.records().values().forEach((delivery) -> this.fromLedger.add(new Ended(delivery, backlog)));
		this.range.ledger().advance();
		return true;
	}

	/**
	 * Applies the ends of records.
	 * @param looksAtAll whether to include those that their workers have yet to report
	 * @return whether any has ended since the last call
	 */
	boolean noteEnded(boolean looksAtAll) {
		long before = this.noted;
		for (Ended next = this.ended.poll(); next != null; next = this.ended.poll()) {
			noteIfSettled(next);
		}
		this.fromLedger.removeIf(this::noteIfSettled);
		if (looksAtAll) {
			this.all.forEach(
					(backlog) -> backlog.inMemory().forEach((delivery) -> noteIfSettled(new Ended(delivery, backlog))));
		}
		return this.noted > before;
	}

	/** Returns whether the record has ended. */
	private boolean noteIfSettled(Ended record) {
		Delivery delivery = record.delivery();
		boolean isEnded = delivery.isEnded();
		if (isEnded && delivery.state() != DeliveryState.RELEASED) {
			record.backlog().settled(delivery);
			this.noted++;
		}
		return isEnded;
	}

	/**
	 * Dispatches the records that were read ahead, as far as each party may soon run
	 * them.
	 * @param mayDispatch is asked before each record
	 */
	public void dispatch(BooleanSupplier mayDispatch, BacklogTable.Dispatch dispatch, long nowNanos) {
		share(nowNanos);
		for (PartyBacklog backlog : this.all) {

			backlog.passOnTo(this.table.keys());
			while (backlog.nextToDispatch() instanceof ConsumerRecord<byte[], byte[]> record
					&& mayDispatch.getAsBoolean()) {
				dispatch.admit(record, (context) -> take(backlog, record, context, nowNanos));
				backlog.passOnTo(this.table.keys());
			}
		}
	}

	private Delivery take(PartyBacklog backlog, ConsumerRecord<byte[], byte[]> record, RecordContext context,
			long nowNanos) {
		Delivery delivery = this.table.deliveryOf(record, context, nowNanos);
		delivery.onEnd(() -> this.ended.add(new Ended(delivery, backlog)));
		backlog.dispatched(delivery);
		if (this.range.queues().own().getFirst().supersedes() && backlog.isOpenEnded() && PartyRule.isOriginal(record)
				&& this.table.awaited.hasLater(backlog, delivery)) {
			delivery.order().markOutdated();
		}
		return delivery;
	}

	/**
	 * Divides the space in the commit equally. What a party does not need goes to the
	 * others. The few records of a party that is held hardly finish out of order, so they
	 * take none. The parties that run keep a quarter, however many others wait for
	 * retries.
	 */
	private void share(long nowNanos) {
		double decay = Math.exp(-Math.max(0, nowNanos - this.sharedNanos) / NANOS_PER_SECOND);
		this.sharedNanos = nowNanos;
		List<PartyBacklog> modestFirst = new ArrayList<>(this.all);
		boolean isDue = nowNanos - this.measuredNanos >= MEASURE_NANOS || nowNanos - this.measuredNanos <= 0;
		this.measuredNanos = isDue ? nowNanos : this.measuredNanos;
		modestFirst.forEach((backlog) -> backlog.measureIf(isDue, decay));
		countReserve();
		if (this.range.suspects().exist()) {
			modestFirst.forEach(PartyBacklog::wantAll);
		}
		modestFirst.sort(Comparator.comparingInt(PartyBacklog::wantedShare));
		Map<Boolean, List<PartyBacklog>> byRunning = modestFirst.stream()
			.collect(Collectors.partitioningBy(PartyBacklog::isRunning));
		List<PartyBacklog> running = Objects.requireNonNull(byRunning.get(true));
		int units = unitsOfDispatched();
		int forOthers = units - Math.min(units / 4, running.stream().mapToInt(PartyBacklog::wantedShare).sum());
		divide(running, units - Math.min(forOthers, divide(Objects.requireNonNull(byRunning.get(false)), forOthers)));
		this.totalShare = modestFirst.stream().mapToLong(PartyBacklog::share).sum();
		this.runningShare = running.stream().mapToLong(PartyBacklog::share).sum();
	}

	/** Returns the units that these parties take. */
	private static int divide(List<PartyBacklog> modestFirst, int units) {
		int left = units;
		int parties = modestFirst.size();
		for (PartyBacklog backlog : modestFirst) {
			backlog
				.setShare(backlog.isHeld() ? backlog.wantedShare() : Math.min(left / parties, backlog.wantedShare()));
			left -= backlog.isHeld() ? 2 * backlog.open().ranges() : backlog.share();
			parties--;
		}
		return units - left;
	}

	/**
	 * Each party keeps a few records dispatched, even if it is held for days. Those of
	 * many parties would spend the memory, and stop all others of the partition.
	 */
	private void countReserve() {
		// Backlogs still end while a closed partition waits for its running calls.
		long waitingBytes = this.isClosed ? 0 : this.all.stream().mapToLong(PartyBacklog::waitingBytes).sum();
		this.range.memory().moveToReserve(waitingBytes - this.inReserve);
		this.inReserve = waitingBytes;
	}

	/** The dispatched records whose content is not needed soon. */
	public List<Delivery> stalled() {
		return this.all.stream()
			.flatMap((backlog) -> backlog.open().records().values().stream())
			.filter((delivery) -> !delivery.polled().isDropped()
					&& (isStalled(delivery) || delivery.waits().isParkedFor(WaitReason.RETRY)))
			.toList();
	}

	/** The units that the commit has for the dispatched records of all parties. */
	private int unitsOfDispatched() {
		int free = this.range.window().maxKeys() - entriesOfRules() - this.table.size();
		return Math.max(0, (int) (free * SHARE_OF_DISPATCHED)) * UNITS_PER_ENTRY;
	}

	/** The names of the headers take space in the commit, too. */
	private int entriesOfRules() {
		int length = 0;
		for (List<String> headers : this.rules.keySet()) {
			for (String header : headers) {
				length += header.length() + 1;
			}
		}
		return Math.ceilDiv(length, 2 * UNITS_PER_ENTRY);
	}

	/** The space that the commit needs for parties besides their entries. */
	int furtherEntries() {
		return isEmpty() ? 0 : entriesOfRules() + unitsOfDispatched() / UNITS_PER_ENTRY;
	}

	/** Whether records run, and further ones can follow as soon as they have ended. */
	public boolean isBusy() {
		return this.all.stream().anyMatch(PartyBacklog::isBusy);
	}

	/**
	 * The waiting records that keep further ones of their party from being dispatched.
	 */
	public List<Delivery> blocking(long nowNanos) {
		return this.all.stream()
			.flatMap((backlog) -> backlog.blocking(isOutOfMemory(backlog), nowNanos).stream())
			.toList();
	}

	/** The dispatched records of each party in which they keep further ones out. */
	List<Collection<Delivery>> crowds() {
		return this.all.stream()
			.filter((backlog) -> backlog.isCrowded(isOutOfMemory(backlog)))
			.map((backlog) -> backlog.open().records().values())
			.toList();
	}

	private boolean isOutOfMemory(PartyBacklog backlog) {
		return backlog.readAheadBytes() == 0 && !hasRoom(backlog);
	}

	void setBytes(long total) {
		this.bytes = total;
		// Shares change with the load, so each party may keep more while the sum fits.
		if (this.all.stream().mapToLong(PartyBacklog::bytes).sum() > total + total / 2) {
			this.all.forEach((backlog) -> backlog.limitReadAhead(bytesOf(backlog)));
		}
	}

	/**
	 * Each party has the memory in the proportion of its space in the commit. Those that
	 * run lose none to the others, which hardly use it.
	 */
	private long bytesOf(PartyBacklog backlog) {
		return this.bytes * backlog.share()
				/ Math.max(backlog.isRunning() ? this.runningShare : this.totalShare, backlog.share());
	}

	/** Two records always fit, so that an outage pause has one that it has not tried. */
	boolean hasRoom(PartyBacklog backlog) {
		boolean hasFew = backlog.readAheadBytes() == 0 && backlog.open().records().size() < PartyBacklog.MIN_DISPATCHED;
		return (hasFew || (backlog.bytes() < bytesOf(backlog) && !this.range.memory().isOverBytes()))
				&& !this.range.memory().queueBytes().isReserveSpent();
	}

	boolean isRunningOut(PartyBacklog backlog) {
		return hasRoom(backlog) && backlog.readAheadBytes() <= Math.max(0, bytesOf(backlog) - backlog.bytes()) / 2;
	}

	void close() {
		this.all.forEach((backlog) -> backlog.limitReadAhead(0));
		this.isClosed = true;
		countReserve();
	}

	/**
	 * The backlog in which a record that was read may be unfinished, or null.
	 * Thread-safe.
	 */
	@Nullable PartyBacklog of(ConsumerRecord<byte[], byte[]> record) {
		// A rule is not thread-safe, so this one is new.
		Map<List<String>, Long> digests = new HashMap<>();
		return this.all.stream()
			.filter((backlog) -> backlog.from() <= record.offset() && backlog.digest() == digests
				.computeIfAbsent(backlog.rule().headers(), (headers) -> new PartyRule(headers).digestOf(record)))
			.findAny()
			.orElse(null);
	}

	/** The backlog that has yet to dispatch a record, or null. */
	@Nullable PartyBacklog holding(ConsumerRecord<byte[], byte[]> record) {
		return this.all.stream()
			.filter((backlog) -> backlog.mayHold(record.offset())
					&& backlog.digest() == backlog.rule().digestOf(record))
			.findAny()
			.orElse(null);
	}

	/** The backlog that has a record in memory, or null. Thread-safe. */
	@Nullable PartyBacklog of(Delivery delivery) {
		return this.all.stream()
			.filter((backlog) -> backlog.open().records().get(delivery.offset()) == delivery)
			.findAny()
			.orElse(null);
	}

	/** See {@link BacklogTable#actOutOfTurn}. */
	CompletableFuture<Boolean> actOutOfTurn(long offset, Consumer<Delivery> action) {
		Request request = new Request(offset, action, new CompletableFuture<>());
		this.requests.add(request);
		return request.result();
	}

	/**
	 * The oldest open request for a record that the partition's reader has passed, or
	 * null.
	 */
	public @Nullable Request nextRequest() {
		this.requests.removeIf((request) -> request.result().isDone());
		return this.requests.stream()
			.filter((request) -> request.offset() < this.range.ledger().next())
			.findFirst()
			.orElse(null);
	}

	/**
	 * Carries out a request. A backlog can have single records beyond its cursor in
	 * memory, and lists them one by one when they have finished.
	 * @param record the record at its offset, or {@code null} if the log has none
	 */
	public void answer(Request request, @Nullable ConsumerRecord<byte[], byte[]> record, BacklogTable.Dispatch dispatch,
			long nowNanos) {
		this.all.forEach((backlog) -> backlog.returnIfReadAhead(request.offset()));
		PartyBacklog backlog = (record != null) ? covering(record) : null;
		if (record != null && backlog != null) {
			dispatch.admit(record, (context) -> {
				Delivery delivery = this.table.deliveryOf(record, context, nowNanos);
				delivery.onEnd(() -> this.ended.add(new Ended(delivery, backlog)));
				backlog.open().add(delivery);
				backlog.takenOutOfTurn();
				request.action().accept(delivery);
				return delivery;
			});
		}
		request.result().complete(backlog != null);
	}

	/** The arguments and the result of {@link #actOutOfTurn}. */
	public record Request(long offset, Consumer<Delivery> action, CompletableFuture<Boolean> result) {
	}

	/** A record that may be settled or released, and its backlog. */
	private record Ended(Delivery delivery, PartyBacklog backlog) {
	}

}
