package io.queuestarter.internal.engine.queue;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import io.queuestarter.internal.engine.admission.TenantEndDirective;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * Ends the records in the memory of one partition that a {@link TenantEndDirective}
 * covers. A lane ends them when they are polled, or get a slot. This class ends the
 * others: those that were polled earlier, and in an ordered queue those that get no slot.
 * <em>Not thread-safe.</em>
 */
public final class TenantEnding {

	/** Time after which the memory is searched again, although lines still move. */
	private static final long SEARCH_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

	private final TenantEndDirective directive;

	private List<EndingLine> lines = List.of();

	private long searchedNanos;

	private long progressNanos;

	public TenantEnding(TenantEndDirective directive, long nowNanos) {
		this.directive = directive;
		this.progressNanos = nowNanos;
	}

	/** When it last ended a record. */
	public long progressNanos() {
		return this.progressNanos;
	}

	/**
	 * Ends records, as far as that needs no wait.
	 * @return whether it has found no covered record in memory
	 */
	public boolean proceed(Queue queue, OpenRecords records) {
		long now = queue.time().nanoTime();
		if (this.lines.stream().allMatch(EndingLine::isEmpty) || now - this.searchedNanos >= SEARCH_NANOS) {
			this.lines = findLines(records, queue.settings().properties().isOrdered());
			this.searchedNanos = now;
		}
		for (EndingLine line : this.lines) {
			if (line.endRecords(queue, this.directive::covers)) {
				this.progressNanos = now;
			}
		}
		return this.lines.isEmpty();
	}

	/**
	 * In an ordered source partition, a record waits for the earlier ones of its key,
	 * also for those of other tenants.
	 */
	private List<EndingLine> findLines(OpenRecords records, boolean isOrdered) {
		Map<Object, List<Delivery>> byKey = new LinkedHashMap<>();
		records.forEach((delivery) -> {
			Object key = (isOrdered && delivery.context().isServed() && !delivery.range().role().holdsCopies()
					&& !delivery.waits().awaitsSchedule()) ? delivery.polled().orderKey() : null;
			if (key != null || this.directive.covers(delivery)) {
				byKey
					.computeIfAbsent((key != null) ? List.of(delivery.context().lane(), key) : delivery.offset(),
							(same) -> new ArrayList<>())
					.add(delivery);
			}
		});
		List<EndingLine> found = new ArrayList<>();
		for (List<Delivery> ofKey : byKey.values()) {
			long last = ofKey.stream().filter(this.directive::covers).mapToLong(Delivery::offset).max().orElse(-1);
			if (last >= 0) {
				EndingLine line = new EndingLine();
				ofKey.stream()
					.filter((delivery) -> delivery.offset() <= last)
					.sorted(Comparator.comparingLong(Delivery::offset))
					.forEach(line::add);
				found.add(line);
			}
		}
		return found;
	}

}
