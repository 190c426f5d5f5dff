/**
 * Not for applications. Five parts, of which each uses only those before it: base,
 * engine, control, view, spring.
 */
@NullMarked
package io.queuestarter.internal;

import org.jspecify.annotations.NullMarked;
