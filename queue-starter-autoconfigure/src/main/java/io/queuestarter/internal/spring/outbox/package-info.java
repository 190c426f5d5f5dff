/**
 * Stores records in the application's transaction, and relays them to Kafka when they are
 * committed and due.
 */
@NullMarked
package io.queuestarter.internal.spring.outbox;

import org.jspecify.annotations.NullMarked;
