package io.queuestarter.internal.engine.deferred;

import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.range.BacklogStrategy;
import io.queuestarter.internal.engine.delivery.range.DeferralObstacle;
import io.queuestarter.internal.engine.delivery.range.LostRecords;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.ledger.DeferredKey;
import io.queuestarter.internal.engine.ledger.Digests;

/**
 * The backlogs of one partition that wait in its log: those of {@linkplain DeferredKeys
 * keys} in an ordered source, and those of {@linkplain DeferredParties tenants and lanes}
 * there or in a side partition. The ledger settles their records as if they had run. So a
 * record is finished if the ledger has settled it, and no backlog covers it. <em>Consumer
 * thread only</em>, except where a method says otherwise.
 */
/*
 * A key and a party may cover the same record. The party then passes it on as the ledger
 * does: it calls the record finished without running it. The key takes it only
 * afterwards, or the party could run it again.
 */
public final class BacklogTable implements BacklogStrategy {

	final PartitionRange range;

	/** Whether the records of a key must run in order. */
	final boolean isOrdered;

	/** Is empty unless they must. */
	final AwaitedBacklogs awaited;

	/** Makes room among the records that stay in the ledger. */
	private final BacklogStrategy ofOthers;

	private final DeferredKeys keys;

	private final DeferredParties parties;

	private final InheritedKeys inherited;

	/** Volatile; in the order in which they were deferred. */
	private volatile List<BacklogInLog> all = List.of();

	private long recordsTaken;

	private long turns;

	/**
	 * Creates the table of a partition that has just been assigned.
	 * @param stored the backlogs that a former owner has deferred
	 * @param deferring {@link Deferring#UNSUPPORTED} for a side partition
	 * @param partyHeaders the headers that tell parties apart; without one, none is
	 * deferred
	 */
	public BacklogTable(PartitionRange range, List<DeferredKey> stored, Deferring deferring, List<String> partyHeaders,
			KeyBudget budget, BacklogStrategy ofOthers) {
		this.range = range;
		this.isOrdered = deferring != Deferring.UNSUPPORTED;
		this.awaited = new AwaitedBacklogs(budget);
		this.ofOthers = ofOthers;
		this.keys = new DeferredKeys(this, deferring);
		this.parties = new DeferredParties(this, partyHeaders);
		stored
			.forEach((entry) -> add((entry.party() != null) ? this.parties.restore(entry) : this.keys.restore(entry)));
		this.inherited = new InheritedKeys(this);
	}

	public boolean isOrdered() {
		return this.isOrdered;
	}

	public DeferredKeys keys() {
		return this.keys;
	}

	public DeferredParties parties() {
		return this.parties;
	}

	public InheritedKeys inherited() {
		return this.inherited;
	}

	void add(BacklogInLog backlog) {
		this.all = Stream.concat(this.all.stream(), Stream.of(backlog)).toList();
		backlog.show();
	}

	/** Whether it is known which records a former owner has left unfinished. */
	public boolean mayDefer() {
		return this.range.ledger().restoredRangesAhead() == 0 && this.inherited.areKnown();
	}

	@Override
	public boolean admitsRecords() {
		return this.inherited.areKnown() && !this.awaited.isFull();
	}

	@Override
	public @Nullable Delivery admit(PartitionRange range, ConsumerRecord<byte[], byte[]> record,
			Function<ConsumerRecord<byte[], byte[]>, RecordContext> contexts, long nowNanos) {
		boolean isRestored = range.isSettledBefore(record);
		long party = this.parties.digestOf(record);
		PartyBacklog ofParty = this.parties.covering(record, party);
		DeferredBacklog ofKey = this.keys.covering(record);
		// A former owner lists the records of a backlog as settled, so those are asked
		// first.
		if (ofParty != null) {
			this.parties.pass(ofParty, record);
			if (ofKey != null) {
				ofKey.expect(record.offset(), record.offset());
			}
			return null;
		}
		if (ofKey != null || isRestored) {
			this.parties.finishedInLedger(party, record.offset());
			return (ofKey != null) ? this.keys.pass(ofKey, record, contexts, nowNanos) : passRestored(record);
		}
		Delivery delivery = range.admit(record, contexts.apply(record), nowNanos);
		if (!this.isOrdered || this.keys.follow(delivery, record)) {
			this.parties.follow(delivery, party);
		}
		return delivery;
	}

	private @Nullable Delivery passRestored(ConsumerRecord<byte[], byte[]> record) {
		this.range.ledger().appendSettled(record.offset());
		this.keys.obstacles().noteRestored(record);
		return null;
	}

	/** The backlogs that must still get this record. */
	public List<BacklogInLog> covering(ConsumerRecord<byte[], byte[]> record) {
		BacklogInLog party = this.parties.covering(record);
		BacklogInLog key = this.keys.covering(record);
		if (party == null) {
			return (key != null) ? List.of(key) : List.of();
		}
		return (key != null) ? List.of(party, key) : List.of(party);
	}

