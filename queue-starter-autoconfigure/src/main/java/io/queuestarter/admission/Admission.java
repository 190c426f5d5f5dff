package io.queuestarter.admission;

import java.util.List;
import java.util.concurrent.atomic.LongAdder;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import io.queuestarter.deadletter.DeadLetterPublisher;
import io.queuestarter.deadletter.DeadLetters;
import io.queuestarter.delivery.Delivery;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.log.LogLimit;
import io.queuestarter.waiting.Shelf;

/**
 * Decides what happens to a record that was just polled or merged. The first rule that
 * applies decides; if none does, the record waits for a slot. {@link StartGate} checks it
 * again when it has one, and {@link Relief} when its partition is nearly full.
 * <em>Thread-safe; never blocks.</em>
 */
public final class Admission {

	private final List<Lane> lanes;

	private final Policy policy;

	private final DeadLetters copies;

	private final LongAdder skipped = new LongAdder();

	private final Rule[] rules;

	/**
	 * Creates the rules of a queue.
	 * @param lanes lanes that this instance serves, by index
	 * @param policy settings of the queue
	 * @param copies writes records to other topics
	 * @param time clock
	 */
	public Admission(List<Lane> lanes, Policy policy, DeadLetterPublisher copies, TimeSource time) {
		this.lanes = lanes;
		this.policy = policy;
		this.copies = copies;
		// @formatter:off
		this.rules = new Rule[] {
			new OtherGroupRule(policy.group()),
			new ForeignRule(policy.settings().lanes(), policy.foreignRoutes()),
			new FailOverRule(policy.settings().zone(), time),
			new DueRule(policy.settings().isOrdered(), time),
			new OwnerRule(policy.settings().isOrdered(), policy.hasNoRate(), time),
			new TenantRule(copies::isFailing, time) };
		// @formatter:on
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
			// An operator was quicker.
			return false;
		}
		// Records of other lanes get no further than the rule for them.
		Lane lane = this.lanes.get(Math.max(0, delivery.context().index()));
		if (lane.tenants() != null) {
			lane.tenants().label(delivery);
		}
		for (Rule rule : this.rules) {
			Verdict verdict = rule.check(delivery, record, lane);
			if (verdict != null) {
				this.skipped.add((verdict instanceof Verdict.Skip) ? 1 : 0);
				verdict.apply(delivery, lane.room(), this.copies);
				return false;
			}
		}
		return true;
	}

	/**
	 * Creates the relief of one consumer.
	 * @param shelf the consumer's shelf
	 * @param moves limits the log lines about moved records
	 * @param nowNanos current time
	 * @return the relief
	 */
	public Relief relief(Shelf shelf, LogLimit moves, long nowNanos) {
		return new Relief(this.lanes, this.policy.settings().isOrdered(), shelf, moves, nowNanos);
	}

	/**
	 * Records settled without processing, because they are for another consumer group.
	 * @return the number
	 */
	public long skipped() {
		return this.skipped.sum();
	}

}
