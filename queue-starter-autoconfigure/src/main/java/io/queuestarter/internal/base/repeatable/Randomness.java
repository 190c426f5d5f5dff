package io.queuestarter.internal.base.repeatable;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.UUID;
import java.util.random.RandomGenerator;

/**
 * Source of ids and random waits. A simulation gives it a seed. <em>Thread-safe if its
 * generator is.</em>
 *
 * @param generator draws the numbers
 */
public record Randomness(RandomGenerator generator) {

	/** Its ids differ between all processes. */
	public static final Randomness SYSTEM = new Randomness(new SecureRandom());

	/** A new id, in the form of a UUID. */
	public String newId() {
		return new UUID(this.generator.nextLong(), this.generator.nextLong()).toString();
	}

	/** A time of at least {@code least}, and less than {@code most}. */
	public Duration millisBetween(long least, long most) {
		return Duration.ofMillis(this.generator.nextLong(least, most));
	}

}
