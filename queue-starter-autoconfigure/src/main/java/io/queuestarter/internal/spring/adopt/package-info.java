/**
 * Runs unchanged {@code @KafkaListener} methods as queues. Such a listener is
 * <em>adopted</em>; a listener that Spring Kafka runs itself is <em>plain</em>. Start
 * with {@code ListenerAdoption}, and see ADR 11 for the reasons.
 */
@NullMarked
package io.queuestarter.internal.spring.adopt;

import org.jspecify.annotations.NullMarked;
