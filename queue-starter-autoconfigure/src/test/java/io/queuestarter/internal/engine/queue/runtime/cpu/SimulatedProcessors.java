package io.queuestarter.internal.engine.queue.runtime.cpu;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

import io.queuestarter.internal.engine.dispatch.CallGate;

/** The real limit on the processors of one lane, whose samples a simulation takes. */
public final class SimulatedProcessors {

	private final ProcessorWatch watch;

	private final LaneGate gate;

	public SimulatedProcessors(int count, Duration timeout) {
		this.watch = new ProcessorWatch(count, () -> 0, (sampler) -> new Thread());
		this.gate = this.watch.add(new WatchedLane(false, () -> false, () -> timeout, () -> true));
	}

	public boolean allowsCall(int running) {
		return this.gate.allowed(1, running) > 0;
	}

	public CallGate.Worker beginCall(BooleanSupplier computes) {
		this.gate.callBegins();
		return this.gate.enter(() -> computes.getAsBoolean() ? Activity.RUNS : Activity.WAITS);
	}

	public void sample(long millis) {
		this.watch.sample(TimeUnit.MILLISECONDS.toNanos(millis));
	}

}
