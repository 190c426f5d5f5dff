package io.queuestarter.internal.autoconfigure.settings;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.ContextRules;
import io.queuestarter.internal.base.context.HeaderValueMapper;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.base.setting.Foreign;
import io.queuestarter.internal.engine.queue.settings.LaneSettings;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.setting.QueueProperties;
import io.queuestarter.setting.QueueProperties.Lane;
import io.queuestarter.setting.QueueProperties.Lanes;

/**
 * Checks the {@code lanes} and {@code zone} settings of a queue, and builds the rules
 * that read a record's lane and zone from its headers. A lane is "served" if this
 * instance processes it. Records of all other lanes are "foreign", and {@code
 * lanes.on-foreign} says what happens to them.
 */
record LaneResolver(SettingLookup lookup, QueueSettings queueSettings) {

	private static final String NAME = "[a-zA-Z0-9_-]+";

	/**
	 * Returns the default of {@code lanes.on-foreign}. Foreign records are skipped only
	 * if {@code lanes.serve} is set. Otherwise the queue serves all lanes, so no other
	 * consumer group would process them.
	 */
	static Foreign defaultForForeign(SettingLookup lookup) {
		if (lookup.find("lanes.serve") != null) {
			return Foreign.SKIP;
		}
		return lookup.get("dlq.enabled", Boolean.class) ? Foreign.DEAD_LETTER : Foreign.HOLD;
	}

	/**
	 * Resolves the lanes.
	 * @param ofLane resolves the settings of a named lane
	 */
	LaneSettings resolve(BiFunction<String, Lane, QueueSettings> ofLane) {
		Lanes lanes = this.queueSettings.properties().lanes();
		String header = lanes.header();
		checkHeader("lanes.header", header);
		String defaultLane = lanes.defaultLane();
		Map<String, Lane> named = lanes.named();
		this.lookup.setDisplayedValue("lanes.named", String.join(", ", named.keySet()));
		List<String> serve = serve(lanes.serve());
		if (header == null) {
			refuseWithoutHeader("lanes.named", named.isEmpty());
			refuseWithoutHeader("lanes.serve", serve.isEmpty());
			return withoutLanes();
		}
		checkNames(defaultLane, named.keySet(), serve);
		Foreign foreign = lanes.onForeign();
		checkForeign(foreign, lanes.forwardTopic());
		this.lookup.require(foreign == Foreign.SKIP || serve.isEmpty() || serve.contains(defaultLane),
				"lanes.on-foreign", "skip while lanes.serve is without '" + defaultLane
						+ "', because another consumer group processes these records");
		Set<String> known = new LinkedHashSet<>();
		known.add(defaultLane);
		known.addAll(named.keySet());
		Map<String, QueueSettings> served = new LinkedHashMap<>();
		for (String lane : serve.isEmpty() ? known : new LinkedHashSet<>(serve)) {
			served.put(lane, named.containsKey(lane) ? ofLane.apply(lane, named.get(lane)) : this.queueSettings);
		}
		ContextRules rules = new ContextRules(laneMapper(header, known, named), known, defaultLane,
				List.copyOf(served.keySet()), zoneMapper(), this.queueSettings.properties().zone().own());
		return new LaneSettings(rules, defaultLane, served, foreign, lanes.forwardTopic());
	}

	private void refuseWithoutHeader(String key, boolean unset) {
		if (!unset) {
			throw this.lookup.superfluous(key, "no lanes.header is set",
					"Set kafka-queue.listeners." + this.queueSettings.id()
							+ ".lanes.header to the name of the header with the lane, or remove the setting.");
		}
	}

	private LaneSettings withoutLanes() {
		HeaderValueMapper zones = zoneMapper();
		if (zones == null) {
			return LaneSettings.NONE;
		}
		List<String> lanes = List.of(RecordContext.DEFAULT_LANE);
		return new LaneSettings(
				new ContextRules(null, lanes, lanes.get(0), lanes, zones, this.queueSettings.properties().zone().own()),
				lanes.get(0), Map.of(), Foreign.HOLD, null);
	}

	private @Nullable HeaderValueMapper zoneMapper() {
		QueueProperties values = this.queueSettings.properties();
		String header = values.zone().header();
		checkHeader("zone.header", header);
		if (header == null) {
			return null;
		}
		this.lookup.require(values.zone().own() == null || !values.isOrdered(), "zone.own", "unset while ordering is "
				+ values.ordering() + ", because zones change the order; or unset zone.header");
		return new HeaderValueMapper(header, Map.of(), null);
	}

	/**
	 * Rejects a blank header name, with which all records would silently belong to the
	 * default lane.
	 */
	private void checkHeader(String key, @Nullable String header) {
		this.lookup.require(header == null || !header.isBlank(), key, "the name of a header, or unset");
	}

	/**
	 * Lanes to serve; empty for all of them. An empty list is rejected: it may come from
	 * an unset placeholder and must not select all lanes.
	 */
	private List<String> serve(@Nullable List<String> serve) {
		this.lookup.require(serve == null || !serve.isEmpty(), "lanes.serve",
				"a non-empty list of lanes, or unset for all of them");
		return (serve != null) ? serve : List.of();
	}

	private void checkNames(String defaultLane, Set<String> named, List<String> serve) {
		this.lookup.require(!defaultLane.equals(ContextRules.UNKNOWN_LANE) && defaultLane.matches(NAME),
				"lanes.default-lane", "a name of letters, digits, '_' and '-' other than 'unknown'");
		named.forEach((lane) -> this.lookup.require(lane.matches(NAME) && !lane.equals(ContextRules.UNKNOWN_LANE),
				"lanes.named",
				"names of letters, digits, '_' and '-' other than 'unknown', but '" + lane + "' is not"));
		serve.forEach((lane) -> this.lookup.require(
				lane.equals(defaultLane) || named.contains(lane) || lane.equals(ContextRules.UNKNOWN_LANE),
				"lanes.serve",
				"a list of '" + defaultLane + "', lanes in lanes.named, or 'unknown'; '" + lane + "' is none of them"));
	}

	private void checkForeign(Foreign foreign, @Nullable String forwardTopic) {
		this.lookup.require(foreign != Foreign.DEAD_LETTER || this.queueSettings.properties().dlq().enabled(),
				"lanes.on-foreign", "skip, hold or forward while dlq.enabled is false");
		this.lookup.require(foreign != Foreign.FORWARD || forwardTopic != null, "lanes.on-foreign",
				"skip, hold or dead_letter while there is no lanes.forward-topic");
		if (forwardTopic != null) {
			this.lookup.require(
					forwardTopic.replace("{topic}", "t").replace("{lane}", "l").matches("[a-zA-Z0-9._-]+")
							&& !forwardTopic.equals("{topic}"),
					"lanes.forward-topic", "the name of another topic, optionally with {topic} for the source topic "
							+ "and {lane} for the lane");
		}
	}

	private HeaderValueMapper laneMapper(String header, Set<String> known, Map<String, Lane> named) {
		Map<String, HeaderValueMapper.Values> rules = new LinkedHashMap<>();
		for (String lane : known) {
			Lane rule = named.get(lane);
			rules.put(lane,
					new HeaderValueMapper.Values((rule != null && rule.values() != null) ? rule.values() : List.of(),
							(rule != null) ? rule.pattern() : null));
		}
		try {
			return new HeaderValueMapper(header, rules, ContextRules.UNKNOWN_LANE);
		}
		catch (IllegalArgumentException ex) {
			throw this.lookup.refusal("lanes.named", "lanes with distinct header values, but " + ex.getMessage());
		}
	}

}
