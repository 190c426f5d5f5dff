/**
 * Runs unchanged {@code @KafkaListener} methods as queues.
 */
@NullMarked
package io.queuestarter.internal.spring.adopt;

import org.jspecify.annotations.NullMarked;
