package io.queuestarter.internal.engine.dispatch;

import java.util.concurrent.ScheduledExecutorService;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * What a {@link Dispatcher} needs in order to give a worker several quick tasks at once.
 *
 * @param hasSucceeded whether a task that has just run lets its worker go on
 * @param nanoTime measures how long the tasks take
 * @param timer takes back the tasks that wait behind a slow one; must not be blocked
 */
public record RunRules<T>(Predicate<T> hasSucceeded, LongSupplier nanoTime, ScheduledExecutorService timer) {

}
