package io.queuestarter.internal.base.log;

import java.util.Map;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

import io.queuestarter.internal.base.clock.TimeSource;

/**
 * Snapshot of a thread's MDC, which another thread can apply so that its log lines have
 * the same context. <em>Immutable.</em> Except in {@link #add()}, exceptions of the MDC
 * adapter are logged and do not reach the caller.
 */
public final class LogContext {

	private static final Logger LOGGER = LoggerFactory.getLogger(LogContext.class);

	private static final LogLimit PROBLEMS = new LogLimit(TimeSource.SYSTEM::nanoTime);

	/**
	 * An empty MDC.
	 */
	public static final LogContext EMPTY = new LogContext(Map.of());

	private final Map<String, String> entries;

	private LogContext(Map<String, String> entries) {
		this.entries = entries;
	}

	/**
	 * Copies the MDC of the calling thread.
	 * @return the copy, empty if the MDC is empty or failed
	 */
	public static LogContext current() {
		try {
			Map<String, String> entries = MDC.getCopyOfContextMap();
			return (entries != null && !entries.isEmpty()) ? new LogContext(entries) : EMPTY;
		}
		catch (Throwable ex) {
			failed(ex);
			return EMPTY;
		}
	}

	/**
	 * Replaces the MDC of the calling thread.
	 */
	public void set() {
		try {
			if (this.entries.isEmpty()) {
				MDC.clear();
			}
			else {
				MDC.setContextMap(this.entries);
			}
		}
		catch (Throwable ex) {
			failed(ex);
		}
	}

	/**
	 * Runs a task with these entries added to the MDC. The previous MDC is restored
	 * afterwards.
	 */
	public void run(Runnable task) {
		if (this.entries.isEmpty()) {
			task.run();
			return;
		}
		run(this::add, task);
	}

	/**
	 * Adds these entries to the MDC of the calling thread. Throws if the MDC does.
	 */
	public void add() {
		this.entries.forEach(MDC::put);
	}

	/**
	 * Runs a task with a changed MDC, and restores the previous MDC afterwards. The task
	 * runs even if the change fails.
	 */
	public static void run(Runnable changeMdc, Runnable task) {
		LogContext before = current();
		try {
			changeMdc.run();
		}
		catch (Throwable ex) {
			failed(ex);
		}
		try {
			task.run();
		}
		finally {
			before.set();
		}
	}

	private static void failed(Throwable error) {
		try {
			PROBLEMS.warn(LOGGER, "MDC failed; log lines may show the context of another record, or none", error);
		}
		catch (Throwable ex) {
			// The caller must not fail because of a log line.
		}
	}

}
