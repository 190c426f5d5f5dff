package io.queuestarter.internal.autoconfigure.settings;

import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.names.WrittenRate;

/**
 * Checks the settings in {@code dispatch.rate} and the tenants' rate of a queue or lane,
 * and brings the rates into their short form.
 */
final class RateSettings {

	static final String TENANT_RATE = "dispatch.tenant-rate";

	private static final String RECORDS = "dispatch.rate.records";

	private static final String COST = "dispatch.rate.cost";

	private static final String COST_HEADER = "dispatch.rate.cost-header";

	private RateSettings() {
	}

	/**
	 * Returns the name of the lane if it has limits of its own, otherwise "". A lane that
	 * only reads its costs from another header shares the limits of the queue.
	 */
	static String resolve(SettingLookup lookup) {
		positiveRate(lookup, TENANT_RATE);
		positiveRate(lookup, RECORDS);
		if (positiveRate(lookup, COST) != null) {
			lookup.require(lookup.find(COST_HEADER) instanceof String name && !name.isEmpty(), COST_HEADER,
					"the name of the header with a record's cost, because " + COST + " is set");
		}
		return Stream.of(RECORDS, COST, "dispatch.rate.size", "dispatch.rate.scope")
			.map(lookup::laneThatSets)
			.filter((lane) -> !lane.isEmpty())
			.findFirst()
			.orElse("");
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
