package io.queuestarter.internal.engine.deferred;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.range.BacklogStrategy;
import io.queuestarter.internal.engine.delivery.range.DeferralObstacle;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.ledger.DeferredKey;
import io.queuestarter.internal.engine.ledger.OffsetRanges;

/**
 * The strategy of an unordered side partition with tenants or lanes: the backlog of a
 * {@linkplain PartyRule party} that is slow or held waits in the log instead of the
 * window (ADR 21). This is the table of such <em>deferred</em> parties. <em>Consumer
 * thread only</em>, except where a method says otherwise.
 */
/*
 * It works as DeferredKeys does, but a party's records run in parallel, so its finished
 * records are no prefix. Its entry in the commit therefore also lists the ranges above
 * "from" in which it has only finished records. A shorter list causes repeats, never a
 * loss.
 *
 * To know those ranges when a party is deferred, the table follows the records of every
 * party in the ledger.
 *
 * An entry names the headers of its rule. If a deployment has changed them, the entry
 * keeps its rule, but ends at the offsets that the former owner has read. The new rule
 * applies from there on, so no record belongs to two backlogs.
 */
public final class DeferredParties extends BacklogTable<PartyBacklog> {

	/** A backlog with fewer waiting records takes less space in the window. */
	private static final int MIN_RECORDS = 8;

	/** The last quarter of the table is kept for backlogs of this size. */
	private static final int MANY_RECORDS = 256;

	/** One entry of the commit has so many {@linkplain OpenOffsets#units units}. */
	private static final int UNITS_PER_ENTRY = 8;

	/**
	 * The share of the remaining space that dispatched records may take. The window has
	 * the rest.
	 */
	private static final double SHARE_OF_DISPATCHED = 0.6;

	private static final double NANOS_PER_SECOND = TimeUnit.SECONDS.toNanos(1);

	private final PartyRule rule;

	/** That rule, and those of the backlogs of former owners. */
	private final Map<List<String>, PartyRule> rules = new LinkedHashMap<>();

	/** The parties whose records are in the ledger, by digest. */
	private final Map<Long, OpenOffsets> inLedger = new LinkedHashMap<>();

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

	private boolean isClosed;

	private boolean hasRefused;

	/**
	 * Creates the table of a partition that has just been assigned.
	 * @param headers the headers that tell parties apart; without one, none is deferred
	 * @param stored the parties that a former owner has deferred
	 * @param ofOthers defers parties, and makes room among the records in the ledger
	 */
	public DeferredParties(PartitionRange range, List<String> headers, List<DeferredKey> stored,
			BacklogStrategy ofOthers) {
		super(range, ofOthers);
		this.rule = this.rules.computeIfAbsent(headers, PartyRule::new);
		for (DeferredKey key : stored) {
			DeferredKey.Party party = Objects.requireNonNull(key.party());
			PartyRule own = this.rules.computeIfAbsent(party.headers(), PartyRule::new);
			long end = (own == this.rule) ? party.end() : Math.min(party.end(), range.ledger().knownEnd());
			add(new PartyBacklog(range, own, key, party.finished(), end));
			this.ruleFrom = (end != Long.MAX_VALUE) ? Math.max(this.ruleFrom, end) : this.ruleFrom;
		}
	}

	@Override
	void add(PartyBacklog backlog) {
		super.add(backlog);
		if (backlog.isOpenEnded()) {
			this.deferred.put(backlog.digest(), backlog);
		}
	}

	@Override
	void remove(PartyBacklog backlog) {
		super.remove(backlog);
		this.deferred.remove(backlog.digest(), backlog);
		countReserve();
	}

