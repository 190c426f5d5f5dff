/**
 * Reads which dead letters are resolved, and which a dead-letter listener has finished.
 */
@NullMarked
package io.queuestarter.internal.control.browse.resolved;

import org.jspecify.annotations.NullMarked;
