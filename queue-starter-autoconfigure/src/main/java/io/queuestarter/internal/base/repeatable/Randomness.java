package io.queuestarter.internal.base.repeatable;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.UUID;
import java.util.random.RandomGenerator;

/**
 * Source of ids and random waits. A simulated test passes a generator with a seed, so
 * that its run can be repeated. <em>Thread-safe if its generator is.</em>
 */
public record Randomness(RandomGenerator generator) {

	/** The source for production, whose ids differ between all processes. */
	public static final Randomness SYSTEM = new Randomness(new SecureRandom());

	/** A new id, in the form of a UUID. */
	public String newId() {
		return new UUID(this.generator.nextLong(), this.generator.nextLong()).toString();
	}

	/**
	 * Returns a random duration of at least {@code minMillis}, and less than {@code
	 * maxMillis}.
	 */
	public Duration millisBetween(long minMillis, long maxMillis) {
		return Duration.ofMillis(this.generator.nextLong(minMillis, maxMillis));
	}

}
