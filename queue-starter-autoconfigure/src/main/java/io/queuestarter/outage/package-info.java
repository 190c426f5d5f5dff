/**
 * The state of a circuit breaker, as endpoints show it.
 */
@NullMarked
package io.queuestarter.outage;

import org.jspecify.annotations.NullMarked;
