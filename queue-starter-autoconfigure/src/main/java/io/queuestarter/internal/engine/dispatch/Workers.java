package io.queuestarter.internal.engine.dispatch;

import java.util.concurrent.Executor;

/**
 * Starts the worker threads of a {@link Dispatcher}, a few at a time. No thread may be
 * started under the dispatcher's lock. So workers are first <em>reserved</em> under the
 * lock, which keeps other threads from starting workers for the same tasks, and are
 * started afterwards. The dispatcher's lock guards all state.
 */
final class Workers {

	/**
	 * Maximum number of started workers that have not taken a task yet. Each worker that
	 * takes a task starts the next one. A few workers can therefore process many short
	 * tasks.
	 */
	private static final int MAX_RESERVED = 8;

	private final Dispatcher<?> dispatcher;

	private final Executor executor;

	private final Runnable worker;

	/** Number of reserved workers that have not tried to take a task yet. */
	int reserved;

	/**
	 * Number of workers that have taken a task or batch, and have not returned from it.
	 */
	int calls;

	/** Volatile; set before the first task. */
	volatile CallGate gate = CallGate.OPEN;

	Workers(Dispatcher<?> dispatcher, Executor executor, Runnable worker) {
		this.dispatcher = dispatcher;
		this.executor = executor;
		this.worker = worker;
	}

	/**
	 * Reserves workers, which are started later without the lock.
	 * @param wanted number of workers needed
	 * @param extra number of calls that may run beyond those that the gate allows
	 * @return number of workers to start
	 */
	int reserve(int wanted, int extra) {
		int count = missing(this.gate, wanted, this.calls - extra, this.reserved);
		this.reserved += count;
		return count;
	}

	/** How many workers must be started beside those that are reserved. */
	static int missing(CallGate gate, int wanted, int calls, int reserved) {
		int most = Math.min(MAX_RESERVED, wanted);
		return (most > reserved) ? Math.max(0, gate.allowed(most, calls) - reserved) : 0;
	}

	/** Makes the current thread known to the gate. Called without the lock. */
	CallGate.Worker enter() {
		try {
			return this.gate.enter();
		}
		catch (OutOfMemoryError ex) {
			// The worker must go on, or its reservation would stay for ever.
			return CallGate.Worker.UNWATCHED;
		}
	}

	boolean mayCall(int extra) {
		return this.gate.allowed(1, this.calls - extra) > 0;
	}

	void callBegins() {
		this.calls++;
		this.gate.callBegins();
	}

	/**
	 * A worker asks for its next call.
	 * @param isNew whether it was reserved until now; otherwise its last call has
	 * returned
	 */
	void arrived(boolean isNew) {
		if (isNew) {
			this.reserved--;
		}
		else {
			this.calls--;
		}
	}

	/** A call has thrown, which ends its worker. Called without the lock. */
	void callFailed() {
		this.dispatcher.lock.lock();
		this.calls--;
		this.dispatcher.lock.unlock();
	}

	/** Starts reserved workers. Called without the lock. */
	void start(int count) {
		int started = 0;
		try {
			while (started < count) {
				this.executor.execute(this.worker);
				started++;
			}
		}
		finally {
			if (started < count) {
				this.dispatcher.lock.lock();
				this.reserved -= count - started;
				this.dispatcher.lock.unlock();
			}
		}
	}

	/** Starts reserved workers and ignores failures. */
	void tryStart(int count) {
		try {
			start(count);
		}
		catch (Throwable ex) {
			// The caller must complete its own work; Dispatcher.catchUp() starts the
			// workers later.
		}
	}

}
