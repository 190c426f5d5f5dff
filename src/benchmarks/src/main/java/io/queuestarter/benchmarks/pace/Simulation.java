package io.queuestarter.benchmarks.pace;

import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

import io.queuestarter.internal.engine.dispatch.Dispatcher;

/**
 * Instances of an application that call one service, in virtual time. The same seed gives
 * the same result.
 */
final class Simulation {

	private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

	private final PriorityQueue<Event> events = new PriorityQueue<>();

	private final Random random;

	private final List<Instance> instances = new ArrayList<>();

	private final List<Phase> phases;

	private final Service service;

	private final Calls calls;

	private final List<Second> seconds = new ArrayList<>();

	private Phase phase;

	private long nanos;

	private long sequence;

	private long succeeded;

	Simulation(Setting setting, List<Phase> phases, Function<Dispatcher<?>, Limiter> limiter, long seed) {
		this.random = new Random(seed);
		this.phases = phases;
		this.calls = setting.calls();
		this.phase = phases.get(0);
		this.service = new Service(this, new Random(seed + 1), setting.contention(), this.phase);
		for (int i = 0; i < setting.instances(); i++) {
			long skew = (long) (this.random.nextDouble() * setting.clockSkewMillis() * 1e6);
			this.instances.add(new Instance(this, limiter, skew, 1.0 / setting.instances()));
		}
	}

	/** Runs all phases and returns what happened in each second. */
	List<Second> run() {
		for (Instance instance : this.instances) {
			look(instance, (long) (this.random.nextDouble() * LOOK_NANOS));
		}
		long end = 0;
		for (Phase next : this.phases) {
			this.phase = next;
			this.service.enter(next);
			if (next.traffic() > 0) {
				arrive(next);
			}
			for (int second = 0; second < next.seconds(); second++) {
				end += SECOND;
				while (this.events.element().nanos < end) {
					Event event = this.events.remove();
					this.nanos = event.nanos;
					event.action.run();
				}
				note();
			}
		}
		return this.seconds;
	}

	private void note() {
		long total = this.instances.stream().mapToLong(Instance::succeeded).sum();
		this.seconds
			.add(new Second(this.phase, total - this.succeeded, this.instances.stream().map(Instance::limit).toList()));
		this.succeeded = total;
	}

	private void look(Instance instance, long delay) {
		after(delay, () -> {
			instance.look();
			look(instance, LOOK_NANOS);
		});
	}

	private void arrive(Phase current) {
		after((long) (-Math.log(1 - this.random.nextDouble()) * SECOND / current.traffic()), () -> {
			if (this.phase == current) {
				this.instances.get(this.random.nextInt(this.instances.size())).submit();
				arrive(current);
			}
		});
	}

	void after(long delay, Runnable action) {
		this.events.add(new Event(this.nanos + delay, this.sequence++, action));
	}

	long nanos() {
		return this.nanos;
	}

	Phase phase() {
		return this.phase;
	}

	Service service() {
		return this.service;
	}

	Calls calls() {
		return this.calls;
	}

	/**
	 * How long calls take if they do not wait.
	 *
	 * @param millis mean time
	 * @param randomPart part of it that is distributed exponentially
	 * @param timeoutMillis time after which the caller leaves
	 */
	record Calls(int millis, double randomPart, long timeoutMillis) {

		static final Calls USUAL = new Calls(50, 0.5, 10_000);

		double nanos(Random random) {
			return 1e6 * this.millis * (1 - this.randomPart - this.randomPart * Math.log(1 - random.nextDouble()));
		}

	}

	/**
	 * What is the same for all phases.
	 *
	 * @param instances number of instances
	 * @param contention by how much as many waiting calls as workers slow each call down
	 * @param clockSkewMillis greatest difference of the instances' clocks
	 * @param calls how long calls take
	 */
	record Setting(int instances, double contention, int clockSkewMillis, Calls calls) {

		Setting(int instances, double contention, int clockSkewMillis) {
			this(instances, contention, clockSkewMillis, Calls.USUAL);
		}

	}

	/**
	 * What happened in a second.
	 *
	 * @param phase its phase
	 * @param records number of processed records
	 * @param limits limit of each instance at its end
	 */
	record Second(Phase phase, long records, List<Integer> limits) {

	}

	private record Event(long nanos, long sequence, Runnable action) implements Comparable<Event> {

		@Override
		public int compareTo(Event other) {
			int order = Long.compare(this.nanos, other.nanos);
			return (order != 0) ? order : Long.compare(this.sequence, other.sequence);
		}

	}

}
