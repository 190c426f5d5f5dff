package io.queuestarter.autoconfigure.settings;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;
import org.springframework.core.env.Environment;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.base.names.Quotes;

/**
 * A table of defaults that {@code kafka-queue.preset} puts in place of the built-in ones.
 * Each row is an ordinary setting, so no behaviour depends on the preset itself. A
 * released preset never changes; better defaults need a new one.
 *
 * @param name its value of {@code kafka-queue.preset}
 * @param rows values by their key below {@code kafka-queue}, written as in
 * {@code application.yml}
 * @since 0.1.0
 */
public record Preset(String name, Map<String, String> rows) {

	/**
	 * A record gets ten attempts, as in a plain listener. Their nine delays add up to 15
	 * seconds, or to 10.5 with the most jitter.
	 */
	private static final Preset OF_2027 = new Preset("2027", Map.of(
	// @formatter:off
			"defaults.retry.max-attempts", "10",
			"defaults.retry.initial-interval", "200ms",
			"defaults.retry.multiplier", "1.5",
			"defaults.retry.jitter", "0.3",
			"defaults.startup.ready-timeout", "1m",
			"defaults.follow-type-header", "true",
			"defaults.takeover-time", "8s",
			"endpoints.standard-json", "true",
			"send.type-mapping", "true"));
			// @formatter:on

	/** Adds the cures that could surprise a program that was written for 2027. */
	private static final Preset OF_2027B = OF_2027.extendedTo("2027b", Map.of(
	// @formatter:off
			"require-units", "true",
			"defaults.batch.keep-order", "true",
			"defaults.circuit-breaker.report-all-successes", "false",
			"defaults.ledger.defer-keys", "true",
			"defaults.reports.exception-messages", "true",
			"defaults.retry.pause-for-failing-keys", "true"));
	// @formatter:on

	/** The preset for new applications. */
	public static final Preset LATEST = OF_2027B;

	private static final Preset NONE = new Preset("none", Map.of());

	private static final List<Preset> ALL = List.of(OF_2027B, OF_2027, NONE);

	private Preset extendedTo(String laterName, Map<String, String> added) {
		Map<String, String> all = new HashMap<>(this.rows);
		all.putAll(added);
		return new Preset(laterName, Map.copyOf(all));
	}

	/**
	 * Finds a preset, and rejects an unknown name.
	 * @param value the value of {@code kafka-queue.preset}, or {@code null}
	 * @param environment knows where that value is set
	 * @return the preset, which has no rows if none is chosen
	 */
	public static Preset of(@Nullable String value, Environment environment) {
		String name = (value != null) ? Quotes.strip(value) : "";
		if (name.isEmpty() || SettingLookup.isNone(name)) {
			return NONE;
		}
		return ALL.stream()
			.filter((preset) -> preset.name.equalsIgnoreCase(name))
			.findFirst()
			.orElseThrow(() -> new QueueConfigurationException(
					KeyOrigins.of("kafka-queue.preset", environment) + " is '" + name
							+ "', but this version has no such preset.",
					"Set it to " + ALL.stream()
						.map(Preset::name)
						.collect(Collectors.joining(", "))
						.replaceFirst(", (\\w+)$", " or $1") + "."));
	}

	/**
	 * Resolves a global flag whose built-in default is {@code false}.
	 * @param key its key below {@code kafka-queue}
	 * @param explicit the application's value, which wins, or {@code null}
	 * @return whether the flag is on
	 */
	public boolean flag(String key, @Nullable Boolean explicit) {
		return (explicit != null) ? explicit : Boolean.parseBoolean(this.rows.get(key));
	}

	/** The default for a setting of queues, or null if the built-in one applies. */
	@Nullable Object defaultOf(SettingKey setting) {
		String text = this.rows.get("defaults." + setting.name());
		return (text != null) ? setting.parse(text) : null;
	}

}
