package io.queuestarter.internal.base.cluster;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The settings to try for a new topic, in order of preference, because a cluster's policy
 * may refuse some values. <em>Immutable.</em>
 * <p>
 * Settings are added by importance, each with its fallbacks. For example, "3 replicas or
 * the default", then "7 days of retention or the default" gives four combinations: (3, 7
 * days), (3, default), (default, 7 days) and (default, default).
 *
 * @param all every combination, the best first. All are needed, because a policy may
 * refuse one setting and require another
 */
public record TopicChoices(List<Map<String, String>> all) {

	/** Has no settings. */
	public static final TopicChoices NONE = new TopicChoices(List.of(Map.of()));

	/** The value that leaves a setting to the broker. */
	public static final String DEFAULT = "";

	/**
	 * The key for the number of replicas, which Kafka does not treat as a topic setting.
	 */
	static final String REPLICAS = "replication.factor";

	/**
	 * Adds a setting that is less important than the earlier ones.
	 * @param values its values, the best first
	 */
	public TopicChoices then(String name, String... values) {
		return thenOneOf(Stream.of(values)
			.map((value) -> value.equals(DEFAULT) ? Map.<String, String>of() : Map.of(name, value))
			.toList());
	}

	/**
	 * Adds settings that belong together, and are less important than the earlier ones.
	 * @param alternatives their combinations, the best first
	 */
	TopicChoices thenOneOf(List<Map<String, String>> alternatives) {
		return new TopicChoices(this.all.stream()
			.flatMap((earlier) -> alternatives.stream().distinct().map((added) -> union(earlier, added)))
			.toList());
	}

	/**
	 * Adds the number of replicas of another topic, with the broker's default as the
	 * fallback.
	 */
	public TopicChoices thenReplicasOf(TopicState model) {
		return then(REPLICAS, Integer.toString(model.replicas()), DEFAULT);
	}

	static Map<String, String> union(Map<String, String> earlier, Map<String, String> added) {
		Map<String, String> settings = new TreeMap<>(earlier);
		settings.putAll(added);
		return Collections.unmodifiableMap(settings);
	}

	/** Returns the settings that apply if nothing is refused. */
	public Map<String, String> best() {
		return this.all.get(0);
	}

}
