package io.queuestarter.pairwise;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The rule that a key is free only when its call has returned, whatever has become of the
 * attempt, its slot and its record. An instance that stops in an orderly way excuses
 * nothing.
 */
final class RunningCalls {

	private final Rules rules;

	private final List<Handler.Run> running = new ArrayList<>();

	/**
	 * The calls of instances that may have lost their partitions: reference/limits.md,
	 * "Order".
	 */
	private final Set<Handler.Run> disowned = new HashSet<>();

	RunningCalls(Rules rules) {
		this.rules = rules;
	}

	void started(List<Handler.Run> call) {
		update();
		for (Handler.Run run : call) {
			List<Object> key = this.rules.orderKey(run.trip());
			for (Handler.Run other : (key != null) ? this.running : List.<Handler.Run>of()) {
				this.rules.require(
						!key.equals(this.rules.orderKey(other.trip()))
								|| (other.instance() != run.instance() && this.disowned.contains(other)),
						"Order: %s runs beside %s", run.trip(), other.trip());
			}
		}
		call.stream().filter((run) -> this.rules.orderKey(run.trip()) != null).forEach(this.running::add);
	}

	/** Called at each step. */
	void update() {
		this.running.removeIf(Handler.Run::hasReturned);
		this.disowned.removeIf(Handler.Run::hasReturned);
		for (Handler.Run run : this.running) {
			if (run.instance().member.isCutOff || run.instance().member.isBroken) {
				this.disowned.add(run);
			}
		}
	}

	/** The calls that still run, although their attempts have ended. */
	Stream<Handler.Run> late() {
		return this.running.stream().filter((run) -> run.isOver() && !run.hasReturned());
	}

}
