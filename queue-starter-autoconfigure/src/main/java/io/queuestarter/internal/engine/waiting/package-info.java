/**
 * Where records wait: in memory until they are woken, in side and schedule topics, or in
 * their own log.
 */
@NullMarked
package io.queuestarter.internal.engine.waiting;

import org.jspecify.annotations.NullMarked;
