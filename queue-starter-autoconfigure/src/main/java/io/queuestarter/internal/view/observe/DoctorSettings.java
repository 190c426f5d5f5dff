package io.queuestarter.internal.view.observe;

import java.time.Duration;

/**
 * Interval and thresholds of the queue health checks.
 *
 * @param interval time between two checks
 * @param retentionShare share of the topic's retention, above 0 and at most 1, after
 * which an unsettled record is reported
 * @param commitsFailing time without a successful commit after which failing commits are
 * reported
 * @param watermarkStuck time after which a partition with lag but no progress is reported
 */
public record DoctorSettings(Duration interval, double retentionShare, Duration commitsFailing,
		Duration watermarkStuck) {

}
