package io.queuestarter.internal.engine.handler.decode.type;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.names.Names;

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

	/**
	 * Whether an unknown type may be the sender's class for one of the application: it
	 * has that name, or says nothing, as a map or a JSON tree.
	 */
	boolean mayBe(Class<?> type) {
		return hasSimpleNameOf(this.name, type) || KnownTypes.isGeneral(this.name);
	}

	/** The sender's class may be in another package, and an alias in lower case. */
	public static boolean hasSimpleNameOf(String name, Class<?> type) {
		String simple = name.substring(Math.max(name.lastIndexOf('.'), name.lastIndexOf('$')) + 1);
		return Names.fold(type.getSimpleName()).equals(Names.fold(simple))
				&& (type.isArray() || !name.startsWith("[L"));
	}

}
