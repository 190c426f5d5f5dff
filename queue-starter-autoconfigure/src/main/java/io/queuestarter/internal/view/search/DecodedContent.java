package io.queuestarter.internal.view.search;

import org.jspecify.annotations.Nullable;

/**
 * The key and payload of a record for operators, as the queue's deserializers read them.
 * They are shown beside the stored bytes, and are masked and shortened in the same way.
 *
 * @param key the key, or {@code null} if there is only the stored form
 * @param payload the payload, or {@code null} if there is only the stored form
 * @param truncated whether only the first part of the payload is shown
 * @param problem why the payload or the key is not decoded, or {@code null}
 */
public record DecodedContent(@Nullable String key, @Nullable String payload, boolean truncated,
		@Nullable String problem) {
}
