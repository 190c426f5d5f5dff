/**
 * Searches dead letters and determines which are resolved.
 */
@NullMarked
package io.queuestarter.internal.control.browse;

import org.jspecify.annotations.NullMarked;
