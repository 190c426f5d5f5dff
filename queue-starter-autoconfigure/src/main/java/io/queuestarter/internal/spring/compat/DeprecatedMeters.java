package io.queuestarter.internal.spring.compat;

import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.config.MeterFilter;

import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.copies.DeadLetterReason;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.outage.CircuitState;

/**
 * Registers the meters of earlier releases, so that existing dashboards keep working. It
 * must be bound after the current meters, because it copies some of them.
 *
 * @param legacyNames whether to add the names that end in a unit, and to count under the
 * old tags
 */
public record DeprecatedMeters(Queues queues, boolean legacyNames) implements MeterBinder {

	private static final String PREFIX = "kafka.queue.";

	private static final String RECORDS = PREFIX + "records";

	/**
	 * For each unit, the meters whose old names ended in it, because Prometheus appended
	 * the unit: {@code kafka_queue_lag} was {@code kafka_queue_lag_records}. The table
	 * also applies to the corresponding meters of lanes.
	 */
	private static final Map<String, List<String>> UNITS = Map.of(
// @formatter:off
			"records", List.of("in.flight", "limit", "buffered", "turn.waiting", "retry.waiting", "lag", "outstanding",
					"redelivered", "zone.other", "retention.lost", "dlq.waiting", "dlq.depth", "acked"),
			"attempts", List.of("retries", "timeouts", "late", "abandoned"),
			"partitions", List.of("paused", "findings"),
			"ratio", List.of("ledger.fill"),
			"handlers", List.of("leaked"),
			"writes", List.of("dlq.publish.failures"),
			"jobs", List.of("jobs.active"));
			// @formatter:on

	private static final Map<Tag, Tag> OLD_TAGS = Map.of(Tag.of("outcome", "side_topic"), Tag.of("outcome", "parked"),
			Tag.of("reason", "blocking"), Tag.of("reason", "hol_cancel"));

	/**
	 * A filter that replaces current tags with their old values. A record counts under
	 * one tag only, because dashboards add them up.
	 */
	public static MeterFilter oldTags() {
		return new MeterFilter() {

			@Override
			public Meter.Id map(Meter.Id id) {
				return id.getName().equals(RECORDS)
						? id.replaceTags(id.getTags().stream().map((tag) -> OLD_TAGS.getOrDefault(tag, tag)).toList())
						: id;
			}

		};
	}

	@Override
	public void bindTo(MeterRegistry registry) {
		this.queues.forEachPresentAndFuture((queue) -> bind(queue, Tags.of("queue", queue.id()), registry));
	}

	private void bind(Queue queue, Tags tags, MeterRegistry registry) {
		gauge("circuits.open", "circuits", tags, registry, () -> countOpen(queue.figures().circuitStates()));
		queue.servedLanes()
			.forEach((lane) -> gauge("lane.circuits.open", "circuits", tags.and("lane", lane.name()), registry,
					() -> countOpen(lane.circuitStates())));
		gauge("dlq.budget", "records", tags, registry,
				() -> queue.figures().circuitStates().stream().mapToLong(CircuitState::budget).min().orElse(0));
		gauge("ledger.metadata.bytes", "bytes", tags, registry,
				() -> queue.partitions().stream().mapToInt((view) -> view.commit().metadataLength()).max().orElse(0));
		gauge("ledger.truncated", "partitions", tags, registry,
				() -> queue.partitions().stream().filter((view) -> view.commit().truncated()).count());
		FunctionCounter
			.builder(PREFIX + "hol.cancelled", queue.copyWriter(),
					(written) -> (double) written.counts().copied(Destination.Kind.SIDE)
							+ written.counts().published(DeadLetterReason.BLOCKING))
			.baseUnit("records")
			.tags(tags)
			.register(registry);
		registerZeroCounter(queue, tags.and("outcome", "retry_topic", "reason", "none"), registry);
		if (this.legacyNames) {
			registry.getMeters()
				.stream()
				.filter((meter) -> queue.id().equals(meter.getId().getTag("queue")))
				.forEach((meter) -> addWithUnit(meter, registry));
		}
		else {
			registerZeroCounter(queue, tags.and("outcome", "parked", "reason", "none"), registry);
			registerZeroCounter(queue, tags.and("outcome", "dlq", "reason", "hol_cancel"), registry);
		}
	}

	private static long countOpen(List<CircuitState> circuits) {
		return circuits.stream().filter(CircuitState::paused).count();
	}

	private static void gauge(String name, String unit, Tags tags, MeterRegistry registry, Supplier<Number> value) {
		Gauge.builder(PREFIX + name, value).baseUnit(unit).tags(tags).register(registry);
	}

	/**
	 * Registers a counter that stays 0, for an outcome that no longer occurs. Queries
	 * that add it to other outcomes need the series.
	 */
	private static void registerZeroCounter(Queue queue, Tags tags, MeterRegistry registry) {
		FunctionCounter.builder(RECORDS, queue, (same) -> 0).tags(tags).register(registry);
	}

	private static void addWithUnit(Meter meter, MeterRegistry registry) {
		Meter.Id id = meter.getId();
		UNITS.forEach((unit, names) -> {
			boolean hadUnit = names.stream()
				.anyMatch((name) -> id.getName().equals(PREFIX + name) || id.getName().equals(PREFIX + "lane." + name));
			if (hadUnit && meter instanceof Gauge gauge) {
				Gauge.builder(id.getName() + "." + unit, gauge, Gauge::value).tags(id.getTags()).register(registry);
			}
			else if (hadUnit && meter instanceof FunctionCounter counter) {
				FunctionCounter.builder(id.getName() + "." + unit, counter, FunctionCounter::count)
					.tags(id.getTags())
					.register(registry);
			}
		});
	}

}
