package io.queuestarter.benchmarks.pace;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.TaskQueue;

/**
 * An instance of an application, with the real dispatcher.
 */
final class Instance {

	static final int MAX_IN_FLIGHT = 250;

	private static final int BUFFER = 200;

	private final Simulation simulation;

	private final ArrayDeque<Runnable> workers = new ArrayDeque<>();

	private final Dispatcher<Call> dispatcher;

	private final TaskQueue<Call> queue;

	private final Limiter limiter;

	private final long clockNanos;

	/** Calls in the order of their start. */
	private final ArrayDeque<Call> calls = new ArrayDeque<>();

	private long succeeded;

	Instance(Simulation simulation, Function<Dispatcher<?>, Limiter> limiter, long clockNanos, double share) {
		this.simulation = simulation;
		this.dispatcher = new Dispatcher<>(MAX_IN_FLIGHT, BUFFER / 2, this.workers::add, this::start, this::refill);
		this.queue = this.dispatcher.open(0);
		this.limiter = limiter.apply(this.dispatcher);
		this.limiter.share(share);
		this.clockNanos = clockNanos;
	}

	void submit() {
		this.queue.submit(new Call(this));
		work();
	}

	private void refill() {
		if (this.simulation.phase().traffic() == 0) {
			List<Call> more = new ArrayList<>(BUFFER);
			for (int i = this.dispatcher.waiting(); i < BUFFER; i++) {
				more.add(new Call(this));
			}
			this.queue.submit(more);
		}
	}

	void work() {
		for (Runnable worker = this.workers.poll(); worker != null; worker = this.workers.poll()) {
			worker.run();
		}
	}

	private boolean start(Call call, int slot) {
		call.slot = slot;
		call.startNanos = this.simulation.nanos();
		this.calls.add(call);
		this.simulation.service().accept(call);
		return false;
	}

	void answered(Call call) {
		if (!call.ended) {
			this.succeeded++;
			end(call, true);
		}
	}

	private void end(Call call, boolean hasSucceeded) {
		call.ended = true;
		this.limiter.ended(call.startNanos, this.simulation.nanos(), this.dispatcher.inFlight(), hasSucceeded);
		this.dispatcher.release(call.slot);
		work();
	}

	/** Times out calls, as the settler does. */
	void look() {
		refill();
		long now = this.simulation.nanos();
		long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(this.simulation.calls().timeoutMillis());
		while (!this.calls.isEmpty()
				&& (this.calls.peek().ended || now - this.calls.peek().startNanos > timeoutNanos)) {
			Call call = this.calls.remove();
			if (!call.ended) {

				end(call, false);
			}
		}
		this.limiter.look(TimeUnit.NANOSECONDS.toMillis(now + this.clockNanos), now);
		work();
	}

	long succeeded() {
		return this.succeeded;
	}

	int limit() {
		return this.dispatcher.limit();
	}

}
