package io.queuestarter.internal.engine.admission;

import java.util.Objects;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.context.ContextRules;
import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.base.setting.Foreign;
import io.queuestarter.internal.engine.copies.DeadLetterReason;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.copies.Failure;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.waiting.Routes;
import io.queuestarter.setting.QueueProperties.Lanes;

/**
 * The admission rule for a record of a lane that this instance does not serve. The record
 * must not reach the handler of another lane. It is skipped, held, dead-lettered or
 * forwarded, as {@code lanes.on-foreign} says.
 *
 * @param group consumer group of the queue, for the log
 * @param lanes the lane settings of the queue
 * @param onUnknown replaces {@code lanes.on-foreign} for header values that name no lane
 * @param routes has the dead-letter topic of such records
 * @param unknownLaneLogLimit limits the warnings about header values that name no lane
 */
record ForeignLaneRule(String group, Lanes lanes, Foreign onUnknown, Routes routes,
		LogLimit unknownLaneLogLimit) implements Rule {

	private static final Logger LOGGER = LoggerFactory.getLogger(ForeignLaneRule.class);

	@Override
	public @Nullable AdmissionDecision check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		RecordContext context = delivery.context();
		if (context.isServed()) {
			return null;
		}
		boolean isUnknown = context.lane().equals(ContextRules.UNKNOWN_LANE);
		Foreign action = isUnknown ? this.onUnknown : this.lanes.onForeign();
		if (isUnknown && (action == Foreign.SKIP || action == Foreign.HOLD)) {
			this.unknownLaneLogLimit.warn(LOGGER,
					"Group '{}' {} {}: {}. Add the value to a lane, or correct the producer", this.group,
					(action == Foreign.SKIP) ? "skips" : "holds", delivery, valueIn(record));
		}
		return switch (action) {
			case SKIP -> AdmissionDecision.SKIP;
			case HOLD -> AdmissionDecision.keep(WaitReason.FOREIGN_LANE);
			case DEAD_LETTER, FORWARD -> move(delivery, context.lane(), isUnknown ? ": " + valueIn(record) : "");
		};
	}

	private String valueIn(ConsumerRecord<?, ?> record) {
		String header = Objects.toString(this.lanes.header());
		return "header '" + header + "' is '"
				+ Text.printable(Objects.toString(LenientHeaders.text(record.headers(), header)))
				+ "', which names no lane or several";
	}

	private AdmissionDecision move(Delivery delivery, String lane, String detail) {
		String forwardTopic = this.lanes.forwardTopic();
		Destination destination = (this.lanes.onForeign() == Foreign.FORWARD && forwardTopic != null)
				? new Destination(Destination.Kind.FORWARD,
						forwardTopic.replace("{topic}", delivery.source().topic()).replace("{lane}", lane))
				: this.routes.deadLetter(delivery);
		return (destination != null) ? AdmissionDecision.move(destination,
				new Failure(DeadLetterReason.FOREIGN_LANE, 0,
						new QueueException("Lane '" + lane + "' is not served here" + detail, null)),
				Delivery.NOT_KNOWN) : AdmissionDecision.keep(WaitReason.FOREIGN_LANE);
	}

}
