package io.queuestarter.internal.autoconfigure.settings;

import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.names.WrittenRate;

/**
 * Checks the settings in {@code dispatch.rate} and the tenants' rate of a queue or lane,
 * and brings the rates into their short form.
 */
final class RateSettings {

	static final String TENANT_RATE = "dispatch.tenant-rate";

	private static final Logger LOGGER = LoggerFactory.getLogger(RateSettings.class);

	private static final String RECORDS = "dispatch.rate.records";

	private static final String COST = "dispatch.rate.cost";

	private static final String COST_HEADER = "dispatch.rate.cost-header";

	private RateSettings() {
	}

	/**
	 * Returns the name of the lane if it has limits of its own, otherwise "". A lane that
	 * only reads its costs from another header shares the limits of the queue.
	 */
	static String resolve(SettingLookup lookup, String id) {
		positiveRate(lookup, TENANT_RATE);
		positiveRate(lookup, RECORDS);
		if (positiveRate(lookup, COST) != null) {
			lookup.require(lookup.find(COST_HEADER) instanceof String name && !name.isEmpty(), COST_HEADER,
					"the name of the header with a record's cost, because " + COST + " is set");
		}
		else {
			checkCostHeader(lookup, id);
		}
		return Stream.of(RECORDS, COST, "dispatch.rate.size", "dispatch.rate.scope")
			.map(lookup::laneThatSets)
			.filter((lane) -> !lane.isEmpty())
			.findFirst()
			.orElse("");
	}

	/**
	 * Rejects a header of costs that no limit uses. Lanes inherit the queue's header, so
	 * a limit in any lane is enough. A header from the defaults only causes a warning,
	 * because it may be meant for other queues.
	 */
	private static void checkCostHeader(SettingLookup lookup, String id) {
		boolean isUsedElsewhere = lookup.isOfLane() ? lookup.laneThatSets(COST_HEADER).isEmpty()
				: lookup.anyLaneSets(COST);
		if (isUsedElsewhere || !(lookup.find(COST_HEADER) instanceof String name) || name.isEmpty()) {
			return;
		}
		if (!lookup.isFromDefaults(COST_HEADER)) {
			throw lookup.superfluous(COST_HEADER, "no " + COST + " is set",
					"Set " + COST + " to a rate such as 60000/m, or remove the header.");
		}
		LOGGER.warn("Queue '{}' ignores kafka-queue.defaults.{}, because it has no {}", id, COST_HEADER, COST);
	}

	/** Reads a rate, which must be above zero if it is set. */
	static @Nullable WrittenRate positiveRate(SettingLookup lookup, String key) {
		if (!(lookup.find(key) instanceof String text)) {
			return null;
		}
		try {
			WrittenRate rate = WrittenRate.parse(text);
			lookup.require(!rate.isZero(), key, "above 0, or unset for no limit");
			lookup.setEffectiveValue(key, rate.toString());
			return rate;
		}
		catch (IllegalArgumentException ex) {
			throw lookup.refusal(key, String.valueOf(ex.getMessage()));
		}
	}

}
