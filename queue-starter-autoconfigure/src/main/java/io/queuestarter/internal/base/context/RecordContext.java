package io.queuestarter.internal.base.context;

import java.util.List;

import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

/**
 * Lane and zone of a record. They are determined once, when the record is polled.
 *
 * @param index index of the lane among those served by this instance, or -1
 * @param zone name of the zone, or {@code null} if the record has none
 * @param remote whether the record comes from another zone than this instance
 * @param headers keys of the headers that carry lane and zone
 */
public record RecordContext(String lane, int index, @Nullable String zone, boolean remote, List<String> headers) {

	/**
	 * Default name of the lane for records without a lane header.
	 */
	public static final String DEFAULT_LANE = "default";

	/**
	 * Context of all records if neither lanes nor zones are configured.
	 */
	public static final RecordContext DEFAULT = new RecordContext(DEFAULT_LANE, 0, null, false, List.of());

	/** Context of a record whose format cannot be read. No handler may process it. */
	public static final RecordContext UNREADABLE = new RecordContext(ContextRules.UNKNOWN_LANE, -1, null, false,
			List.of());

	/**
	 * Whether this instance serves the lane.
	 * @return {@code false} if no handler here may process the record
	 */
	public boolean isServed() {
		return this.index >= 0;
	}

	/** Whether lanes or zones are configured, so that there may be headers to copy. */
	public boolean hasLanesOrZones() {
		return !this.headers.isEmpty();
	}

	/**
	 * Copies the lane and zone headers with all their values. Existing headers are kept.
	 * @param from headers of a record with this context
	 * @param to headers of the outgoing record
	 */
	public void copy(Headers from, Headers to) {
		for (String key : this.headers) {
			if (LenientHeaders.last(to, key) == null) {
				Header[] all = from.toArray();
				boolean isExact = LenientHeaders.hasExactly(all, key);
				for (Header header : all) {
					if (isExact ? header.key().equals(key) : LenientHeaders.isNamed(header.key(), key)) {
						to.add(key, header.value());
					}
				}
			}
		}
	}

	/** Returns this context with the zone of a record, if the record has one. */
	RecordContext withZone(@Nullable String recordZone, @Nullable String ownZone) {
		return (recordZone != null) ? new RecordContext(this.lane, this.index, recordZone,
				ownZone != null && !ownZone.equalsIgnoreCase(recordZone), this.headers) : this;
	}

}
