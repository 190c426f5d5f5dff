package io.queuestarter.internal.engine.deferred;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.delivery.range.BacklogStrategy;
import io.queuestarter.internal.engine.delivery.range.DeferralObstacle;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.ledger.DeferredKey;
import io.queuestarter.internal.engine.ledger.Digests;

/**
 * The strategy of a source partition with key order: the backlog of a failing or busy key
 * waits in the log instead of the window (ADR 18). This is the table of such
 * <em>deferred</em> keys. <em>Consumer thread only</em>, except where a method says
 * otherwise.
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
 * 2. admit() passes each further record of the key: it is settled in the ledger, and
 * stays in the log unless it is next and the key has memory for it.
 *
 * 3. take() gets the passed records when a sweep reads them again.
 *
 * 4. advance() releases the key once its backlog is empty.
 *
 * Three invariants prevent a loss or a wrong order:
 *
 * - A commit calls only a prefix of each key's records finished. So each commit names all
 * keys, and its offset is at most from(). And no key is released while restored offsets
 * lie ahead, because a former owner may have passed its records there.
 *
 * - A key's records enter the dispatcher in the order of their offsets. So a backlog
 * takes only its next record, and holdOr() keeps scheduled and merged records behind it.
 *
 * - Whatever forgets the settled offsets from X on also lowers each "from" to X, as
 * lowerTo() does. Otherwise the ledger would run a record beside the backlog of its key.
 */
public final class DeferredKeys extends BacklogTable<DeferredBacklog> {

	private final DeferralObstacles obstacles;

	private final Map<Long, DeferredBacklog> byDigest = new HashMap<>();

	private long bytesPerKey;

	/**
	 * Creates the table of a partition that has just been assigned.
	 * @param stored the keys that a former owner has deferred
	 * @param ofOtherKeys makes room among the records that stay in the ledger
	 */
	public DeferredKeys(PartitionRange range, List<DeferredKey> stored, Deferring deferring,
			BacklogStrategy ofOtherKeys) {
		super(range, ofOtherKeys);
		this.obstacles = new DeferralObstacles(range.ledger(), deferring == Deferring.ON);
		stored.forEach((key) -> add(new DeferredBacklog(range, key)));
	}

	/**
	 * Whether deferring its key covers a record. That must depend on the record alone.
	 */
	static boolean isDeferrable(ConsumerRecord<byte[], byte[]> record) {
		return !Schedule.hasHeader(record);
	}

	/**
	 * Defers keys. Each keeps the records in memory that have had their turn. The ledger
	 * must have passed all restored offsets.
	 */
	public void defer(Collection<Long> digests) {
		// Keys with the same digest must be deferred together.
		Map<Object, Long> known = new HashMap<>();
		Map<Long, List<Delivery>> records = new LinkedHashMap<>();
		this.range.ledger().forEachOutstanding((delivery) -> {
			Object key = delivery.order().isDeferrable() ? delivery.polled().orderKey() : null;
			Long digest = (key != null) ? known.computeIfAbsent(key, (same) -> DeliveryOrder.digestOf(delivery)) : null;
			if (digest != null && digests.contains(digest) && !this.byDigest.containsKey(digest)) {
				records.computeIfAbsent(digest, (same) -> new ArrayList<>()).add(delivery);
			}
		});
		records.forEach((digest, unfinished) -> {
			DeferredBacklog backlog = new DeferredBacklog(this.range, digest, unfinished);
			add(backlog);
			unfinished.forEach(this.range::removeFromLedger);
			backlog.returnFollowersToLog();
		});
		this.range.ledger().advance();
	}

	@Override
	void add(DeferredBacklog backlog) {
		super.add(backlog);
		this.byDigest.put(backlog.digest(), backlog);
	}

	@Override
	void remove(DeferredBacklog backlog) {
		super.remove(backlog);
		this.byDigest.remove(backlog.digest());
	}

