package io.queuestarter.internal.engine.deferred;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.ledger.DeferredKey;
import io.queuestarter.internal.engine.ledger.Digests;

/**
 * The <em>deferred</em> keys in the {@link BacklogTable} of a source partition with key
 * order: the backlog of a failing or busy key waits in the log instead of the window (ADR
 * 18). <em>Consumer thread only</em>, except where a method says otherwise.
 */
/*
 * A commit lists unfinished records one by one, so the records behind one stuck key would
 * fill it. But the finished records of a key are a prefix, so one offset describes its
 * whole backlog: "from", that of its first unfinished record. A deferred key covers its
 * unscheduled records from there on. The ledger settles them as if they had run. So a
 * record is finished if the ledger has settled it, and no key covers it.
 *
 * For example, key A fails at offset 10, and the ledger's watermark is 500. The commit
 * then has the offset 10, lists 10 to 499 as settled, and names A with "from" 10. A new
 * owner reads on at 500, and reads the log from 10 again only for A.
 *
 * A key goes through four steps, and its DeferredBacklog keeps the positions:
 *
 * 1. defer() moves its unfinished records from the ledger to the backlog.
 *
 * 2. pass() gets each further record of the key: it is settled in the ledger, and stays
 * in the log unless it is next and the key has memory for it.
 *
 * 3. take() gets the passed records when a sweep reads them again.
 *
 * 4. The table releases the key once its backlog is empty.
 *
 * Three invariants prevent a loss or a wrong order:
 *
 * - A commit calls only a prefix of each key's records finished. So each commit names all
 * keys, and its offset is at most from(). And no key is released while restored offsets
 * lie ahead, because a former owner may have passed its records there.
 *
 * - A key's records enter the dispatcher in the order of their offsets. So a backlog
 * takes only its next record, and AwaitedBacklogs keeps other records behind it.
 *
 * - Whatever forgets the settled offsets from X on also lowers each "from" to X, as
 * lowerTo() does. Otherwise the ledger would run a record beside the backlog of its key.
 */
public final class DeferredKeys {

	private final BacklogTable table;

	private final DeferralObstacles obstacles;

	/** Other threads read its size. */
	private final Map<Long, DeferredBacklog> byDigest = new ConcurrentHashMap<>();

	private long bytesPerKey;

	DeferredKeys(BacklogTable table, Deferring deferring) {
		this.table = table;
		this.obstacles = new DeferralObstacles(table.range.ledger(), table.awaited, deferring == Deferring.ON);
	}

	/** Continues the backlog of a former owner. */
	DeferredBacklog restore(DeferredKey stored) {
		DeferredBacklog backlog = new DeferredBacklog(this.table, stored);
		this.byDigest.put(backlog.digest(), backlog);
		return backlog;
	}

	/** Whether a backlog can cover a record. That must depend on the record alone. */
	static boolean isDeferrable(ConsumerRecord<byte[], byte[]> record) {
		return !Schedule.hasHeader(record);
	}

	/**
	 * Notes a record that has entered the ledger, and returns whether it is deferrable.
	 */
	boolean follow(Delivery delivery, ConsumerRecord<byte[], byte[]> record) {
		boolean isDeferrable = this.obstacles.isEnabled() && isDeferrable(record);
		if (isDeferrable) {
			delivery.order().setDeferrable(true);
			this.obstacles.noteUnfinished(record);
		}
		return isDeferrable;
	}

	/**
	 * Defers keys, if the table {@linkplain BacklogTable#mayDefer() may}. Each keeps the
	 * records in memory that have had their turn.
	 */
	public void defer(Collection<Long> digests) {
		// Keys with the same digest must be deferred together.
		Map<Object, Long> known = new HashMap<>();
		Map<Long, List<Delivery>> records = new LinkedHashMap<>();
		this.table.range.ranges().forEachOutstanding((delivery) -> {
			Object key = delivery.order().isDeferrable() ? delivery.polled().orderKey() : null;
			Long digest = (key != null) ? known.computeIfAbsent(key, (same) -> DeliveryOrder.digestOf(delivery)) : null;
			if (digest != null && digests.contains(digest) && !has(digest)) {
				records.computeIfAbsent(digest, (same) -> new ArrayList<>()).add(delivery);
			}
		});
		records.forEach(this::defer);
		this.table.range.ledger().advance();
	}

