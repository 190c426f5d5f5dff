/**
 * Reads spans of dead-letter topics, and the letters in them.
 */
@NullMarked
package io.queuestarter.internal.control.browse.scan;

import org.jspecify.annotations.NullMarked;
