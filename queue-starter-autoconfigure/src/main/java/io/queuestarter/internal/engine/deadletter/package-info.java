/**
 * Writes records to dead-letter topics, side topics and topics of other lanes.
 */
@NullMarked
package io.queuestarter.internal.engine.deadletter;

import org.jspecify.annotations.NullMarked;