	/** Whether a backlog may take a further record into memory. */
	public boolean hasRoom(BacklogInLog backlog) {
		return switch (backlog) {
			case DeferredBacklog key -> this.keys.hasRoom(key);
			case PartyBacklog party -> this.parties.hasRoom(party);
		};
	}

	/** Whether a backlog has used so many of its records that a sweep is worth it. */
	private boolean isRunningOut(BacklogInLog backlog) {
		return switch (backlog) {
			case DeferredBacklog key -> this.keys.isRunningOut(key);
			case PartyBacklog party -> this.parties.isRunningOut(party);
		};
	}

	/** Sets the memory for all backlogs together. */
	public void setBytes(long total) {
		long ofKeys = total * this.keys.size() / Math.max(1, size());
		this.keys.setBytes(this.parties.isEmpty() ? total : ofKeys);
		this.parties.setBytes(total - ofKeys);
	}

	/**
	 * Offers a backlog its next record, which was read again.
	 * @param dispatch admits a record, by a function that takes it into its backlog
	 * @return whether the backlog has taken it
	 */
	public boolean offer(BacklogInLog backlog, ConsumerRecord<byte[], byte[]> record, Dispatch dispatch,
			long nowNanos) {
		backlog.skipTo(record.offset());
		if (backlog instanceof DeferredBacklog key) {
			this.keys.awaitParty(key, record);
		}
		if (!hasRoom(backlog)) {
			return false;
		}
		switch (backlog) {
			case DeferredBacklog key ->
				dispatch.admit(record, (context) -> this.keys.take(key, record, context, nowNanos));
			case PartyBacklog party -> {
				if (record.offset() >= this.awaited.unknownFrom()) {
					noteKey(party, record);
				}
				party.keep(record);
			}
		}
		return true;
	}

	/** Remembers the key of a record that a party has in the log. */
	void noteKey(PartyBacklog party, ConsumerRecord<byte[], byte[]> record) {
		if (this.isOrdered) {
			this.awaited.add(Digests.ofKey(record.key()), party, record.offset());
		}
	}

	/**
	 * The backlog whose turn it is to be read, or null. Those that run get at least every
	 * second turn, however many others wait.
	 */
	public @Nullable BacklogInLog nextToRead() {
		boolean prefersRunning = this.turns % 2 == 0;
		BacklogInLog next = this.all.stream()
			.filter((backlog) -> backlog.hasRecordsInLog() && isRunningOut(backlog))
			.min(Comparator.comparing((BacklogInLog backlog) -> prefersRunning && !backlog.isRunning())
				.thenComparingLong((backlog) -> backlog.turn))
			.orElse(null);
		if (next != null) {
			next.turn = ++this.turns;
		}
		return next;
	}

	/** Creates the state of a record that a backlog tracks. */
	Delivery deliveryOf(ConsumerRecord<byte[], byte[]> record, RecordContext context, long nowNanos) {
		this.recordsTaken++;
		Delivery delivery = this.range.admitOutsideLedger(record, context, nowNanos);
		if (this.isOrdered) {
			// The key is cached while the content is there.
			delivery.polled().orderKey();
			delivery.order().setDeferrable(true);
		}
		return delivery;
	}

	/**
	 * No backlog is released while restored offsets lie ahead, because a former owner may
	 * have passed its records there.
	 */
	@Override
	public void advance() {
		this.keys.obstacles().advance();
		// The last commit must not miss a record whose worker has yet to report its end.
		this.parties.noteEnded(this.range.ranges().isRevoked());
		boolean hadBacklogs = !isEmpty();
		for (BacklogInLog backlog : this.all) {
			backlog.advance();
			if (backlog.isEmpty() && backlog.isReadToEnd()) {
				remove(backlog);
			}
		}
		if (this.isOrdered && (hadBacklogs || this.awaited.waiting() > 0)) {
			this.awaited.advance(this.recordsTaken, !isEmpty());
		}
	}

	private void remove(BacklogInLog backlog) {
		// Other threads skip their checks once the table is empty.
		if (size() == 1) {
			this.awaited.advance(this.recordsTaken, false);
		}
		this.all = this.all.stream().filter((other) -> other != backlog).toList();
		switch (backlog) {
			case DeferredBacklog key -> this.keys.remove(key);
			case PartyBacklog party -> this.parties.remove(party);
		}
	}

	@Override
	public boolean holdOr(Delivery delivery, Runnable enter) {
		if (!this.isOrdered) {
			return this.ofOthers.holdOr(delivery, enter);
		}
		// A record whose letter is being written can outlast the last backlog.
		if ((!isEmpty() || this.awaited.waiting() > 0) && delivery.polled().orderKey() != null) {
			return this.awaited.holdOr(delivery, enter);
		}
		enter.run();
		return false;
	}

	/** Only a settled record itself tells which party has finished it. */
	@Override
	public boolean needsLog() {
		return !isEmpty() || this.parties.areFollowed();
	}

	@Override
	public void close() {
		this.parties.close();
		this.awaited.close();
	}

	@Override
	public boolean makeRoom(PartitionRange range, long nowNanos) {
		return this.ofOthers.makeRoom(range, nowNanos);
	}

