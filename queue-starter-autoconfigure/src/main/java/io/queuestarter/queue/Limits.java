package io.queuestarter.queue;

import java.time.Duration;
import java.util.List;

import org.jspecify.annotations.Nullable;

import io.queuestarter.setting.QueueProperties;

/**
 * The limits of a lane that operators can change while it runs.
 *
 * @param maxInFlight maximum number of records in flight on this instance
 * @param timeout maximum duration of an attempt
 * @param rate limits per second
 * @param rateOwner the lane that has the rate to itself; empty for that of the queue
 * @param freshFirst age from which records are a backlog, or {@code null} if the oldest
 * go first; the same in all lanes
 */
public record Limits(int maxInFlight, Duration timeout, QueueProperties.Rate rate, String rateOwner,
		@Nullable Duration freshFirst) {

	/** The limits without changes by operators. */
	static Limits of(QueueSettings settings, HeapShares shares) {
		return new Limits(shares.maxInFlight(settings), settings.properties().timeout(),
				settings.properties().dispatch().rate(), settings.rateOwner(),
				settings.properties().freshFirst().applies() ? settings.properties().freshFirst().age() : null);
	}

	/**
	 * The limits of a lane. It inherits a change for the queue unless it has a value of
	 * its own.
	 */
	static Limits of(QueueEngine engine, List<Command> changes) {
		QueueSettings settings = engine.settings();
		String lane = engine.lane();
		Limits limits = engine.ownLimits();
		if (changes.isEmpty()) {
			return limits;
		}
		for (LiveSetting setting : LiveSetting.of(settings)) {
			String own = setting.valueIn(changes, lane);
			String shared = setting.isSetFor(lane, settings) ? null : setting.valueIn(changes, "");
			if (own != null) {
				limits = limits.with(setting, own, lane);
			}
			else if (shared != null) {
				limits = limits.with(setting, shared, "");
			}
		}
		return limits;
	}

	private Limits with(LiveSetting setting, String value, String owner) {
		return switch (setting) {
			case MAX_IN_FLIGHT ->
				new Limits(Integer.parseInt(value), this.timeout, this.rate, this.rateOwner, this.freshFirst);
			case TIMEOUT ->
				new Limits(this.maxInFlight, Duration.parse(value), this.rate, this.rateOwner, this.freshFirst);
			case RATE -> new Limits(this.maxInFlight, this.timeout,
					new QueueProperties.Rate(Integer.valueOf(value), this.rate.size(), this.rate.scope()), owner,
					this.freshFirst);
			case FRESH_FIRST -> new Limits(this.maxInFlight, this.timeout, this.rate, this.rateOwner,
					value.equals(LiveSetting.OFF) ? null : Duration.parse(value));
		};
	}

}
