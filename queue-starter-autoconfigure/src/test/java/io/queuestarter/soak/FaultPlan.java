package io.queuestarter.soak;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

import io.queuestarter.soak.check.FaultKind;

/**
 * The endless series of faults that a seed chooses. Each round has every kind once, in a
 * random order.
 */
final class FaultPlan {

	private final List<FaultKind> restOfRound = new ArrayList<>();

	private final SplittableRandom random;

	FaultPlan(long seed) {
		this.random = new SplittableRandom(seed);
	}

	Step next() {
		if (this.restOfRound.isEmpty()) {
			this.restOfRound.addAll(List.of(FaultKind.values()));
		}
		FaultKind kind = this.restOfRound.remove(this.random.nextInt(this.restOfRound.size()));
		int target = this.random.nextInt((kind == FaultKind.KILL_INSTANCE) ? 1 : 0, 3);
		int seconds = this.random.nextInt(kind.longestSeconds() / 5, kind.longestSeconds() + 1);
		int calmSeconds = (kind == FaultKind.MERGE_LETTERS) ? this.random.nextInt(1, 6) : this.random.nextInt(10, 41);
		return new Step(kind, target, seconds, calmSeconds);
	}

	/**
	 * One fault.
	 *
	 * @param kind what happens
	 * @param target the index of the instance or broker
	 * @param seconds how long the fault lasts
	 * @param calmSeconds the time from its repair to the next fault
	 */
	record Step(FaultKind kind, int target, int seconds, int calmSeconds) {
	}

}
