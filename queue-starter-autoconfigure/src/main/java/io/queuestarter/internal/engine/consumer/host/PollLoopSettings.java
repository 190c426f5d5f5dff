package io.queuestarter.internal.engine.consumer.host;

import java.time.Duration;

/**
 * The settings of a queue that its consumers need, and that never change.
 *
 * @param commitInterval time between two regular commits
 * @param drainTimeout maximum wait for records in flight when the queue stops
 * @param rebalanceTimeout maximum wait for them when partitions are revoked
 * @param revokesBeforeCommit whether the application's rebalance listener learns of a
 * revocation before the last commit, so that it can still acknowledge records
 */
public record PollLoopSettings(Duration commitInterval, Duration drainTimeout, Duration rebalanceTimeout,
		boolean revokesBeforeCommit) {
}
