/**
 * Checks each request to the endpoints, and decides which form and content its answer
 * has.
 */
@NullMarked
package io.queuestarter.internal.actuate.guard;

import org.jspecify.annotations.NullMarked;
