/**
 * Chooses how Micrometer observes adopted listeners: plain {@code @KafkaListener}s that
 * run as queues.
 */
@NullMarked
package io.queuestarter.internal.spring.observe;

import org.jspecify.annotations.NullMarked;
