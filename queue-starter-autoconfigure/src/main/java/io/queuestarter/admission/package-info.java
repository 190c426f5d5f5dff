/**
 * Decides whether a record runs, waits, moves or is skipped.
 */
@NullMarked
package io.queuestarter.admission;

import org.jspecify.annotations.NullMarked;
