package io.queuestarter.context;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

/**
 * What happens to records of other zones.
 *
 * @param own zone of this instance, or {@code null} to ignore zones
 * @param mode order of the records
 * @param failOverAfter age from which {@link Mode#STRICT} also runs records of other
 * zones
 */
public record ZoneRule(@Nullable String own, Mode mode, Duration failOverAfter) {

	/**
	 * Ignores zones.
	 */
	public static final ZoneRule NONE = new ZoneRule(null, Mode.PREFER, Duration.ZERO);

	/**
	 * Whether records of other zones are told apart.
	 * @return {@code false} if this instance has no zone
	 */
	public boolean applies() {
		return this.own != null;
	}

	/**
	 * Order in which records of different zones run.
	 */
	public enum Mode {

		/** Records of other zones run when no record of the own zone waits. */
		PREFER,

		/**
		 * Like {@link #PREFER}, but records of other zones also have to reach a minimum
		 * age.
		 */
		STRICT

	}

}
