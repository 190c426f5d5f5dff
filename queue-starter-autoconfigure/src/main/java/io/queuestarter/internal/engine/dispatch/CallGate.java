package io.queuestarter.internal.engine.dispatch;

/**
 * Decides how many workers of a {@link Dispatcher} may begin a call, which runs one task
 * or batch. A task that it holds back stays in its queue, and takes no slot.
 * <em>Thread-safe.</em>
 */
public interface CallGate {

	/** Holds nothing back. */
	CallGate OPEN = new CallGate() {
	};

	/**
	 * Returns how many of the wanted calls may begin now. If these are not all, the gate
	 * calls {@link Dispatcher#tryCatchUp()} later. It must be quick, and take no lock.
	 * @param running number of calls that have not returned
	 */
	default int allowed(int wanted, int running) {
		return wanted;
	}

	/** A call begins. It must be quick, and take no lock. */
	default void callBegins() {
	}

	/** The current thread becomes a worker, until it closes the result. */
	default Worker enter() {
		return Worker.UNWATCHED;
	}

	/** What a worker reports to the gate, on its own thread and without a lock. */
	interface Worker extends AutoCloseable {

		/** Reports nothing. */
		Worker UNWATCHED = new Worker() {
		};

		/** A call has returned. Must not throw. */
		default void callReturned() {
		}

		@Override
		default void close() {
		}

	}

}
