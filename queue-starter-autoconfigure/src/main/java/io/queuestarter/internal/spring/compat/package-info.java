/**
 * Maps the names of earlier releases to the current behaviour.
 */
@NullMarked
package io.queuestarter.internal.spring.compat;

import org.jspecify.annotations.NullMarked;
