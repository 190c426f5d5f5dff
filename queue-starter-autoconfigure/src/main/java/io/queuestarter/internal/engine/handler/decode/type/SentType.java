package io.queuestarter.internal.engine.handler.decode.type;

import org.jspecify.annotations.Nullable;

/**
 * The type as which a record was sent.
 *
 * @param name the value of the type header, or the name of the default type
 * @param known the application's class for it; {@code null} if it has none that it trusts
 * @param source what links the record to that class
 */
public record SentType(String name, @Nullable Class<?> known, Source source) {

	/** Whether the header has an alias that the application has configured. */
	public boolean isAlias() {
		return this.source == Source.CONSUMER_ALIAS || this.source == Source.PRODUCER_ALIAS;
	}

	/**
	 * Whether the record names a known class that is more than a map, a list or a value
	 * of the JDK.
	 */
	public boolean isSpecific() {
		return this.known != null && this.source != Source.DEFAULT_TYPE && !KnownTypes.isGeneral(this.known);
	}

	/** What links a record to a class. */
	public enum Source {

		/** The consumer's type mapping. */
		CONSUMER_ALIAS,

		/** The type mapping of the application's producer. */
		PRODUCER_ALIAS,

		/** The header has the name of the class. */
		CLASS_NAME,

		/** There is no header, but the consumer has a default type. */
		DEFAULT_TYPE

	}

}
