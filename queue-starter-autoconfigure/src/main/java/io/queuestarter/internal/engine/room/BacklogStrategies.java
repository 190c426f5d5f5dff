package io.queuestarter.internal.engine.room;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.Ordering;
import io.queuestarter.internal.engine.admission.Lane;
import io.queuestarter.internal.engine.deferred.BacklogTable;
import io.queuestarter.internal.engine.deferred.DeferredKeys;
import io.queuestarter.internal.engine.deferred.DeferredParties;
import io.queuestarter.internal.engine.deferred.Deferring;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.BacklogStrategy;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.ledger.DeferredKey;
import io.queuestarter.internal.engine.waiting.Refetcher;

/**
 * Chooses the {@link BacklogStrategy} of each partition that one consumer reads, from the
 * ordering and the kind of partition. <em>Consumer thread only.</em>
 */
public final class BacklogStrategies {

	private static final Logger LOGGER = LoggerFactory.getLogger(BacklogStrategies.class);

	private final Deferring deferring;

	private final BacklogStrategy ofSource;

	/** That of side and schedule partitions. */
	private final BacklogStrategy ofCopies;

	/** Makes room in a side partition with {@link DeferredParties}. */
	private final BacklogStrategy ofParties;

	private final List<String> partyHeaders;

	/** The deferred tenants and lanes of each side partition. */
	private final Map<TopicPartition, DeferredParties> sides = new HashMap<>();

	/** Null unless records wait for earlier ones. */
	private final @Nullable OrderedBacklogs ordered;

	/** The deferred keys of each source partition. Other threads read this map. */
	private final Map<TopicPartition, DeferredKeys> sources = new ConcurrentHashMap<>();

	/** Creates strategies that make no room. */
	public BacklogStrategies(Deferring deferring) {
		this(deferring, List.of());
	}

	/** Creates strategies that make no room, but know the headers that name parties. */
	public BacklogStrategies(Deferring deferring, List<String> partyHeaders) {
		this.deferring = deferring;
		this.ofSource = BacklogStrategy.NONE;
		this.ofCopies = BacklogStrategy.NONE;
		this.ofParties = BacklogStrategy.NONE;
		this.partyHeaders = partyHeaders;
		this.ordered = null;
	}

	BacklogStrategies(Settings settings, List<Lane> lanes, Blockers blockers, Refetcher refetcher,
			QueuedSurplus surplus) {
		this.deferring = settings.deferring();

		boolean keepsOrder = switch (settings.ordering()) {
			case UNORDERED -> false;
			case KEY, PARTITION, LATEST -> true;
		};
		this.partyHeaders = keepsOrder ? List.of() : settings.partyHeaders();
		RefetchSelector selector = new RefetchSelector(lanes, blockers, refetcher, surplus, keepsOrder);
		if (keepsOrder) {
			this.ofSource = new StayInLog(blockers, selector, lanes.size() > 1, this.sources);
			this.ofCopies = this.ofSource;
			// It defers no party, but finishes those of a former owner without ordering.
			this.ofParties = this.ofSource;
			this.ordered = new OrderedBacklogs(this.sources, lanes, settings.ordering() != Ordering.PARTITION,
					refetcher, settings.mayReread());
		}
		else {
			this.ofSource = settings.readsLetters() ? new FailedLetters(blockers, selector) : new MoveAside(blockers);
			SidePartition side = new SidePartition(blockers, selector);
			this.ofCopies = side;
			this.ofParties = new PartyDeferrer(this.sides, side, () -> settings.mayReread().getAsBoolean()
					&& lanes.stream().noneMatch((lane) -> lane.circuits().hasKeysWithoutHeader()));
			this.ordered = null;
		}
	}

	/** Chooses the strategy of a partition that begins with some progress. */
	public BacklogStrategy open(PartitionRange range, Progress progress) {
		List<DeferredKey> stored = progress.above().deferred();
		if (supportsParties(range.role()) && !(this.partyHeaders.isEmpty() && stored.isEmpty())) {
			DeferredParties parties = new DeferredParties(range, this.partyHeaders, stored, this.ofParties);
			this.sides.put(range.partition(), parties);
			return parties;
		}
		if (!supportsKeys(range.role())) {
			return range.role().allowsSkipping() ? this.ofSource : this.ofCopies;
		}
		DeferredKeys keys = new DeferredKeys(range, stored, this.deferring, this.ofSource);
		this.sources.put(range.partition(), keys);
		return keys;
	}

	private boolean supportsKeys(TopicRole role) {
		return this.deferring != Deferring.UNSUPPORTED && role.allowsSkipping();
	}

	private static boolean supportsParties(TopicRole role) {
		return role.buffer() == TopicRole.Buffer.ASIDE;
	}

	/** The part of the stored progress from which a partition's strategy can continue. */
	public Progress restore(TopicPartition partition, TopicRole role, Progress stored) {
		List<DeferredKey> keys = stored.above().deferred();
		boolean hasParties = !keys.isEmpty() && keys.getFirst().party() != null;
		if (keys.isEmpty() || (hasParties ? supportsParties(role) : supportsKeys(role))) {
			return stored;
		}
		LOGGER.warn(
				"The commit of '{}' has deferred keys, which need ordering by key without lanes or adoption; all records from offset {} on run again",
				partition, stored.watermark());
		return stored.withoutDeferred();
	}

	/** Forgets a partition that is no longer read. */
	public void close(TopicPartition partition) {
		this.sources.remove(partition);
		this.sides.remove(partition);
	}

	/** The deferred keys of a partition, or null if it can have none. */
	public @Nullable DeferredKeys keysOf(TopicPartition partition) {
		return this.sources.get(partition);
	}

	/** The deferred tenants and lanes of a partition, or null if it can have none. */
	public @Nullable DeferredParties partiesOf(TopicPartition partition) {
		return this.sides.get(partition);
	}

	/** Whichever of those two a partition has, or null. */
	public @Nullable BacklogTable<?> tableOf(TopicPartition partition) {
		DeferredKeys keys = keysOf(partition);
		return (keys != null) ? keys : partiesOf(partition);
	}

	/** Whether the strategy of any partition is a {@link BacklogTable}. */
	public boolean mayHaveBacklogsInLog() {
		return !this.sources.isEmpty() || !this.sides.isEmpty();
	}

	/**
	 * Whether the records of a topic wait for earlier ones of their key or partition.
	 * Those of a schedule topic never do, because they run only after a further move.
	 */
	public boolean keepsOrder(TopicRole role) {
		return this.ordered != null && !role.isSchedule();
	}

	/** Makes room in the memory that the partitions share. */
	void shareRoom(Iterable<PartitionRange> ranges, long nowNanos) {
		if (this.ordered != null) {
			this.ordered.makeRoom(ranges, nowNanos);
		}
	}

	/**
	 * What the choice depends on.
	 *
	 * @param readsLetters whether the queue runs a dead-letter listener
	 * @param mayReread whether a record is certainly the same when it is read again
	 * @param partyHeaders the headers that name the tenant, lane and circuit of a record
	 */
	public record Settings(Ordering ordering, Deferring deferring, boolean readsLetters, BooleanSupplier mayReread,
			List<String> partyHeaders) {
	}

}
