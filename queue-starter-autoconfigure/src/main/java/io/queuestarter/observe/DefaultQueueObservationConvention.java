package io.queuestarter.observe;

import io.micrometer.common.KeyValues;

/**
 * Default names and key values. Extend this class to add your own key values.
 *
 * @since 0.1.0
 */
public class DefaultQueueObservationConvention implements QueueObservationConvention {

	/**
	 * Name of the observation.
	 */
	public static final String NAME = "kafka.queue.process";

	@Override
	public String getName() {
		return NAME;
	}

	@Override
	public String getContextualName(QueueObservationContext context) {
		return "process " + context.record().topic();
	}

	@Override
	public KeyValues getLowCardinalityKeyValues(QueueObservationContext context) {
		Throwable error = context.getError();
		// In the order of the keys, so that Micrometer need not sort them for each
		// record.
		return KeyValues.of("error.type", (error != null) ? nameOf(error.getClass()) : "none", "lane",
				context.attempt().lane(), "messaging.consumer.group.name", context.group(),
				"messaging.destination.name", context.record().topic(), "messaging.operation.name", "process",
				"messaging.operation.type", "process", "messaging.system", "kafka", "outcome", context.outcome(),
				"queue", context.queue());
	}

	private static String nameOf(Class<?> type) {
		return type.getSimpleName().isEmpty() ? type.getName() : type.getSimpleName();
	}

	@Override
	public KeyValues getHighCardinalityKeyValues(QueueObservationContext context) {
		return KeyValues.of("messaging.destination.partition.id", Integer.toString(context.record().partition()),
				"messaging.kafka.offset", Long.toString(context.record().offset()), "queue.attempt",
				Integer.toString(context.attempt().attempt()));
	}

}
