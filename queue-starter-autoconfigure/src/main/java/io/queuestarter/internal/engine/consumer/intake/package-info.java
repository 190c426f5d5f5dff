/**
 * Takes polled records into their ledgers, within the limits and by priority.
 */
@NullMarked
package io.queuestarter.internal.engine.consumer.intake;

import org.jspecify.annotations.NullMarked;
