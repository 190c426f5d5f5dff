/**
 * Slots, rates and memory that a queue may use on this instance.
 */
@NullMarked
package io.queuestarter.internal.engine.queue.limits;

import org.jspecify.annotations.NullMarked;
