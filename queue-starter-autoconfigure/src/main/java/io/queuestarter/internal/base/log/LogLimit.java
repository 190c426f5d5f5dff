package io.queuestarter.internal.base.log;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Limits warnings of one kind to about one in 10 seconds. <em>Thread-safe.</em>
 * <p>
 * The first event is logged at once. Later events are counted. After 10 seconds, the last
 * of them is logged with its age and the number of the others. Each suppressed event is
 * also logged at DEBUG.
 */
public final class LogLimit {

	private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

	private final LongSupplier nanoTime;

	/**
	 * Runs the delayed warning. By default this is the timer's own thread, because
	 * starting a new thread may fail under load.
	 */
	private final Executor delayedExecutor;

	/** Time from which the next event is logged at once; changed by compare-and-set. */
	private final AtomicLong nextWarningNanos;

	private final LongAdder suppressedCount = new LongAdder();

	/** Whether a delayed warning is scheduled. */
	private final AtomicBoolean pending = new AtomicBoolean();

	/** Last suppressed event. */
	private volatile @Nullable Event last;

	/**
	 * Creates a limit.
	 * @param nanoTime nanoseconds since an arbitrary origin, never decreasing
	 */
	public LogLimit(LongSupplier nanoTime) {
		this(nanoTime, CompletableFuture.delayedExecutor(INTERVAL_NANOS, TimeUnit.NANOSECONDS, Runnable::run));
	}

	LogLimit(LongSupplier nanoTime, Executor delayedExecutor) {
		this.nanoTime = nanoTime;
		this.delayedExecutor = delayedExecutor;
		this.nextWarningNanos = new AtomicLong(nanoTime.getAsLong());
	}

	/**
	 * Logs or counts an event. Never throws, even if an argument's {@code toString} does.
	 * @param text what happened, a sentence without a full stop
	 * @param arguments values for the placeholders, optionally followed by an exception
	 */
	public void warn(Logger logger, String text, @Nullable Object... arguments) {
		long nowNanos = this.nanoTime.getAsLong();
		long due = this.nextWarningNanos.get();
		if (nowNanos - due >= 0 && this.nextWarningNanos.compareAndSet(due, nowNanos + INTERVAL_NANOS)) {
			logWarning(new Event(logger, text, arguments, nowNanos), 0, this.suppressedCount.sumThenReset());
			return;
		}
		// Count first: a thread that reads the event must also see its count.
		this.suppressedCount.increment();
		this.last = new Event(logger, text, arguments, nowNanos);
		if (this.pending.compareAndSet(false, true)) {
			scheduleDelayedWarning();
		}
		log((line, values) -> logger.debug(line, values), text, arguments);
	}

	private void scheduleDelayedWarning() {
		try {
			this.delayedExecutor.execute(this::logLastSuppressed);
		}
		catch (Throwable ex) {
			// No thread available. The next event schedules the warning again.
			this.pending.set(false);
		}
	}

	/** Logs the last event of the interval. */
	private void logLastSuppressed() {
		this.pending.set(false);
		Event event = this.last;
		this.last = null;
		// Another event may have logged the count meanwhile.
		long count = (event != null) ? this.suppressedCount.sumThenReset() : 0;
		if (event != null && count > 0) {
			long nowNanos = this.nanoTime.getAsLong();
			this.nextWarningNanos.set(nowNanos + INTERVAL_NANOS);
			logWarning(event, TimeUnit.NANOSECONDS.toSeconds(nowNanos - event.nanos), count - 1);
		}
	}

	private static void logWarning(Event event, long ageSeconds, long otherCount) {
		String age = (ageSeconds > 0) ? " (logged " + ageSeconds + " s later)" : "";
		String others = (otherCount > 0) ? ", and " + otherCount + " more since the last such line" : "";
		log((line, values) -> event.logger.warn(line, values), event.text + age + others, event.arguments);
	}

	private static void log(BiConsumer<String, @Nullable Object[]> line, String text, @Nullable Object[] arguments) {
		try {
			line.accept(text, arguments);
		}
		catch (Throwable ex) {
			line.accept(text + ": {}", withExceptionNames(arguments));
		}
	}

	/** Replaces exceptions by their class names, so that no user code is called. */
	private static @Nullable Object[] withExceptionNames(@Nullable Object[] arguments) {
		@Nullable Object[] names = arguments.clone();
		for (int i = 0; i < names.length; i++) {
			Object argument = names[i];
			if (argument instanceof Throwable) {
				names[i] = argument.getClass().getName();
			}
		}
		return names;
	}

	private record Event(Logger logger, String text, @Nullable Object[] arguments, long nanos) {

	}

}