	@Override
	public @Nullable Delivery admit(PartitionRange range, ConsumerRecord<byte[], byte[]> record,
			Function<ConsumerRecord<byte[], byte[]>, RecordContext> contexts, long nowNanos) {
		boolean isRestored = range.isSettledBefore(record);
		long offset = record.offset();
		long digest = this.rule.digestOf(record);
		// A former owner lists the records of a backlog as settled, so that is asked
		// first.
		PartyBacklog backlog = covering(record, digest);
		if (backlog != null) {
			if (backlog.pass(offset) && hasRoom(backlog)) {
				backlog.keep(record);
			}
			return null;
		}
		if (isRestored) {
			range.ledger().appendSettled(offset);
			OpenOffsets party = this.inLedger.get(digest);
			if (party != null) {
				party.finish(offset, Long.MAX_VALUE);
			}
			return null;
		}
		Delivery delivery = range.admit(record, contexts.apply(record), nowNanos);
		if (offset >= this.ruleFrom && !this.rule.headers().isEmpty() && !this.deferred.containsKey(digest)) {
			this.inLedger.computeIfAbsent(digest, (same) -> new OpenOffsets(OffsetRanges.EMPTY)).add(delivery);
			delivery.onEnd(() -> this.ended.add(new Ended(delivery, digest, null)));
		}
		return delivery;
	}

	@Override
	public @Nullable PartyBacklog covering(ConsumerRecord<byte[], byte[]> record) {
		return covering(record, this.rule.digestOf(record));
	}

