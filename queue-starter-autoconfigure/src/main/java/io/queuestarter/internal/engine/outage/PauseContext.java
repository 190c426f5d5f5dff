package io.queuestarter.internal.engine.outage;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.log.LogLimit;

/**
 * What all outage pauses of a lane share.
 *
 * @param onChange is called with {@code true} when a pause outlasts its first trial, and
 * with {@code false} when such a pause ends. The lane uses it to resume with a low limit.
 * @param laneTime a clock that stops while an operator pauses the lane
 * @param faultsInARow records that have failed without an outage since the lane's last
 * success. A broken handler fails for all circuit keys, none of which may have enough
 * records for a pause.
 * @param failingKeys the keys that have failed since that success
 */
record PauseContext(OutageSettings settings, TimeSource time, LogLimit pauseLogLimit, LogLimit faultLogLimit,
		Consumer<Boolean> onChange, Supplier<Stopwatch> laneTime, AtomicInteger faultsInARow, FailingKeys failingKeys) {

}
