/**
 * Schedules tasks on worker threads: orders them by key, asks the gate, and lets scopes
 * and partitions take turns. Pure Java.
 */
@NullMarked
package io.queuestarter.internal.engine.dispatch;

import org.jspecify.annotations.NullMarked;
