package io.queuestarter.internal.control.jobs.model;

import java.time.Duration;

/**
 * Limits for merging dead letters.
 *
 * @param maxMerges how often one record can be merged
 * @param warnAge age of a dead letter from which a merge logs a warning, because services
 * may have forgotten its idempotency key
 */
public record MergeRules(int maxMerges, Duration warnAge) {

}
