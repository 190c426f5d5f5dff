/**
 * Counts unresolved dead letters by exception and reason.
 */
@NullMarked
package io.queuestarter.internal.control.browse.count;

import org.jspecify.annotations.NullMarked;
