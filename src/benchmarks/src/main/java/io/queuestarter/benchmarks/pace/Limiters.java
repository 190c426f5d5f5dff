package io.queuestarter.benchmarks.pace;

import java.util.concurrent.TimeUnit;
import java.util.function.Function;

import com.netflix.concurrency.limits.Limit;
import com.netflix.concurrency.limits.limit.AIMDLimit;
import com.netflix.concurrency.limits.limit.Gradient2Limit;
import com.netflix.concurrency.limits.limit.VegasLimit;
import com.netflix.concurrency.limits.limit.WindowedLimit;

import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.limit.ConcurrencyLimit;

/**
 * The limiters that are compared. Those of other projects have their default settings,
 * with a start of 20 and the queue's maximum.
 */
enum Limiters implements Function<Dispatcher<?>, Limiter> {

	/** The queue's adaptive limit. */
	ADAPTIVE("adaptive", Adaptive::new),

	/** The maximum, whatever happens. */
	FIXED("fixed 250", fixed(Instance.MAX_IN_FLIGHT)),

	/** Grows until calls time out. */
	AIMD("AIMD",
			(dispatcher) -> new Library(dispatcher,
					AIMDLimit.newBuilder()
						.initialLimit(Library.START)
						.maxLimit(Instance.MAX_IN_FLIGHT)
						.timeout(Simulation.Calls.USUAL.timeoutMillis(), TimeUnit.MILLISECONDS)
						.build())),

	/** Compares the duration of calls with the lowest that it has seen. */
	VEGAS("Vegas", (dispatcher) -> new Library(dispatcher, WindowedLimit.newBuilder()
		.build(VegasLimit.newBuilder().initialLimit(Library.START).maxConcurrency(Instance.MAX_IN_FLIGHT).build()))),

	/** Compares the duration of calls with its long-term average. */
	GRADIENT2("Gradient2",
			(dispatcher) -> new Library(dispatcher,
					WindowedLimit.newBuilder()
						.build(Gradient2Limit.newBuilder()
							.initialLimit(Library.START)
							.maxConcurrency(Instance.MAX_IN_FLIGHT)
							.build())));

	private final String title;

	private final Function<Dispatcher<?>, Limiter> limiter;

	Limiters(String title, Function<Dispatcher<?>, Limiter> limiter) {
		this.title = title;
		this.limiter = limiter;
	}

	String title() {
		return this.title;
	}

	@Override
	public Limiter apply(Dispatcher<?> dispatcher) {
		return this.limiter.apply(dispatcher);
	}

	static Function<Dispatcher<?>, Limiter> fixed(int limit) {
		return (dispatcher) -> {
			dispatcher.limit(limit);
			return (startNanos, nowNanos, inFlight, succeeded) -> {
			};
		};
	}

	private static final class Adaptive implements Limiter {

		private final ConcurrencyLimit concurrencyLimit;

		Adaptive(Dispatcher<?> dispatcher) {
			this.concurrencyLimit = new ConcurrencyLimit(dispatcher, true, 0);
		}

		@Override
		public void ended(long startNanos, long nowNanos, int inFlight, boolean succeeded) {
			if (succeeded) {
				this.concurrencyLimit.succeeded(startNanos, nowNanos);
			}
			else {
				this.concurrencyLimit.timedOut(this.concurrencyLimit.noteTimeout(startNanos, nowNanos), startNanos,
						nowNanos);
			}
		}

		@Override
		public void share(double share) {
			this.concurrencyLimit.share(share, 0);
		}

		@Override
		public void look(long clockMillis, long nowNanos) {
			this.concurrencyLimit.update(clockMillis, nowNanos);
		}

	}

	private static final class Library implements Limiter {

		static final int START = 20;

		private final Dispatcher<?> dispatcher;

		private final Limit limit;

		Library(Dispatcher<?> dispatcher, Limit limit) {
			this.dispatcher = dispatcher;
			this.limit = limit;
			dispatcher.limit(limit.getLimit());
		}

		@Override
		public void ended(long startNanos, long nowNanos, int inFlight, boolean succeeded) {
			this.limit.onSample(startNanos, nowNanos - startNanos, inFlight, !succeeded);
			if (this.limit.getLimit() != this.dispatcher.limit()) {
				this.dispatcher.limit(this.limit.getLimit());
			}
		}

	}

}
