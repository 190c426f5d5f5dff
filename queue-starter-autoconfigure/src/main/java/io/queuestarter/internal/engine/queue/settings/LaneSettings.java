package io.queuestarter.internal.engine.queue.settings;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.ContextRules;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.base.setting.Foreign;

/**
 * Lane settings of a queue: how records are assigned to lanes, and the settings of each
 * lane.
 *
 * @param rules determine the lane and zone of a record
 * @param defaultLane lane of records without a lane header
 * @param served settings of the lanes that this instance serves, in index order; empty if
 * the queue has no lanes
 * @param foreign what happens to records of other lanes
 * @param forwardTopic name of the target topic of {@link Foreign#FORWARD}, or
 * {@code null}; {@code {topic}} is replaced by the source topic and {@code {lane}} by the
 * lane
 */
public record LaneSettings(ContextRules rules, String defaultLane, Map<String, QueueSettings> served, Foreign foreign,
		@Nullable String forwardTopic) {

	/**
	 * Settings of a queue without lanes.
	 */
	public static final LaneSettings NONE = new LaneSettings(ContextRules.NONE, RecordContext.DEFAULT_LANE, Map.of(),
			Foreign.HOLD, null);

	/**
	 * Suffix of the consumer group's name. An instance that does not serve the default
	 * lane needs its own group: it must not commit offsets for the instances that do.
	 * @return the suffix; empty if this instance serves the default lane
	 */
	public String groupSuffix() {
		if (this.served.isEmpty() || this.served.containsKey(this.defaultLane)) {
			return "";
		}
		return this.served.keySet().stream().sorted().collect(Collectors.joining(".", ".", ""));
	}

	/**
	 * Whether the consumer group alone identifies a served lane, so that record ids need
	 * not contain its name. That holds for the default lane, and for the only lane.
	 */
	public boolean isImplied(String lane) {
		return lane.equals(this.defaultLane) || this.served.size() <= 1;
	}

	/** Text for the log line at startup. */
	public String summary() {
		return this.served.isEmpty() ? ""
				: ", lanes " + this.served.keySet() + ", others: " + this.foreign.name().toLowerCase(Locale.ROOT);
	}

	/**
	 * The forward topics of all lanes for a source topic. Empty unless records of other
	 * lanes are forwarded.
	 */
	public List<String> forwardTopics(String source) {
		return forwardTopics(source, Set.of());
	}

	/**
	 * The forward topics that this instance writes to: those of the lanes that it does
	 * not serve.
	 */
	public List<String> writtenForwardTopics(String source) {
		return forwardTopics(source, this.served.keySet());
	}

	private List<String> forwardTopics(String source, Set<String> except) {
		String topic = this.forwardTopic;
		return (topic == null || this.foreign != Foreign.FORWARD) ? List.of()
				: this.rules.lanes()
					.stream()
					.filter((lane) -> !except.contains(lane))
					.map((lane) -> topic.replace("{topic}", source).replace("{lane}", lane))
					.distinct()
					.toList();
	}

	/**
	 * Settings by lane, in index order. A queue without lanes has one entry: its own
	 * settings, for the default lane.
	 */
	public Map<String, QueueSettings> settings(QueueSettings queue) {
		return this.served.isEmpty() ? Map.of(this.defaultLane, queue) : new LinkedHashMap<>(this.served);
	}

}
