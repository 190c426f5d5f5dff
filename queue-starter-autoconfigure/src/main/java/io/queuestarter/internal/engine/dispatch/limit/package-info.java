/**
 * Lowers and raises the number of tasks in flight.
 */
@NullMarked
package io.queuestarter.internal.engine.dispatch.limit;

import org.jspecify.annotations.NullMarked;
