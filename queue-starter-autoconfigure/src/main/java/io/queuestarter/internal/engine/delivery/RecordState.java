package io.queuestarter.internal.engine.delivery;

import io.queuestarter.internal.engine.delivery.attempt.Attempt;

/**
 * The state of a {@link Delivery}: its open attempt, or else a {@link DeliveryState}. A
 * result names its attempt, so one that comes late cannot end a later attempt.
 */
sealed interface RecordState permits DeliveryState, RecordState.InFlight {

	/** Its entry in the table of transitions. */
	DeliveryState named();

	/** The handler runs, or its asynchronous result is awaited. */
	record InFlight(Attempt attempt) implements RecordState {

		@Override
		public DeliveryState named() {
			return DeliveryState.IN_FLIGHT;
		}

	}

}
