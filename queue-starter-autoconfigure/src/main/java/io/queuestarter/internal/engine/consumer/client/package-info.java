/**
 * Calls to Kafka's consumer: positions, pauses, and the reader beside a member.
 */
@NullMarked
package io.queuestarter.internal.engine.consumer.client;

import org.jspecify.annotations.NullMarked;
