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

import io.queuestarter.Ordering;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.copies.KafkaCopyWriter;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.CopyFormat;
import io.queuestarter.internal.engine.delivery.headers.TopicRole.Kind;
import io.queuestarter.internal.engine.delivery.range.RetryCutOff;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.setting.QueueProperties;

/**
 * Decides whether a record that was just polled or merged runs, waits, moves to another
 * topic or is skipped. The first rule that applies decides; if none does, the record
 * waits for a slot. {@link StartCheck} checks the record again when it has a slot, and
 * the strategy of its partition when the window or memory is nearly full.
 * <em>Thread-safe; never blocks.</em>
 */
public final class Admission {

	private final List<Lane> lanes;

	private final AdmissionSettings admissionSettings;

	private final KafkaCopyWriter copyWriter;

	private final SurplusRule surplusRule;

	private final SecondCopyRule secondCopies;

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
	 * @param directives their directives of operators, by the same index
	 */
	public Admission(List<Lane> lanes, List<KeyDirectives> directives, AdmissionSettings admissionSettings,
			KafkaCopyWriter copyWriter, TimeSource time) {
		this.lanes = lanes;
		this.admissionSettings = admissionSettings;
		this.copyWriter = copyWriter;
		QueueProperties settings = admissionSettings.settings();
		boolean isOrdered = settings.isOrdered();
		this.surplusRule = new SurplusRule(new SlowLanes(lanes, admissionSettings.defaultLane(), time), isOrdered,
				copyWriter::isFailing);
		this.secondCopies = new SecondCopyRule(time);
		ScheduleRules schedule = new ScheduleRules(isOrdered, admissionSettings.hasNoRate(), this::retryCutOff, time);
		Rule ending = (delivery, record, lane) -> directives.get(delivery.context().index()).check(delivery);
		// @formatter:off
		if (settings.ordering() == Ordering.LATEST) {
			add(NewestOfKey::mark,                                               Kind.SOURCE);
		}
		add(admissionSettings.neighbours(),                                                 Kind.SOURCE);
		add(new OtherGroupRule(admissionSettings.group()),                                  Kind.SIDE, Kind.SCHEDULED);
		add(Admission::keepIfUnreadable,                                         Kind.SIDE, Kind.SCHEDULED);
		add(new ForeignLaneRule(admissionSettings.group(), settings.lanes(), admissionSettings.onUnknownLane(), admissionSettings.foreignRoutes(), new LogLimit(time::nanoTime)), Kind.values());
		add(ending,                                                              Kind.SIDE, Kind.SCHEDULED);
		if (!isOrdered) {
			add(ending,                                                          Kind.SOURCE);
		}
		if (settings.ordering() == Ordering.LATEST) {
			add(NewestOfKey::endIfOutdated,                                      Kind.SOURCE);
		}
		if (admissionSettings.followsSchedules()) {
			add(this.secondCopies,                                               Kind.SIDE);
		}
		if (admissionSettings.followsSchedules() && !admissionSettings.maySeek()) {
			add(this.secondCopies,                                               Kind.SOURCE);
		}
		if (lanes.stream().anyMatch((lane) -> lane.maxAge() != null)) {
			add(MaxAgeRule::check,                                               Kind.SOURCE, Kind.SIDE, Kind.SCHEDULED);
		}
		add(new FailOverRule(settings.zone(), time),                             Kind.SOURCE, Kind.SIDE);
		if (admissionSettings.followsSchedules()) {
			add(schedule::inSourceTopic,                                         Kind.SOURCE);
		}
		add(schedule::inScheduleTopic,                                           Kind.SCHEDULED);
		add(schedule::inSideTopic,                                               Kind.SIDE);
		add(schedule::inDeadLetterTopic,                                         Kind.DEAD_LETTER);
		add(this.surplusRule,                                                        Kind.SOURCE);
		// @formatter:on
	}

	private void add(Rule rule, Kind... kinds) {
		for (Kind kind : kinds) {
			this.rules.computeIfAbsent(kind, (same) -> new ArrayList<>()).add(rule);
		}
	}

	/**
	 * A copy that a later version has written in an unknown format stays unsettled until
	 * an instance that can read it owns the partition.
	 */
	private static @Nullable AdmissionDecision keepIfUnreadable(Delivery delivery,
			ConsumerRecord<byte[], byte[]> record, Lane lane) {
		return CopyFormat.isReadable(record) ? null : AdmissionDecision.keep(WaitReason.UNREADABLE);
	}

	/** Forgets the records of the queue's last run. Call it before each start. */
	public void reset() {
		this.secondCopies.forget();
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
		lane.readHeaders(delivery, record);
		for (Rule rule : Objects.requireNonNull(this.rules.get(delivery.range().role().kind()))) {
			AdmissionDecision decision = rule.check(delivery, record, lane);
			if (decision != null) {
				if (AdmissionDecision.SKIP.equals(decision)) {
					this.skipped.increment();
					if (rule instanceof ForeignLaneRule) {
						this.copyWriter.journal().add(delivery, RecordEvent.Kind.OTHER_LANE);
					}
				}
				delivery.order().setOutOfLine(true);
				decision.apply(delivery, lane.parkedRecords(), this.copyWriter);
				return false;
			}
		}
		return !delivery.range().backlogs().holdOr(delivery, () -> {
		});
	}

	/**
	 * The dead-letter topic of a record, even if its lane is not served here; {@code
	 * null} if it has none.
	 */
	public @Nullable Destination deadLetterOf(Delivery delivery) {
		RecordContext context = delivery.context();
		return (context.isServed() ? this.lanes.get(context.index()).routes() : this.admissionSettings.foreignRoutes())
			.deadLetter(delivery);
	}

	/** The rule that moves the records of large tenants and slow lanes. */
	public SurplusRule surplusRule() {
		return this.surplusRule;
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
