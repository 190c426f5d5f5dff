package io.queuestarter.internal.engine.queue.limits;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.setting.QueueProperties;

/**
 * The limits of a lane that operators can change while it runs.
 *
 * @param maxInFlight maximum number of records in flight on this instance
 * @param timeout maximum duration of an attempt
 * @param rate limits per second
 * @param rateOwner name of the lane if it has its own rate; empty if it shares the rate
 * of the queue
 * @param freshFirst age of a waiting record from which its partition jumps to the newest
 * records, or {@code null} if the oldest go first; the same in all lanes
 */
public record Limits(int maxInFlight, Duration timeout, QueueProperties.Rate rate, String rateOwner,
		@Nullable Duration freshFirst) {

	/**
	 * The limits without changes by operators.
	 * @param concurrency for a {@code @KafkaListener} that was adopted as a queue, the
	 * concurrency of its container at the last start; slots that were derived from the
	 * concurrency scale with it
	 */
	public static Limits of(QueueSettings settings, HeapShares shares, int concurrency) {
		long slots = shares.maxInFlight(settings);
		if (settings.concurrency() > 0) {
			slots = Math.max(1,
					Math.min(QueueSettings.Adopted.MAX_SLOTS, slots * concurrency / settings.concurrency()));
		}
		return new Limits((int) slots, settings.properties().timeout(), settings.properties().dispatch().rate(),
				settings.rateOwner(),
				settings.properties().freshFirst().applies() ? settings.properties().freshFirst().age() : null);
	}

}
