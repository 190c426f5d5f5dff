/**
 * Decides whether a record may start: the gate of a lane asks its limits about the
 * record's scope. Pure Java.
 */
@NullMarked
package io.queuestarter.internal.engine.gate;

import org.jspecify.annotations.NullMarked;
