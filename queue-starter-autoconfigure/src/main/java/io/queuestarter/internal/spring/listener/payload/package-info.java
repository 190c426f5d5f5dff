/**
 * Converts records to the types that a handler takes.
 */
@NullMarked
package io.queuestarter.internal.spring.listener.payload;

import org.jspecify.annotations.NullMarked;
