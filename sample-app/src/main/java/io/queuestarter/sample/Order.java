package io.queuestarter.sample;

/**
 * An order that a card pays for.
 *
 * @param id number of the order
 * @param card token of the card
 * @param cents price
 */
public record Order(String id, String card, long cents) {

	/** What has become of an order. */
	public enum Status {

		/** It waits for its charge. */
		PLACED,

		/** The customer has taken it back in time. */
		CANCELLED,

		/** The card has paid. */
		CHARGED,

		/** Its charge is a dead letter. */
		FAILED

	}

}