	private @Nullable PartyBacklog covering(ConsumerRecord<byte[], byte[]> record, long digest) {
		PartyBacklog current = this.deferred.get(digest);
		if (current != null && current.lacks(record.offset())) {
			return current;
		}
		if (record.offset() < this.ruleFrom) {
			for (PartyRule former : this.rules.values()) {
				long own = former.digestOf(record);
				for (PartyBacklog backlog : all()) {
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
	 * @return whether it has deferred any
	 */
	public boolean deferWhile(BooleanSupplier needsRoom) {
		this.hasRefused = false;
		// Which records of a party a former owner has finished there is unknown.
		if (this.range.ledger().restoredRangesAhead() > 0 || !needsRoom.getAsBoolean()) {
			return false;
		}
		advance();
		int before = size();
		Map<Long, Long> waiting = new LinkedHashMap<>();
		boolean lacksMemory = this.range.memory().isNearlySpent();
		this.inLedger.forEach((digest, party) -> {
			if (party.records().size() >= MIN_RECORDS) {
				waiting.put(digest, party.records().values().stream().filter(DeferredParties::waitsForItsTurn).count());
			}
			// The memory can be full before any party has many records in it.
			if (lacksMemory && isStalled(party.records().firstEntry().getValue())) {
				waiting.merge(digest, (long) MIN_RECORDS, Math::max);
			}
		});
		List<Map.Entry<Long, Long>> largestFirst = new ArrayList<>(waiting.entrySet());
		if (areTooMany(waiting.keySet())) {
			largestFirst.removeIf((party) -> !Objects.requireNonNull(this.inLedger.get(party.getKey())).isDense());
		}
		largestFirst.sort(Map.Entry.<Long, Long>comparingByValue().reversed());
		for (Map.Entry<Long, Long> party : largestFirst) {
			if (hasSpaceFor(party.getKey(), party.getValue()) && needsRoom.getAsBoolean()) {
				defer(party.getKey());
			}
		}
		this.hasRefused = waiting.entrySet()
			.stream()
			.filter((party) -> party.getValue() >= MIN_RECORDS)
			.map((party) -> this.inLedger.get(party.getKey()))
			.filter(Objects::nonNull)
			.map((party) -> party.records().lastEntry().getValue())
			.anyMatch((last) -> last.polled().isDropped() || isStalled(last));
		return size() > before;
	}

	/**
	 * A slow or stalled party may have stayed in the window when room was last needed.
	 */
	@Override
	public @Nullable DeferralObstacle refusal() {
		return this.hasRefused ? DeferralObstacle.TOO_MANY_PARTIES : null;
	}

	/**
	 * Whether the table cannot take all of these parties whose first attempts wait. If
	 * their records alternate, deferring some would scatter those of the others. These
	 * could then share no entry of the commit when they are dropped, and the window would
	 * end sooner.
	 */
	private boolean areTooMany(Set<Long> parties) {
		return size() + parties.stream()
			.map((digest) -> Objects.requireNonNull(this.inLedger.get(digest)).records().lastEntry().getValue())
			.filter((last) -> last.polled().history().attempts() == 0)
			.count() > capacity();
	}

	private int capacity() {
		return (this.range.window().maxKeys() - entriesOfRules()) * 3 / 4;
	}

	/** A record that waits for its time is better off in the schedule topic. */
	private static boolean waitsForItsTurn(Delivery delivery) {
		DeliveryState state = delivery.state();
		return state == DeliveryState.QUEUED || (state == DeliveryState.WAITING
				&& delivery.waits().waitsUntil() == Delivery.NOT_KNOWN && !delivery.waits().awaitsResult());
	}

	/** Whether a record waits for its tenant, which may take hours. */
	private static boolean isStalled(Delivery delivery) {
		return delivery.waits().isParkedFor(WaitReason.OUTAGE) || delivery.waits().isHeld();
	}

	private boolean hasSpaceFor(long digest, long waiting) {
		int capacity = capacity();
		OpenOffsets party = Objects.requireNonNull(this.inLedger.get(digest));
		long ofFinished = Math.min(2L * party.ranges(), party.units(0, party.records().firstKey()));
		return size() < capacity && waiting >= ((size() < capacity * 3 / 4) ? MIN_RECORDS : MANY_RECORDS)
				&& ofFinished <= unitsOfDispatched();
	}

	private void defer(long digest) {
		OpenOffsets open = Objects.requireNonNull(this.inLedger.remove(digest));
		PartyBacklog backlog = new PartyBacklog(this.range, this.rule, digest, open);
		add(backlog);
		open.records().values().forEach(this.range::removeFromLedger);
		backlog.returnUntried(Math.min(backlog.measure(1), unitsOfDispatched()) / 2 + 1);
		this.range.ledger().advance();
	}

	@Override
	public void advance() {
		for (Ended next = this.ended.poll(); next != null; next = this.ended.poll()) {
			noteIfSettled(next);
		}
		// The last commit must not miss a record whose worker has yet to report its end.
		if (this.range.ranges().isRevoked()) {
			all().forEach((backlog) -> backlog.inMemory()
				.forEach((delivery) -> noteIfSettled(new Ended(delivery, backlog.digest(), backlog))));
		}
		super.advance();
	}

	private void noteIfSettled(Ended record) {
		Delivery delivery = record.delivery();
		if (!delivery.isEnded() || delivery.state() == DeliveryState.RELEASED) {
			return;
		}
		PartyBacklog backlog = (record.backlog() != null) ? record.backlog() : this.deferred.get(record.digest());
		OpenOffsets party = this.inLedger.get(record.digest());
		if (backlog != null) {
			backlog.settled(delivery);
		}
		else if (party != null && party.remove(delivery)) {
			if (party.records().isEmpty()) {
				this.inLedger.remove(record.digest());
			}
			else {
				party.finish(delivery.offset(), Long.MAX_VALUE);
				party.forgetBefore(party.records().firstKey());
			}
		}
	}

	/**
	 * Dispatches the records that were read ahead, as far as each party may soon run
	 * them.
	 * @param mayDispatch is asked before each record
	 */
	public void dispatch(BooleanSupplier mayDispatch, Dispatch dispatch, long nowNanos) {
		share(nowNanos);
		for (PartyBacklog backlog : all()) {

			ConsumerRecord<byte[], byte[]> next = backlog.nextToDispatch();
			for (; next != null && mayDispatch.getAsBoolean(); next = backlog.nextToDispatch()) {
				ConsumerRecord<byte[], byte[]> record = next;
				dispatch.admit(record, (context) -> {
					Delivery delivery = deliveryOf(record, context, nowNanos);
					delivery.onEnd(() -> this.ended.add(new Ended(delivery, backlog.digest(), backlog)));
					backlog.dispatched(delivery);
					return delivery;
				});
			}

		}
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
		List<PartyBacklog> modestFirst = new ArrayList<>(all());
		modestFirst.forEach((backlog) -> backlog.measure(decay));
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
		long waitingBytes = this.isClosed ? 0 : all().stream().mapToLong(PartyBacklog::waitingBytes).sum();
		this.range.memory().moveToReserve(waitingBytes - this.inReserve);
		this.inReserve = waitingBytes;
	}

	/** The dispatched records whose content is not needed soon. */
	public List<Delivery> stalled() {
		return all().stream()
			.flatMap((backlog) -> backlog.open().records().values().stream())
			.filter((delivery) -> !delivery.polled().isDropped()
					&& (isStalled(delivery) || delivery.waits().isParkedFor(WaitReason.RETRY)))
			.toList();
	}

	/** The units that the commit has for the dispatched records of all parties. */
	private int unitsOfDispatched() {
		int free = this.range.window().maxKeys() - entriesOfRules() - size();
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

	@Override
	public int entries() {
		return isEmpty() ? 0 : size() + entriesOfRules() + unitsOfDispatched() / UNITS_PER_ENTRY;
	}

	/** Whether records run, and further ones can follow as soon as they have ended. */
	public boolean isBusy() {
		return all().stream().anyMatch(PartyBacklog::isBusy);
	}

	/**
	 * The waiting records that keep further ones of their party from being dispatched.
	 */
	public List<Delivery> blocking(long nowNanos) {
		return all().stream()
			.flatMap((backlog) -> backlog.blocking(backlog.readAheadBytes() == 0 && !hasRoom(backlog), nowNanos)
				.stream())
			.toList();
	}

	@Override
	public void setBytes(long total) {
		this.bytes = total;
		// Shares change with the load, so each party may keep more while the sum fits.
		if (all().stream().mapToLong(PartyBacklog::bytes).sum() > total + total / 2) {
			all().forEach((backlog) -> backlog.limitReadAhead(bytesOf(backlog)));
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
	@Override
	public boolean hasRoom(PartyBacklog backlog) {
		boolean hasFew = backlog.readAheadBytes() == 0 && backlog.open().records().size() < PartyBacklog.MIN_DISPATCHED;
		return (hasFew || (backlog.bytes() < bytesOf(backlog) && !this.range.memory().isOverBytes()))
				&& !this.range.memory().queueBytes().isReserveSpent();
	}

	@Override
	boolean isRunningOut(PartyBacklog backlog) {
		return hasRoom(backlog) && backlog.readAheadBytes() <= Math.max(0, bytesOf(backlog) - backlog.bytes()) / 2;
	}

	@Override
	public void readAgain(PartyBacklog backlog, ConsumerRecord<byte[], byte[]> record, Dispatch dispatch,
			long nowNanos) {
		backlog.keep(record);
	}

	@Override
	public void close() {
		all().forEach((backlog) -> backlog.limitReadAhead(0));
		this.isClosed = true;
		countReserve();
	}

	@Override
	public boolean hasTurn(long offset) {
		return all().stream().anyMatch((backlog) -> backlog.open().records().containsKey(offset));
	}

	@Override
	public boolean mayHold(long offset) {
		return all().stream().anyMatch((backlog) -> backlog.mayHold(offset));
	}

	@Override
	public boolean mayHold(ConsumerRecord<byte[], byte[]> record) {
		// A rule is not thread-safe, so this one is new.
		Map<List<String>, Long> digests = new HashMap<>();
		return all().stream()
			.anyMatch((backlog) -> backlog.from() <= record.offset() && backlog.digest() == digests
				.computeIfAbsent(backlog.rule().headers(), (headers) -> new PartyRule(headers).digestOf(record)));
	}

	@Override
	public @Nullable PartyBacklog partyOf(Delivery delivery) {
		return all().stream()
			.filter((backlog) -> backlog.open().records().get(delivery.offset()) == delivery)
			.findAny()
			.orElse(null);
	}

	@Override
	public CompletableFuture<Boolean> actOutOfTurn(long offset, Consumer<Delivery> action) {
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
	public void answer(Request request, @Nullable ConsumerRecord<byte[], byte[]> record, Dispatch dispatch,
			long nowNanos) {
		all().forEach((backlog) -> backlog.returnIfReadAhead(request.offset()));
		PartyBacklog backlog = (record != null) ? covering(record) : null;
		if (record != null && backlog != null) {
			dispatch.admit(record, (context) -> {
				Delivery delivery = deliveryOf(record, context, nowNanos);
				delivery.onEnd(() -> this.ended.add(new Ended(delivery, backlog.digest(), backlog)));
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

	/**
	 * A record that is settled or released.
	 *
	 * @param backlog null if its party was not deferred when it was polled
	 */
	private record Ended(Delivery delivery, long digest, @Nullable PartyBacklog backlog) {
	}

}
