package io.queuestarter.internal.base.cluster;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The settings of a new topic, and what may replace each if the cluster refuses it.
 * <em>Immutable.</em>
 */
public final class TopicChoices {

	/** Has no settings. */
	public static final TopicChoices NONE = new TopicChoices(List.of(Map.of()));

	/** The value that leaves a setting to the broker. */
	public static final String DEFAULT = "";

	/** Stands for the number of replicas, which is no setting in Kafka. */
	static final String REPLICAS = "replication.factor";

	private final List<Map<String, String>> combinations;

	private TopicChoices(List<Map<String, String>> combinations) {
		this.combinations = combinations;
	}

	/**
	 * Adds a setting that is less important than the earlier ones.
	 * @param name its name
	 * @param values its values, the best first
	 * @return the choices with it
	 */
	public TopicChoices then(String name, String... values) {
		return new TopicChoices(this.combinations.stream()
			.flatMap((earlier) -> Stream.of(values).distinct().map((value) -> with(earlier, name, value)))
			.toList());
	}

	/**
	 * Adds the number of replicas.
	 * @param model a topic with that number
	 * @return the choices with it
	 */
	public TopicChoices thenReplicasOf(TopicState model) {
		return then(REPLICAS, Integer.toString(model.replicas()), DEFAULT);
	}

	private static Map<String, String> with(Map<String, String> earlier, String name, String value) {
		Map<String, String> settings = new TreeMap<>(earlier);
		if (!value.equals(DEFAULT)) {
			settings.put(name, value);
		}
		return Collections.unmodifiableMap(settings);
	}

	/**
	 * The settings if nothing is refused.
	 * @return them by name
	 */
	public Map<String, String> best() {
		return this.combinations.get(0);
	}

	/**
	 * Each combination, the best first, because a policy may refuse one setting and
	 * require another.
	 */
	List<Map<String, String>> all() {
		return this.combinations;
	}

}
