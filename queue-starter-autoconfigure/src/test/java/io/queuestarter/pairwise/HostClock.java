package io.queuestarter.pairwise;

import java.time.Duration;
import java.time.Instant;
import java.util.function.BooleanSupplier;

import io.queuestarter.internal.base.clock.TimeSource;

/**
 * The clock of one instance, which may differ from that of the world and its cluster.
 */
final class HostClock implements TimeSource {

	/** By how much it is ahead. */
	long offsetMillis;

	/** Runs instead of a wait. */
	Runnable onSleep = () -> {
	};

	/** The highest time that it showed before a jump. */
	private Instant highest = Instant.MIN;

	private int setBacks;

	private final World world;

	HostClock(World world) {
		this.world = world;

	}

	void set(long millis) {
		if (millis < this.offsetMillis) {
			this.highest = now();
			this.setBacks++;
		}
		this.offsetMillis = millis;
	}

	/** For a Kafka client that is created now: whether its timers stand still. */
	BooleanSupplier standstill() {
		int before = this.setBacks;
		return () -> this.setBacks > before && now().isBefore(this.highest);
	}

	@Override
	public long nanoTime() {
		return this.world.nanoTime();
	}

	@Override
	public void sleep(Duration duration) {
		this.onSleep.run();
	}

	@Override
	public Instant now() {
		return this.world.now().plusMillis(this.offsetMillis);
	}

}
