package io.queuestarter.internal.engine.admission;

import java.util.function.BooleanSupplier;

import io.queuestarter.internal.base.setting.Foreign;
import io.queuestarter.internal.engine.waiting.Routes;
import io.queuestarter.setting.QueueProperties;

/**
 * The settings of a queue from which {@link Admission} builds its rules.
 *
 * @param group consumer group of the queue
 * @param settings properties of the queue
 * @param onUnknownLane what happens to a record whose header names no lane
 * @param foreignRoutes dead-letter topic of the records of lanes that this instance does
 * not serve
 * @param hasNoRate whether this instance has no share of the group's rate limit now
 * @param neighbours skips copies that other groups write to topics that match the topic
 * pattern
 * @param defaultLane index of the default lane, or -1 if this instance does not serve it
 * @param followsSchedules whether records of a source topic wait for the due time in
 * their header
 * @param maySeek whether the application can seek, in order to run records again
 */
public record AdmissionSettings(String group, QueueProperties settings, Foreign onUnknownLane, Routes foreignRoutes,
		BooleanSupplier hasNoRate, NeighbourRule neighbours, int defaultLane, boolean followsSchedules,
		boolean maySeek) {
}