	private void defer(long digest, List<Delivery> unfinished) {
		unfinished.sort(Comparator.comparingLong(Delivery::offset));
		long lastOfParties = this.table.awaited.lastOf(digest);
		DeferredBacklog backlog = new DeferredBacklog(this.table, digest, unfinished);
		this.byDigest.put(digest, backlog);
		this.table.add(backlog);
		unfinished.forEach(this.table.range::removeFromLedger);
		unfinished.forEach(this.table.parties()::leaveToKey);
		backlog.returnFollowersToLog();
		backlog.expectUpTo(lastOfParties);
	}

	void remove(DeferredBacklog backlog) {
		this.byDigest.remove(backlog.digest());
	}

	boolean has(long digest) {
		return this.byDigest.containsKey(digest);
	}

	/** Thread-safe. */
	public int size() {
		return this.byDigest.size();
	}

	/**
	 * The backlog to which a record belongs, even if that has taken it already; or null.
	 */
	@Nullable DeferredBacklog of(ConsumerRecord<byte[], byte[]> record) {
		DeferredBacklog backlog = (!this.byDigest.isEmpty() && isDeferrable(record))
				? this.byDigest.get(Digests.ofKey(record.key())) : null;
		return (backlog != null && record.offset() >= backlog.start()) ? backlog : null;
	}

	/** The backlog that must still get this record, or null. */
	@Nullable DeferredBacklog covering(ConsumerRecord<byte[], byte[]> record) {
		DeferredBacklog backlog = of(record);
		return (backlog != null && record.offset() >= backlog.cursor()) ? backlog : null;
	}

	/**
	 * Takes a record from the partition's reader, and returns null if it stays in the
	 * log.
	 */
	@Nullable Delivery pass(DeferredBacklog backlog, ConsumerRecord<byte[], byte[]> record,
			Function<ConsumerRecord<byte[], byte[]>, RecordContext> contexts, long nowNanos) {
		return (backlog.pass(record.offset()) && hasRoom(backlog))
				? take(backlog, record, contexts.apply(record), nowNanos) : null;
	}

	/** Takes the next record of a backlog into memory. */
	Delivery take(DeferredBacklog backlog, ConsumerRecord<byte[], byte[]> record, RecordContext context,
			long nowNanos) {
		Delivery delivery = this.table.deliveryOf(record, context, nowNanos);
		backlog.addNext(delivery);
		return delivery;
	}

	/**
	 * All keys get an equal share. A key that has far more returns its followers to the
	 * log.
	 */
	void setBytes(long total) {
		long bytes = total / Math.max(1, size());
		if (bytes < this.bytesPerKey) {
			for (BacklogInLog backlog : this.table.all()) {
				if (backlog instanceof DeferredBacklog key && !key.isBelow(2 * bytes)) {
					key.returnFollowersToLog();
				}
			}
		}
		this.bytesPerKey = bytes;
	}

	/** Lets a key wait if a party has yet to pass on its next record. */
	void awaitParty(DeferredBacklog backlog, ConsumerRecord<byte[], byte[]> next) {
		PartyBacklog party = this.table.parties().isEmpty() ? null : this.table.parties().holding(next);
		if (party != null) {
			backlog.await(new KeysInLog.Hit(party, next.offset()));
		}
	}

	boolean hasRoom(DeferredBacklog backlog) {
		return !backlog.awaitsParty() && backlog.isBelow(this.bytesPerKey);
	}

	boolean isRunningOut(DeferredBacklog backlog) {
		return !backlog.awaitsParty() && backlog.isBelow(this.bytesPerKey / 2);
	}

	/** What keeps further keys from being deferred. */
	public DeferralObstacles obstacles() {
		return this.obstacles;
	}

}
