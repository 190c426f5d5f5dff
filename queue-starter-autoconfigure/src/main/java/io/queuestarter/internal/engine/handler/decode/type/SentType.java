package io.queuestarter.internal.engine.handler.decode.type;

import org.jspecify.annotations.Nullable;

/**
 * The type as which a record was sent.
 *
 * @param name the value of the type header, or the name of the default type
 * @param known the application's class for it; {@code null} if it has none that it trusts
 * @param isDefault whether there is no header, and this is the consumer's default type
 */
public record SentType(String name, @Nullable Class<?> known, boolean isDefault) {

	/**
	 * Whether the record names a known class that is more than a map, a list or a value
	 * of the JDK.
	 */
	public boolean isSpecific() {
		return this.known != null && !this.isDefault && !KnownTypes.isGeneral(this.known);
	}

}
