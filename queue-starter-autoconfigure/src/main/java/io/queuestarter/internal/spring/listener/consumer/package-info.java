/**
 * Creates the Kafka consumers of a queue with the application's factory, deserializers
 * and interceptors.
 */
@NullMarked
package io.queuestarter.internal.spring.listener.consumer;

import org.jspecify.annotations.NullMarked;
