package io.queuestarter.internal.control.jobs.model;

import java.time.Duration;

/**
 * Limits for merging dead letters.
 *
 * @param maxMerges how often each can be merged
 * @param warnAge age from which a merge logs a warning
 */
public record MergeRules(int maxMerges, Duration warnAge) {

}
