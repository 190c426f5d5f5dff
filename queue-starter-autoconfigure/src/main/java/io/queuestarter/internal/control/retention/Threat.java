package io.queuestarter.internal.control.retention;

import java.time.Duration;
import java.util.function.Predicate;

import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * A setting by which Kafka will delete unfinished records of one partition.
 *
 * @param cause names the setting, as a sentence for operators
 * @param patience how long a failing record may still be retried once it is close
 * @param isGuess whether the real limit is unknown
 * @param isClose whether a record has entered the margin before the deletion
 * @param isImminent whether half of that margin is over, too
 */
record Threat(String cause, Duration patience, boolean isGuess, Predicate<Delivery> isClose,
		Predicate<Delivery> isImminent) {

}
