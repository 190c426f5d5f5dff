package io.queuestarter.internal.control.commands;

import java.time.DateTimeException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.names.WrittenRate;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.engine.queue.limits.Limits;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.setting.QueueProperties;

/**
 * A setting that operators can change for a running consumer group. A change is stored as
 * a {@link Command} whose target is {@code /rate} for the whole queue, for example, or
 * {@code eu/rate} for the lane {@code eu}.
 */
public enum LiveSetting {

	/** Maximum number of records in flight on each instance. */
	MAX_IN_FLIGHT("max-in-flight", "dispatch.max-in-flight", "a whole number from 1 to 100000"),

	/** Maximum rate of records. */
	RATE("rate", "dispatch.rate.records", WrittenRate.FORMAT + ", above 0"),

	/** Maximum duration of an attempt. */
	TIMEOUT("timeout", "timeout", "a duration from 1ms to 1d, as a whole number with one unit, such as 30s"),

	/** Age from which new records go before a backlog. */
	FRESH_FIRST("fresh-first", "fresh-first.after", "'on', 'off', or an age from 1s to 365d, such as 1m");

	/** The value that switches {@link #FRESH_FIRST} off. */
	public static final String OFF = "off";

	private static final int HIGHEST_MAX_IN_FLIGHT = 100_000;

	private final String id;

	/** The configuration property that sets it. */
	private final String property;

	private final String allowed;

	LiveSetting(String id, String property, String allowed) {
		this.id = id;
		this.property = property;
		this.allowed = allowed;
	}

	/** The settings that can be changed for a queue with this configuration. */
	public static List<LiveSetting> of(QueueSettings settings) {
		return Stream.of(values())
			.filter((setting) -> setting != FRESH_FIRST || settings.properties().allowsFreshFirst())
			.toList();
	}

	/** Whether a lane can have a value of its own. */
	public boolean isForLanes() {
		return this != FRESH_FIRST;
	}

	/** Name in requests. */
	public String id() {
		return this.id;
	}

	/** Describes the valid values to operators. */
	public String allowed() {
		return this.allowed;
	}

	/**
	 * Target of the command that changes the setting.
	 * @param lane name of a lane; empty for the queue
	 */
	public String target(String lane) {
		return lane + "/" + this.id;
	}

	/**
	 * Whether a value is valid for this setting.
	 * @param value a number, a rate, a duration in the format of ISO 8601, or
	 * {@link #OFF}
	 */
	public boolean accepts(String value) {
		return switch (this) {
			case MAX_IN_FLIGHT -> value.matches("[1-9][0-9]{0,8}") && Integer.parseInt(value) <= HIGHEST_MAX_IN_FLIGHT;
			case RATE -> WrittenRate.tryParse(value)
				.filter((rate) -> !rate.isZero() && rate.toString().equals(value))
				.isPresent();
			case TIMEOUT -> isBetween(value, Duration.ofMillis(1), Duration.ofDays(1));
			case FRESH_FIRST -> value.equals(OFF) || isBetween(value, Duration.ofSeconds(1), Duration.ofDays(365));
		};
	}

	private static boolean isBetween(String value, Duration min, Duration max) {
		try {
			Duration duration = Duration.parse(value);
			return duration.compareTo(min) >= 0 && duration.compareTo(max) <= 0;
		}
		catch (DateTimeException ex) {
			return false;
		}
	}

	/**
	 * The value of this setting in the given limits, as a command stores it, or {@code
	 * null} for no limit.
	 */
	public @Nullable String of(Limits limits) {
		return switch (this) {
			case MAX_IN_FLIGHT -> Integer.toString(limits.maxInFlight());
			case RATE -> limits.rate().records();
			case TIMEOUT -> limits.timeout().toString();
			case FRESH_FIRST -> Objects.toString(limits.freshFirst(), OFF);
		};
	}

	/** Whether a command changes a known setting to a valid value. */
	static boolean isValid(Command command) {
		return Stream.of(values())
			.anyMatch((setting) -> command.target().endsWith(setting.target(""))
					&& setting.accepts(String.valueOf(command.value())));
	}

	/**
	 * The limits of a lane after the operators' changes. A change for the whole queue
	 * applies to the lane, unless a command or the configuration gives the lane a value
	 * of its own.
	 */
	static Limits limitsOf(LaneEngine engine, List<Command> changes) {
		QueueSettings settings = engine.settings();
		String lane = engine.lane();
		Limits limits = engine.configuredLimits();
		if (changes.isEmpty()) {
			return limits;
		}
		for (LiveSetting setting : of(settings)) {
			String own = setting.valueIn(changes, lane);
			String shared = setting.isSetFor(engine) ? null : setting.valueIn(changes, "");
			if (own != null) {
				limits = setting.change(limits, own, lane);
			}
			else if (shared != null) {
				limits = setting.change(limits, shared, "");
			}
		}
		return limits;
	}

	private Limits change(Limits limits, String value, String rateOwner) {
		return switch (this) {
			case MAX_IN_FLIGHT -> new Limits(Integer.parseInt(value), limits.timeout(), limits.rate(),
					limits.rateOwner(), limits.freshFirst());
			case TIMEOUT -> new Limits(limits.maxInFlight(), Duration.parse(value), limits.rate(), limits.rateOwner(),
					limits.freshFirst());
			case RATE -> new Limits(
					limits.maxInFlight(), limits.timeout(), new QueueProperties.Rate(value, limits.rate().size(),
							limits.rate().cost(), limits.rate().costHeader(), limits.rate().scope()),
					rateOwner, limits.freshFirst());
			case FRESH_FIRST -> new Limits(limits.maxInFlight(), limits.timeout(), limits.rate(), limits.rateOwner(),
					value.equals(OFF) ? null : Duration.parse(value));
		};
	}

	private @Nullable String valueIn(List<Command> changes, String lane) {
		return changes.stream()
			.filter((change) -> change.target().equals(target(lane)))
			.findAny()
			.map(Command::value)
			.orElse(null);
	}

	/** Whether the configuration gives a lane a value of its own. */
	private boolean isSetFor(LaneEngine engine) {
		return (this == RATE) ? !engine.settings().rateOwner().isEmpty()
				: engine.settings().origins().containsKey("lanes.named." + engine.lane() + "." + this.property);
	}

}
