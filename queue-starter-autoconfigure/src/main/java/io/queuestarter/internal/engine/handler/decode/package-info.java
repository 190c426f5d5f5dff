/**
 * Turns the bytes of a record into the arguments of its handler.
 */
@NullMarked
package io.queuestarter.internal.engine.handler.decode;

import org.jspecify.annotations.NullMarked;
