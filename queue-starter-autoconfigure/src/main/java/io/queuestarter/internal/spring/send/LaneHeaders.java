package io.queuestarter.internal.spring.send;

import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;

import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.ContextRules;
import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.base.names.Quotes;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.setting.QueueProperties.Lane;
import io.queuestarter.setting.QueueProperties.Lanes;

/**
 * Translates between the name of a lane and the header that puts a record into that lane,
 * for records that the application sends. <em>Thread-safe.</em>
 *
 * @param queues the queues of this application, which know the lanes of their topics
 * @param defaults the default settings of lanes, or {@code null}
 */
public record LaneHeaders(Queues queues, @Nullable Lanes defaults) {

	/**
	 * The header for a lane. If a queue of this application consumes the topic, that
	 * queue must have the lane.
	 */
	public Header of(String topic, String lane) {
		List<Queue> queuesWithLanes = this.queues.all()
			.stream()
			.filter((queue) -> lanesOf(queue).header() != null)
			.toList();
		for (Queue queue : queuesWithLanes) {
			if (queue.topics().subscription().contains(topic)) {
				return checkedHeader(queue, lane);
			}
		}
		// Another service consumes the topic.
		List<Lanes> known = (this.defaults != null && this.defaults.header() != null) ? List.of(this.defaults)
				: queuesWithLanes.stream().map(LaneHeaders::lanesOf).toList();
		if (known.stream().map(Lanes::header).distinct().count() != 1) {
			throw new IllegalArgumentException("It is unknown which header names the lane '" + lane + "' in topic '"
					+ topic + "'; set kafka-queue.defaults.lanes.header, or call header(name, value)");
		}
		return header(known.get(0), lane);
	}

	/**
	 * The lane that a record's headers select; empty for the default lane. A sender can
	 * name a record in the outbox, to replace or cancel it later. The outbox needs the
	 * lane, because that name is unique only within a topic and lane.
	 * <p>
	 * If the record has the lane header of a queue, that queue's lanes apply. Among
	 * several such queues, one that consumes the topic is preferred. Without such a
	 * queue, the default settings apply. If no configured lane matches, the result is the
	 * header's value.
	 */
	public String laneOf(String topic, Headers headers) {
		Queue queue = this.queues.all()
			.stream()
			.filter((each) -> lanesOf(each).header() != null
					&& LenientHeaders.last(headers, Objects.toString(lanesOf(each).header())) != null)
			.max(Comparator.comparing((each) -> each.topics().consumes(topic)))
			.orElse(null);
		Lanes lanes = (queue != null) ? lanesOf(queue) : this.defaults;
		if (lanes == null || lanes.header() == null) {
			return "";
		}
		String known = (queue != null) ? queue.settings().lanes().rules().of(headers).lane()
				: ContextRules.UNKNOWN_LANE;
		String lane = known.equals(ContextRules.UNKNOWN_LANE)
				? nameOf(Objects.toString(LenientHeaders.text(headers, Quotes.strip(lanes.header())), ""), lanes)
				: known;
		return lane.equals(Objects.requireNonNullElse(lanes.defaultLane(), RecordContext.DEFAULT_LANE)) ? "" : lane;
	}

	private static String nameOf(String value, Lanes lanes) {
		Map<String, Lane> named = Objects.requireNonNullElse(lanes.named(), Map.of());
		return named.entrySet()
			.stream()
			.filter((lane) -> matches(lane.getValue(), value))
			.map(Map.Entry::getKey)
			.findFirst()
			.orElse(value);
	}

	private static boolean matches(Lane lane, String value) {
		return (lane.values() != null && lane.values().stream().map(String::strip).anyMatch(value::equalsIgnoreCase))
				|| (lane.pattern() != null && lane.pattern().matcher(value).matches());
	}

	private static Lanes lanesOf(Queue queue) {
		return queue.settings().properties().lanes();
	}

	private static Header checkedHeader(Queue queue, String lane) {
		Header header = header(lanesOf(queue), lane);
		ContextRules rules = queue.settings().lanes().rules();
		if (rules.of(new RecordHeaders().add(header)).lane().equals(ContextRules.UNKNOWN_LANE)) {
			throw new IllegalArgumentException(
					"Queue '" + queue.id() + "' has no lane for the value '" + lane + "'; its lanes are "
							+ rules.lanes() + ". For a lane with a pattern, pass a value that matches it");
		}
		return header;
	}

	/**
	 * The header's value is the lane's name, or its first value if the lane lists {@code
	 * values} that do not include the name.
	 */
	private static Header header(Lanes lanes, String name) {
		Lane lane = (lanes.named() != null) ? lanes.named().get(name) : null;
		List<String> values = (lane != null && lane.values() != null) ? lane.values() : List.of();
		String value = (values.isEmpty() || values.contains(name)) ? name : values.get(0);
		return new RecordHeader(Quotes.strip(Objects.requireNonNull(lanes.header())),
				value.getBytes(StandardCharsets.UTF_8));
	}

}
