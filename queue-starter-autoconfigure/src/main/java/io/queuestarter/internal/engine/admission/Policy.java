package io.queuestarter.internal.engine.admission;

import java.util.function.BooleanSupplier;

import io.queuestarter.internal.engine.waiting.Routes;
import io.queuestarter.setting.QueueProperties;

/**
 * What the rules know of their queue.
 *
 * @param group its consumer group
 * @param settings its settings
 * @param foreignRoutes dead-letter topic of the records of lanes that are not served
 * @param hasNoRate whether this instance has no share of the group's rate now
 * @param neighbours the rule for its topic pattern
 * @param defaultLane index of its default lane, or -1 if this instance does not serve it
 * @param followsSchedules whether the header of a schedule counts
 * @param readsLetters whether it runs a dead-letter listener
 */
public record Policy(String group, QueueProperties settings, Routes foreignRoutes, BooleanSupplier hasNoRate,
		NeighbourRule neighbours, int defaultLane, boolean followsSchedules, boolean readsLetters) {
}
