package io.queuestarter.internal.engine.handler;

import java.util.ArrayList;
import java.util.List;

/**
 * The ways in which an ordered queue may stop the work in a handler's result. Its key
 * must wait for the real end of that work, but cancelling a future or a {@code Mono} only
 * hides that end. So a future is never cancelled.
 *
 * @param interrupts stop work whose end stays visible: a platform thread or a coroutine.
 * They run when the attempt is cancelled
 * @param lastResorts cancel a subscription or interrupt a virtual thread, which may have
 * no other end. They run at {@code max-timeout}
 * @param onDetached runs for each thread or subscription in the result
 */
record WorkControls(List<Runnable> interrupts, List<Runnable> lastResorts, Runnable onDetached) {

	WorkControls(Runnable onDetached) {
		this(new ArrayList<>(), new ArrayList<>(), onDetached);
	}

}
