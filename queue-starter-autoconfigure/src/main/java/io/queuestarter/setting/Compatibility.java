package io.queuestarter.setting;

import org.jspecify.annotations.Nullable;

/**
 * The properties under {@code kafka-queue.compatibility}. Where releases of this library
 * behave differently, they let an application choose the behaviour.
 *
 * @param sendTransaction Whether all sends of a handler are one Kafka transaction, if the
 * application has a transaction manager for Kafka. If unset, they are, and startup warns.
 * @param interceptorsSeeBytes Whether each 'ConsumerInterceptor' gets the polled bytes
 * instead of decoded records. If unset, it gets decoded records, and startup warns of one
 * that may expect bytes.
 * @param spacesInGroup Whether the group of a queue may begin or end with a space, or
 * contain invisible characters.
 * @since 0.1.0
 */
public record Compatibility(@Nullable Boolean sendTransaction, @Nullable Boolean interceptorsSeeBytes,
		boolean spacesInGroup) {

}
