/**
 * Schedules tasks on worker threads: limits the tasks in flight, orders them by key and
 * lets partitions take turns. Pure Java.
 */
@NullMarked
package io.queuestarter.internal.engine.dispatch;

import org.jspecify.annotations.NullMarked;