	@Override
	public @Nullable Delivery admit(PartitionRange range, ConsumerRecord<byte[], byte[]> record,
			Function<ConsumerRecord<byte[], byte[]>, RecordContext> contexts, long nowNanos) {
		boolean isRestored = range.isSettledBefore(record);
		// A former owner lists the records of a deferred key as settled, so that key is
		// asked first.
		DeferredBacklog backlog = covering(record);
		if (backlog != null) {
			return (backlog.pass(record.offset()) && hasRoom(backlog))
					? take(backlog, record, contexts.apply(record), nowNanos) : null;
		}
		if (isRestored) {
			range.ledger().appendSettled(record.offset());
			this.obstacles.noteRestored(record);
			return null;
		}
		Delivery delivery = range.admit(record, contexts.apply(record), nowNanos);
		if (this.obstacles.isEnabled() && isDeferrable(record)) {
			delivery.order().setDeferrable(true);
			this.obstacles.noteUnfinished(record);
		}
		return delivery;
	}

	@Override
	public @Nullable DeferredBacklog covering(ConsumerRecord<byte[], byte[]> record) {
		DeferredBacklog backlog = (!isEmpty() && isDeferrable(record)) ? this.byDigest.get(Digests.ofKey(record.key()))
				: null;
		return (backlog != null && record.offset() >= backlog.cursor()) ? backlog : null;
	}

	@Override
	public void readAgain(DeferredBacklog backlog, ConsumerRecord<byte[], byte[]> record, Dispatch dispatch,
			long nowNanos) {
		dispatch.admit(record, (context) -> take(backlog, record, context, nowNanos));
	}

	/** Takes the next record of a backlog into memory. */
	public Delivery take(DeferredBacklog backlog, ConsumerRecord<byte[], byte[]> record, RecordContext context,
			long nowNanos) {
		Delivery delivery = deliveryOf(record, context, nowNanos);
		// The key is cached while the content is there.
		delivery.polled().orderKey();
		delivery.order().setDeferrable(true);
		backlog.addNext(delivery);
		return delivery;
	}

	@Override
	public void advance() {
		this.obstacles.advance();
		super.advance();
	}

	@Override
	public boolean holdOr(Delivery delivery, Runnable enter) {
		if (!isEmpty() && !delivery.isInBacklog() && !delivery.order().isDeferrable()
				&& delivery.polled().orderKey() != null) {
			long digest = DeliveryOrder.digestOf(delivery);
			for (DeferredBacklog backlog : all()) {
				if (backlog.digest() == digest
						&& !((delivery.polled().goesBeforeWaiting() || delivery.polled().isMovedAside())
								&& delivery.polled().sourceOffset() < backlog.from())) {
					return backlog.awaited().holdOr(delivery, enter);
				}
			}
		}
		enter.run();
		return false;
	}

	@Override
	public void close() {
		all().forEach((backlog) -> backlog.awaited().dispatchAll());
	}

	/**
	 * All keys get an equal share. A key that has far more returns its followers to the
	 * log.
	 */
	@Override
	public void setBytes(long total) {
		long bytes = total / Math.max(1, size());
		if (bytes < this.bytesPerKey) {
			all().stream()
				.filter((backlog) -> !backlog.isBelow(2 * bytes))
				.forEach(DeferredBacklog::returnFollowersToLog);
		}
		this.bytesPerKey = bytes;
	}

	@Override
	public boolean hasRoom(DeferredBacklog backlog) {
		return backlog.isBelow(this.bytesPerKey);
	}

	@Override
	boolean isRunningOut(DeferredBacklog backlog) {
		return backlog.isBelow(this.bytesPerKey / 2);
	}

	@Override
	public boolean defersKeys() {
		return true;
	}

	@Override
	public @Nullable DeferralObstacle refusal() {
		return this.obstacles.current();
	}

	/** What keeps further keys from being deferred. */
	public DeferralObstacles obstacles() {
		return this.obstacles;
	}

}
