package io.queuestarter.internal.base.context;

import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueContext;

/**
 * Holds the attempt that the calling thread runs. {@code ContextInterceptor} and the
 * outbox read it to copy the lane and zone headers to the records that the handler sends.
 */
public final class CurrentContext {

	private static final ThreadLocal<@Nullable QueueContext> CURRENT = new ThreadLocal<>();

	private CurrentContext() {
	}

	/**
	 * Sets or clears the attempt of the calling thread.
	 * @param context the attempt, or {@code null} to clear it
	 */
	public static void set(@Nullable QueueContext context) {
		if (context != null) {
			CURRENT.set(context);
		}
		else {
			CURRENT.remove();
		}
	}

	public static @Nullable QueueContext get() {
		return CURRENT.get();
	}

}
