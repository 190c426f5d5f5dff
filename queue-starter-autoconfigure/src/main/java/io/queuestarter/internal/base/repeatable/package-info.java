/**
 * Keeps chance out of the order of events, so that a simulation repeats exactly.
 */
@NullMarked
package io.queuestarter.internal.base.repeatable;

import org.jspecify.annotations.NullMarked;
