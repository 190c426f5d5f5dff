/**
 * Deadlines and back-offs, and clocks that jump or differ from that of the brokers.
 */
@NullMarked
package io.queuestarter.internal.base.clock;

import org.jspecify.annotations.NullMarked;
