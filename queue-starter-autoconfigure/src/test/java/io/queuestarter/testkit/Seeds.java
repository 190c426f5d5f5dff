package io.queuestarter.testkit;

import java.util.SplittableRandom;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Randomness of tests. The seed is fixed, unless {@code -Dqueue.seed=<seed>} names
 * another.
 */
public final class Seeds {

	private static final Logger LOGGER = LoggerFactory.getLogger(Seeds.class);

	private Seeds() {
	}

	public static SplittableRandom random(String test) {
		long seed = Long.getLong("queue.seed", 1);
		LOGGER.info("{} runs with -Dqueue.seed={}", test, seed);
		return new SplittableRandom(seed);
	}

}
