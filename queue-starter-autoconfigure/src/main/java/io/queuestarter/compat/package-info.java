/**
 * Maps the names of earlier releases to the current behaviour.
 */
@NullMarked
package io.queuestarter.compat;

import org.jspecify.annotations.NullMarked;
