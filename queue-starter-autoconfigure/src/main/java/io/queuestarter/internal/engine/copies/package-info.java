/**
 * Writes copies of records to dead-letter, side and schedule topics, and to the topics of
 * other lanes.
 */
@NullMarked
package io.queuestarter.internal.engine.copies;

import org.jspecify.annotations.NullMarked;
