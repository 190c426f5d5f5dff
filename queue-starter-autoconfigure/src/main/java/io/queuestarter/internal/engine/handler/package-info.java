/**
 * Calls the handler for one attempt or a batch: deserializes the record, resolves the
 * arguments, awaits the result and classifies failures.
 */
@NullMarked
package io.queuestarter.internal.engine.handler;

import org.jspecify.annotations.NullMarked;