	@Override
	public void dropIfBehindDropped(Delivery delivery) {
		// A backlog limits its own memory.
		if (!delivery.isInBacklog()) {
			this.ofOthers.dropIfBehindDropped(delivery);
		}
	}

	@Override
	public void lowerTo(long offset) {
		this.all.forEach((backlog) -> backlog.lowerTo(offset));
	}

	@Override
	public void lose(long from, long logStart, LostRecords lost) {
		LostRecords.Count count = LostRecords.Count.NONE;
		for (BacklogInLog backlog : this.all) {
			count = count.plus(backlog.lose(from, logStart, lost));
		}
		lost.inBacklogs(this.range.partition(), count, logStart);
	}

	/**
	 * A key may have records in the ledger and in a party. Both are read until they
	 * agree, or a later one could seem finished before an earlier one. That ends soon,
	 * because no record starts meanwhile.
	 */
	@Override
	public Progress addTo(Supplier<Progress> ofLedger) {
		if (!this.isOrdered || this.parties.isEmpty()) {
			return withBacklogs(ofLedger.get());
		}
		return this.range.queues().own().getFirst().whileNoneStarts(() -> {
			Progress progress = ofLedger.get();
			while (this.parties.noteEnded(true)) {
				progress = ofLedger.get();
			}
			return withBacklogs(progress);
		});
	}

	private Progress withBacklogs(Progress ofLedger) {
		return isEmpty() ? ofLedger : ofLedger.withDeferred(this.all.stream().map(BacklogInLog::stored).toList());
	}

	@Override
	public int entries() {
		return size() + this.parties.furtherEntries();
	}

	@Override
	public int deferredKeys() {
		return this.keys.size();
	}

	@Override
	public @Nullable DeferralObstacle refusal() {
		if (this.awaited.isFull()) {
			return DeferralObstacle.TOO_MANY_HELD_KEYS;
		}
		if (!this.parties.isEmpty() && this.awaited.waiting() > this.range.outstandingInLedger() / 2
				&& (this.range.window().isFull() || this.range.memory().isNearlySpent())) {
			return DeferralObstacle.SHARED_KEYS;
		}
		return this.parties.hasRefused() ? DeferralObstacle.TOO_MANY_PARTIES : this.keys.obstacles().current();
	}

	@Override
	public void forEachOutstanding(Consumer<? super Delivery> visitor) {
		for (BacklogInLog backlog : this.all) {
			for (Delivery delivery : backlog.inMemory()) {
				if (!delivery.isEnded() || delivery.state() == DeliveryState.RELEASED) {
					visitor.accept(delivery);
				}
			}
		}
	}

	@Override
	public boolean hasTurn(long offset) {
		return this.all.stream().anyMatch((backlog) -> backlog.hasTurn(offset));
	}

	@Override
	public boolean mayHold(long offset) {
		return this.all.stream().anyMatch((backlog) -> backlog.mayHold(offset));
	}

	@Override
	public boolean mayHold(ConsumerRecord<byte[], byte[]> record) {
		Backlog ofKey = (this.isOrdered && from() <= record.offset()) ? find(Digests.ofKey(record.key())) : null;
		return (ofKey != null && ofKey.from() <= record.offset()) || this.parties.of(record) != null;
	}

	@Override
	public boolean mayHoldKey(long digest, long lastOffset) {
		Backlog ofKey = find(digest);
		return (ofKey != null && ofKey.from() <= lastOffset) || this.awaited.mayBeInLog(digest, lastOffset);
	}

	@Override
	public @Nullable Backlog partyOf(Delivery delivery) {
		return this.parties.of(delivery);
	}

	@Override
	public @Nullable Backlog holding(long digest, long lastOffset) {
		return this.awaited.holding(digest, lastOffset);
	}

	@Override
	public @Nullable CompletableFuture<Boolean> actOutOfTurn(long offset, Consumer<Delivery> action) {
		return this.isOrdered ? null : this.parties.actOutOfTurn(offset, action);
	}

	@Override
	public boolean isInherited(long offset) {
		return !isEmpty() && this.all.stream().anyMatch((backlog) -> backlog.isInherited(offset));
	}

	@Override
	public boolean hasUntried() {
		return this.all.stream().anyMatch((backlog) -> backlog.isUntried() && !backlog.isEmpty());
	}

	@Override
	public boolean awaitsRecords() {
		return this.all.stream()
			.anyMatch((backlog) -> backlog.first() == null && !backlog.isEmpty() && !backlog.awaitsParty());
	}

	@Override
	public long recordsTaken() {
		return this.recordsTaken;
	}

	@Override
	public List<BacklogInLog> all() {
		return this.all;
	}

	/** Applies the rules of admission to a record of a backlog, and dispatches it. */
	@FunctionalInterface
	public interface Dispatch {

		/**
		 * Admits a record.
		 * @param take adds it to its backlog
		 */
		void admit(ConsumerRecord<byte[], byte[]> record, Function<RecordContext, Delivery> take);

	}

}
