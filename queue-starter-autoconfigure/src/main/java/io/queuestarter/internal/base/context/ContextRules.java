package io.queuestarter.internal.base.context;

import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

/**
 * Determines the context of a record, which is its lane and zone, from its headers. A
 * record without the lane header belongs to the default lane. If the header matches no
 * lane or several, the record belongs to the lane {@value #UNKNOWN_LANE}, which an
 * instance processes only if {@code lanes.serve} names it. <em>Immutable.</em>
 */
public final class ContextRules {

	/**
	 * Lane of records whose header matches no lane, or several.
	 */
	public static final String UNKNOWN_LANE = "unknown";

	/**
	 * No lanes and no zones: all records belong to the default lane.
	 */
	public static final ContextRules NONE = new ContextRules();

	private final @Nullable HeaderValueMapper lanes;

	private final @Nullable HeaderValueMapper zones;

	private final @Nullable String ownZone;

	private final List<String> headers;

	/** The context of records without the lane header. */
	private final RecordContext defaultContext;

	private final Map<String, RecordContext> contextsByLane = new HashMap<>();

	private ContextRules() {
		this.lanes = null;
		this.zones = null;
		this.ownZone = null;
		this.headers = List.of();
		this.defaultContext = RecordContext.DEFAULT;
	}

	/**
	 * Creates rules.
	 * @param lanes maps a header to lanes, or {@code null} if there is only the default
	 * lane
	 * @param known names of all lanes
	 * @param defaultLane lane of records without a lane header
	 * @param served names of the lanes served by this instance, in the order of their
	 * indexes
	 * @param zones maps a header to zones, or {@code null} if there are none
	 * @param ownZone zone of this instance, or {@code null} if it has none
	 */
	public ContextRules(@Nullable HeaderValueMapper lanes, Collection<String> known, String defaultLane,
			List<String> served, @Nullable HeaderValueMapper zones, @Nullable String ownZone) {
		this.lanes = lanes;
		this.zones = zones;
		this.ownZone = ownZone;
		this.headers = Stream.of(lanes, zones)
			.filter(Objects::nonNull)
			.map(HeaderValueMapper::header)
			.distinct()
			.toList();
		for (String lane : known) {
			this.contextsByLane.put(lane, context(lane, served.indexOf(lane)));
		}
		this.contextsByLane.put(UNKNOWN_LANE, context(UNKNOWN_LANE, served.indexOf(UNKNOWN_LANE)));
		this.defaultContext = context(defaultLane, served.indexOf(defaultLane));
		this.contextsByLane.put(defaultLane, this.defaultContext);
	}

	private RecordContext context(String lane, int index) {
		return new RecordContext(lane, index, null, false, this.headers);
	}

	/**
	 * Whether a lane exists: the default lane, a named lane or {@value #UNKNOWN_LANE}.
	 */
	public boolean knows(String lane) {
		return this.contextsByLane.containsKey(lane);
	}

	/**
	 * Names of all lanes, including those that this instance does not serve.
	 * @return the names in alphabetical order, with {@value #UNKNOWN_LANE} if lanes are
	 * configured
	 */
	public Set<String> lanes() {
		return (this.lanes != null) ? Collections.unmodifiableSet(new TreeSet<>(this.contextsByLane.keySet()))
				: Set.of(this.defaultContext.lane());
	}

	public RecordContext of(Headers headers) {
		RecordContext context = this.defaultContext;
		if (this.lanes != null) {
			String lane = this.lanes.nameIn(headers);
			context = (lane != null) ? this.contextsByLane.getOrDefault(lane, context(lane, -1)) : this.defaultContext;
		}
		return (this.zones != null) ? context.withZone(this.zones.nameIn(headers), this.ownZone) : context;
	}

}
