package io.queuestarter.internal.engine.admission;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.setting.QueueProperties.Zone;
import io.queuestarter.setting.QueueProperties.ZoneMode;

/**
 * The admission rule that parks a record from another zone in mode {@code STRICT}, so
 * that local records go first. This instance then runs it; no other gets it meanwhile.
 * The wait counts from the record's timestamp in its source topic: with a
 * {@code fail-over-after} of 60 s, a record that is 20 s old waits 40 s. If the record is
 * scheduled for a time after the end of that wait, this rule lets it pass, because the
 * schedule delays it longer.
 *
 * @param zone what happens to records of other zones
 */
record FailOverRule(Zone zone, TimeSource time) implements Rule {

	@Override
	public @Nullable AdmissionDecision check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		if (!delivery.context().remote() || this.zone.mode() != ZoneMode.STRICT) {
			return null;
		}
		long now = this.time.now().toEpochMilli();
		long due = Math.min(delivery.polled().sourceTimestamp(), now) + this.zone.failOverAfter().toMillis();
		boolean mustWait = due > now && due >= Schedule.dueMillis(record, this.time);
		return mustWait ? AdmissionDecision.waitUntil(WaitReason.ZONE, due) : null;
	}

}
