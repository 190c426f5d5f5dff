/**
 * Adapts the number of tasks in flight to timeouts, refusals and throughput, so that the
 * queue does not overload the services that its handler calls.
 */
@NullMarked
package io.queuestarter.internal.engine.dispatch.limit;

import org.jspecify.annotations.NullMarked;
