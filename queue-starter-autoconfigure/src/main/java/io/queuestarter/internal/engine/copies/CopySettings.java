package io.queuestarter.internal.engine.copies;

import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.Backoff;
import io.queuestarter.internal.base.setting.TooLarge;
import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * Settings for the copies that one queue writes to dead-letter, side and schedule topics,
 * and to the topics of other lanes.
 *
 * @param group the queue's consumer group
 * @param fallback returns the dead-letter topic, to which a record goes if the topic of
 * another lane refuses it or finds it too large; with {@code null}, the record waits in
 * memory
 * @param onWritten called with the name of a side or schedule topic after a record was
 * written to it, so that the queue starts to read that topic; must be quick
 * @param onTooLarge action for a record that is too large for the dead-letter topic
 * @param hasExceptionDetails whether copies store the message and stack trace of their
 * failure
 * @param firstPause retry delay after the first failed write; doubles with each further
 * failure
 * @param maxPause maximum retry delay
 */
public record CopySettings(String queueId, String group, Function<Delivery, @Nullable Destination> fallback,
		Consumer<String> onWritten, TooLarge onTooLarge, boolean hasExceptionDetails, Duration firstPause,
		Duration maxPause) {

	Duration pauseAfter(int failures) {
		return Backoff.doubling(this.firstPause, this.maxPause).after(failures);
	}

}
