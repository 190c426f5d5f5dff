package io.queuestarter.internal.engine.deferred;

/** What a queue does with {@link DeferredKeys deferred keys}. */
public enum Deferring {

	/**
	 * It cannot keep their records in order, so it ignores a commit's metadata that names
	 * any.
	 */
	UNSUPPORTED,

	/** It defers no key, but finishes those of a former owner. */
	OFF,

	/** It defers the keys that stop their partition. */
	ON

}
