package io.queuestarter.internal.engine.admission;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.engine.deadletter.Destination;
import io.queuestarter.internal.engine.deadletter.KafkaCopyWriter;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.headers.TopicRole.Kind;
import io.queuestarter.internal.engine.delivery.range.RetryCutOff;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.engine.waiting.Refetcher;
import io.queuestarter.setting.QueueProperties;

/**
 * Decides whether a record that was just polled or merged runs, waits, moves to another
 * topic or is skipped. The first rule that applies decides; if none does, the record
 * waits for a slot. {@link StartGate} checks the record again when it has a slot, and
 * {@link PartitionUnblocker} when its partition's window or memory is nearly full.
 * <em>Thread-safe; never blocks.</em>
 */
public final class Admission {

	private final List<Lane> lanes;

	private final Policy policy;

	private final KafkaCopyWriter copies;

	private final SurplusRule surplus;

	private final LongAdder skipped = new LongAdder();

	/** The rules for each kind of topic, in their order. */
	private final Map<Kind, List<Rule>> rules = new EnumMap<>(Kind.class);

	/**
	 * Volatile; the offsets up to which an operator has ended retry delays. It includes
	 * the partitions of other instances, because this instance may take them over.
	 */
	private volatile Map<TopicPartition, RetryCutOff> retryCutOffs = Map.of();

	/**
	 * Creates the rules of a queue.
	 * @param lanes lanes that this instance serves, by index
	 */
	public Admission(List<Lane> lanes, Policy policy, KafkaCopyWriter copies, TimeSource time) {
		this.lanes = lanes;
		this.policy = policy;
		this.copies = copies;
		QueueProperties settings = policy.settings();
		boolean isOrdered = settings.isOrdered();
		this.surplus = new SurplusRule(new SlowLanes(lanes, policy.defaultLane(), time), isOrdered, copies::isFailing);
		// @formatter:off
		add(policy.neighbours(),                                                 Kind.SOURCE);
		add(new OtherGroupRule(policy.group()),                                  Kind.SIDE, Kind.SCHEDULED);
		add(new UnreadableRule(),                                                Kind.SIDE, Kind.SCHEDULED);
		add(new ForeignRule(policy.group(), settings.lanes(), policy.foreignRoutes(), new LogLimit(time::nanoTime)), Kind.values());
		add(new FailOverRule(settings.zone(), time),                             Kind.SOURCE, Kind.SIDE);
		if (policy.followsSchedules()) {
			add(new ScheduleRule(isOrdered, time),                               Kind.SOURCE);
		}
		add(new RetryNowRule(true, isOrdered, this::retryCutOff, time),          Kind.SCHEDULED);
		add(new RetryNowRule(false, isOrdered, this::retryCutOff, time),         Kind.SIDE);
		add(new CountdownRule(isOrdered, time),                                  Kind.SCHEDULED);
		add(new DueRule(isOrdered, time),                                        Kind.SIDE);
		add(new DueRule(false, time),                                            Kind.SCHEDULED, Kind.DEAD_LETTER);
		add(new OwnerRule(() -> true, !isOrdered, time),                         Kind.SCHEDULED);
		add(new OwnerRule(() -> isOrdered || policy.hasNoRate().getAsBoolean(), false, time), Kind.DEAD_LETTER);
		add(this.surplus,                                                        Kind.SOURCE);
		// @formatter:on
	}

	private void add(Rule rule, Kind... kinds) {
		for (Kind kind : kinds) {
			this.rules.computeIfAbsent(kind, (same) -> new ArrayList<>()).add(rule);
		}
	}

	/**
	 * Applies the rules to a record.
	 * @param delivery a record that has just entered its ledger
	 * @return {@code true} if the caller must submit it; otherwise it waits, moves or is
	 * skipped
	 */
	public boolean admits(Delivery delivery) {
		ConsumerRecord<byte[], byte[]> record = delivery.record();
		if (record == null) {
			// An operator has already skipped or dead-lettered the record.
			return false;
		}
		// A lane that is not served here has no index. Any lane will do for its records,
		// because ForeignLaneRule stops them.
		Lane lane = this.lanes.get(Math.max(0, delivery.context().index()));
		lane.label(delivery, record);
		for (Rule rule : Objects.requireNonNull(this.rules.get(delivery.range().role().kind()))) {
			AdmissionDecision verdict = rule.check(delivery, record, lane);
			if (verdict != null) {
				this.skipped.add((verdict instanceof AdmissionDecision.Skip) ? 1 : 0);
				if (verdict instanceof AdmissionDecision.Skip && rule instanceof ForeignRule) {
					this.copies.journal().add(delivery, RecordEvent.Kind.OTHER_LANE);
				}
				verdict.apply(delivery, lane.room(), this.copies);
				return false;
			}
		}
		return true;
	}

	/**
	 * The dead-letter topic of a record, even if its lane is not served here; {@code
	 * null} if it has none.
	 */
	public @Nullable Destination deadLetterOf(Delivery delivery) {
		RecordContext context = delivery.context();
		return (context.isServed() ? this.lanes.get(context.index()).routes() : this.policy.foreignRoutes())
			.deadLetter(delivery);
	}

	/**
	 * Creates the unblocker of one consumer.
	 * @param moves limits the log lines about moved records
	 */
	public PartitionUnblocker unblocker(Refetcher refetcher, LogLimit moves, long nowNanos) {
		return new PartitionUnblocker(this.lanes, this.policy.settings().isOrdered(), this.policy.readsLetters(),
				refetcher, moves, new QueuedSurplus(this.lanes, this.surplus, this.copies, nowNanos), nowNanos);
	}

	/**
	 * Number of records that a rule has skipped, because they are meant for another
	 * consumer group or lane.
	 */
	public long skipped() {
		return this.skipped.sum();
	}

	/**
	 * Sets which copies in side and schedule topics are due as soon as they are polled,
	 * because an operator has ended their retry delays.
	 */
	public void endRetryDelays(Map<TopicPartition, RetryCutOff> cutOffs) {
		this.retryCutOffs = OrderedCopy.of(cutOffs);
	}

	/** The copies of a partition whose retry delays an operator has ended. */
	public RetryCutOff retryCutOff(TopicPartition partition) {
		return this.retryCutOffs.getOrDefault(partition, RetryCutOff.NONE);
	}

}
