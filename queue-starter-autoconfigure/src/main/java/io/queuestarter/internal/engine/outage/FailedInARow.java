package io.queuestarter.internal.engine.outage;

import java.time.Duration;

/**
 * The records of a circuit that have failed since its last success, while they are too
 * few for a pause. Each record counts once.
 *
 * @param records their number
 * @param outages how many of them have met an outage or a timeout
 * @param age time since the first of them failed
 * @param lastError the exception of the last
 */
public record FailedInARow(int records, int outages, Duration age, Throwable lastError) {

}
