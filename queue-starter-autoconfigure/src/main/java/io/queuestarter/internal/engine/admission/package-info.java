/**
 * Decides whether a record runs, waits, moves or is skipped.
 */
@NullMarked
package io.queuestarter.internal.engine.admission;

import org.jspecify.annotations.NullMarked;
