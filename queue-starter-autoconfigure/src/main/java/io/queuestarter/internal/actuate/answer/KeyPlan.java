package io.queuestarter.internal.actuate.answer;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

/**
 * The records that an action on keys or on a tenant covers. In a plan for all failing
 * keys or for a tenant, the components that describe one key are {@code null}.
 *
 * @param partition name of the source partition
 * @param key the whole key, hidden and masked as usual; {@code null} for the records
 * without a key
 * @param keyEncoding {@code base64}, or {@code null} for text
 * @param lane lane of the records
 * @param firstOffset offset of the first record
 * @param lastOffset offset up to which the key's records are covered; later ones run
 * @param keys number of keys
 * @param records number of unfinished records among them
 * @param estimated whether that number may be wrong
 * @param planId id with which the same action executes the plan
 * @param expiresAt when that id expires
 */
public record KeyPlan(@Nullable String partition, @Nullable String key, @Nullable String keyEncoding,
		@Nullable String lane, @Nullable Long firstOffset, @Nullable Long lastOffset, int keys, long records,
		boolean estimated, String planId, Instant expiresAt) {

}
