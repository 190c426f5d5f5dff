/**
 * Holds records that cannot run yet. They are parked in memory, or moved to side and
 * schedule topics, or their content is dropped and later fetched from Kafka again.
 */
@NullMarked
package io.queuestarter.internal.engine.waiting;

import org.jspecify.annotations.NullMarked;
