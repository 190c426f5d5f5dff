package io.queuestarter.internal.engine.room;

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
import io.queuestarter.internal.engine.deferred.DeferredParties;
import io.queuestarter.internal.engine.deferred.Deferring;
import io.queuestarter.internal.engine.deferred.KeyBudget;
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

	private final KeyBudget keyBudget;

	/** Null unless records wait for earlier ones. */
	private final @Nullable OrderedBacklogs ordered;

	/** The table of each partition that can have one. Other threads read this map. */
	private final Map<TopicPartition, BacklogTable> tables = new ConcurrentHashMap<>();

	/** Creates strategies that make no room. */
	public BacklogStrategies(Deferring deferring) {
		this(deferring, List.of(), KeyBudget.OF_HEAP);
	}

	/** Creates strategies that make no room, but know the headers that name parties. */
	public BacklogStrategies(Deferring deferring, List<String> partyHeaders, KeyBudget keyBudget) {
		this.deferring = deferring;
		this.keyBudget = keyBudget;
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
		this.partyHeaders = (keepsOrder && this.deferring != Deferring.ON) ? List.of() : settings.partyHeaders();
		this.keyBudget = KeyBudget.OF_HEAP;
		BooleanSupplier mayDeferParties = () -> settings.mayReread().getAsBoolean()
				&& lanes.stream().noneMatch((lane) -> lane.circuits().hasKeysWithoutHeader());
		RefetchSelector selector = new RefetchSelector(lanes, blockers, refetcher, surplus, keepsOrder);
		if (keepsOrder) {
			this.ofSource = new StayInLog(blockers, selector, lanes.size() > 1, this.tables);
			this.ofCopies = this.ofSource;
			// It defers no party, but finishes those of a former owner without ordering.
			this.ofParties = this.ofSource;
			this.ordered = new OrderedBacklogs(this.tables, lanes, settings.ordering() != Ordering.PARTITION, refetcher,
					selector, settings.mayReread(), mayDeferParties);
		}
		else {
			this.ofSource = settings.readsLetters() ? new FailedLetters(blockers, selector) : new MoveAside(blockers);
			SidePartition side = new SidePartition(blockers, selector);
			this.ofCopies = side;
			this.ofParties = new PartyDeferrer(this.tables, side, mayDeferParties);
			this.ordered = null;
		}
	}

	/** Chooses the strategy of a partition that begins with some progress. */
	public BacklogStrategy open(PartitionRange range, Progress progress) {
		List<DeferredKey> stored = progress.above().deferred();
		List<String> ofSide = (this.ordered != null) ? List.of() : this.partyHeaders;
		BacklogTable table;
		if (supportsParties(range.role()) && !(ofSide.isEmpty() && stored.isEmpty())) {
			table = new BacklogTable(range, stored, Deferring.UNSUPPORTED, ofSide, this.keyBudget, this.ofParties);
		}
		else if (supportsKeys(range.role())) {
			table = new BacklogTable(range, stored, this.deferring, this.partyHeaders, this.keyBudget, this.ofSource);
		}
		else {
			return range.role().allowsSkipping() ? this.ofSource : this.ofCopies;
		}
		this.tables.put(range.partition(), table);
		return table;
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
		if (keys.isEmpty() || (keys.getFirst().isOrdered() ? supportsKeys(role) : supportsParties(role))) {
			return stored;
		}
		LOGGER.warn(
				"The commit of '{}' has deferred keys or tenants, which need ordering by key without lanes or adoption; all records from offset {} on run again",
				partition, stored.watermark());
		return stored.withoutDeferred();
	}

	/** Forgets a partition that is no longer read. */
	public void close(TopicPartition partition) {
		this.tables.remove(partition);
	}

	/** The table of a partition, or null if it can have no backlog in the log. */
	public @Nullable BacklogTable tableOf(TopicPartition partition) {
		return this.tables.get(partition);
	}

	/** Whether the strategy of any partition is a {@link BacklogTable}. */
	public boolean mayHaveBacklogsInLog() {
		return !this.tables.isEmpty();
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
