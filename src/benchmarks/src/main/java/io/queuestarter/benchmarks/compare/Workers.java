package io.queuestarter.benchmarks.compare;

import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;

/** Virtual threads, as the queue has, for the handlers of an arm without threads. */
final class Workers {

	/** The caller limits the tasks that run at once. */
	static final Executor UNLIMITED = Thread::startVirtualThread;

	private Workers() {
	}

	/** Creates workers whose {@code execute} waits while {@code count} tasks run. */
	static Executor limited(int count) {
		Semaphore slots = new Semaphore(count);
		return (task) -> {
			slots.acquireUninterruptibly();
			UNLIMITED.execute(() -> {
				try {
					task.run();
				}
				finally {
					slots.release();
				}
			});
		};
	}

}
