package io.queuestarter.benchmarks.pace;

import java.util.ArrayDeque;
import java.util.Random;

/**
 * A service with a number of workers and a queue in front of them. Waiting calls slow it
 * down, as they take memory and locks.
 */
final class Service {

	private final Simulation simulation;

	private final Random random;

	/** By how much as many waiting calls as workers slow each call down. */
	private final double contention;

	private final ArrayDeque<Call> waiting = new ArrayDeque<>();

	private int working;

	private Phase phase;

	Service(Simulation simulation, Random random, double contention, Phase phase) {
		this.simulation = simulation;
		this.random = random;
		this.contention = contention;
		this.phase = phase;
	}

	void enter(Phase next) {
		this.phase = next;
		work();
	}

	void accept(Call call) {
		this.waiting.add(call);
		work();
	}

	private void work() {
		while (this.working < this.phase.workers() && !this.waiting.isEmpty()) {
			Call call = this.waiting.remove();
			this.working++;
			double nanos = this.simulation.calls().nanos(this.random);
			if (this.random.nextDouble() < this.phase.slow()) {
				nanos *= 10;
			}
			nanos *= 1 + this.contention * this.waiting.size() / this.phase.workers();
			this.simulation.after((long) nanos, () -> {
				this.working--;
				work();
				call.answered();
			});
		}
	}

}
