/**
 * Finds the class that a record's type header names, and decides whether it is read as
 * that class.
 */
@NullMarked
package io.queuestarter.internal.engine.handler.decode.type;

import org.jspecify.annotations.NullMarked;
