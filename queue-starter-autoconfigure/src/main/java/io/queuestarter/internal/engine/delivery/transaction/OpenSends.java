package io.queuestarter.internal.engine.delivery.transaction;

import java.util.ArrayList;
import java.util.List;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

/**
 * Holds back the acknowledgements of a handler call until the Kafka transaction with its
 * sends is committed. Otherwise a record could be settled although its sends are aborted.
 * An acknowledgement may come before the first send, or from the producer's thread.
 * <em>Thread-safe.</em>
 */
public final class OpenSends {

	@GuardedBy("this")
	private final List<Runnable> waiting = new ArrayList<>();

	@GuardedBy("this")
	private boolean isEnded;

	@GuardedBy("this")
	private boolean isAborted;

	/**
	 * Runs an acknowledgement once the sends are committed, and never if they are
	 * aborted.
	 * @param sends the sends of the call, or {@code null} without Kafka transactions
	 */
	public static void after(@Nullable OpenSends sends, Runnable acknowledgement) {
		if (sends == null || !sends.holdBack(acknowledgement)) {
			acknowledgement.run();
		}
	}

	/**
	 * Keeps the acknowledgement while the call runs. Returns false if it may run now.
	 */
	private synchronized boolean holdBack(Runnable acknowledgement) {
		if (!this.isEnded) {
			this.waiting.add(acknowledgement);
		}
		return !this.isEnded || this.isAborted;
	}

	/**
	 * Ends the call, and runs the waiting acknowledgements unless the sends were aborted.
	 * @param aborted whether sends may be missing; the caller must then fail the call
	 */
	public void ended(boolean aborted) {
		List<Runnable> due;
		synchronized (this) {
			this.isEnded = true;
			this.isAborted = aborted;
			due = aborted ? List.of() : List.copyOf(this.waiting);
			this.waiting.clear();
		}
		due.forEach(Runnable::run);
	}

}
