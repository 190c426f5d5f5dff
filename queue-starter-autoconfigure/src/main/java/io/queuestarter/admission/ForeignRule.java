package io.queuestarter.admission;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;
import io.queuestarter.context.Foreign;
import io.queuestarter.context.RecordContext;
import io.queuestarter.deadletter.DeadLetterReason;
import io.queuestarter.deadletter.Destination;
import io.queuestarter.deadletter.Failure;
import io.queuestarter.delivery.Delivery;
import io.queuestarter.delivery.WaitReason;
import io.queuestarter.setting.QueueProperties.Lanes;
import io.queuestarter.waiting.Routes;

/**
 * Keeps records from the handlers of lanes to which they do not belong.
 *
 * @param lanes says what happens to records of lanes that are not served
 * @param routes their dead-letter topic
 */
record ForeignRule(Lanes lanes, Routes routes) implements Rule {

	@Override
	public @Nullable Verdict check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		RecordContext context = delivery.context();
		if (context.isServed()) {
			return null;
		}
		return switch (this.lanes.onForeign()) {
			case SKIP -> new Verdict.Skip();
			case HOLD -> new Verdict.Keep(WaitReason.FOREIGN_LANE);
			case DEAD_LETTER, FORWARD -> move(delivery, context.lane());
		};
	}

	private Verdict move(Delivery delivery, String lane) {
		String forwardTopic = this.lanes.forwardTopic();
		Destination destination = (this.lanes.onForeign() == Foreign.FORWARD && forwardTopic != null)
				? new Destination(Destination.Kind.FORWARD,
						forwardTopic.replace("{topic}", delivery.source().topic()).replace("{lane}", lane))
				: this.routes.deadLetter(delivery);
		return (destination != null)
				? new Verdict.Move(destination,
						new Failure(DeadLetterReason.FOREIGN_LANE, 0,
								new QueueException("Lane '" + lane + "' is not served here", null)),
						Delivery.NOT_KNOWN)
				: new Verdict.Keep(WaitReason.FOREIGN_LANE);
	}

}
