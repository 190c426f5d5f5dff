/**
 * The entry point for searching and counting dead letters.
 */
@NullMarked
package io.queuestarter.internal.control.browse;

import org.jspecify.annotations.NullMarked;
