/**
 * Calls to Kafka's consumer: positions, pauses, and the second consumer that reads side
 * and schedule partitions.
 */
@NullMarked
package io.queuestarter.internal.engine.consumer.client;

import org.jspecify.annotations.NullMarked;
