package io.queuestarter.internal.engine.queue;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.engine.admission.KeyDirective;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;

/**
 * How far this instance has carried out a {@link KeyDirective}. A lane ends a covered
 * record when that gets a slot. This class ends those that get none: the first, which may
 * run or wait for a retry, and all during a pause. <em>Not thread-safe.</em>
 */
public final class KeyEnding {

	private final KeyDirective directive;

	/** The records that end next. */
	private final EndingLine next = new EndingLine();

	private boolean isDone;

	private long progressNanos;

	public KeyEnding(KeyDirective directive, long nowNanos) {
		this.directive = directive;
		this.progressNanos = nowNanos;
	}

	public KeyDirective directive() {
		return this.directive;
	}

	/** Whether all covered records had ended at the last call of {@link #proceed}. */
	public boolean isDone() {
		return this.isDone;
	}

	/** When it last ended a record. */
	public long progressNanos() {
		return this.progressNanos;
	}

	/** Whether a record of the key before the first offset is unfinished here. */
	public boolean hasEarlierRecord(Queue queue) {
		queue.records().forEach((records) -> findRecords(records, List.of(this)));
		Delivery first = this.next.first();
		this.next.clear();
		return first != null && first.offset() < this.directive.firstOffset();
	}

	/** Ends the records of some keys, as far as that needs no wait. */
	public static void proceed(Queue queue, Collection<KeyEnding> endings) {
		// The views first, because the records are then at least as new.
		Map<TopicPartition, PartitionView> views = new HashMap<>();
		queue.partitions().forEach((view) -> views.put(view.partition(), view));
		endings.forEach((ending) -> ending.isDone = false);
		endings.stream()
			.collect(Collectors.groupingBy((ending) -> ending.directive.partition(), LinkedHashMap::new,
					Collectors.toList()))
			.forEach((partition, own) -> {
				PartitionView view = views.get(partition);
				OpenRecords records = queue.recordsOf(partition);
				if (view != null && records != null) {
					proceed(queue, view, records, own);
				}
				else {
					own.forEach((ending) -> ending.next.clear());
				}
			});
	}

	/** Asks for the log twice, because records move between the log and the memory. */
	private static void proceed(Queue queue, PartitionView view, OpenRecords records, List<KeyEnding> endings) {
		List<KeyEnding> idle = endings.stream().filter((ending) -> ending.next.isEmpty()).toList();
		List<KeyEnding> read = idle.stream().filter((ending) -> ending.isRead(view, records)).toList();
		findRecords(records, idle);
		read.forEach((ending) -> ending.isDone = ending.next.isEmpty() && ending.isRead(view, records));
		endings.forEach((ending) -> ending.endRecords(queue));
	}

	/** Whether no covered record waits in the log. */
	private boolean isRead(PartitionView view, OpenRecords records) {
		long last = this.directive.lastOffset();
		return (view.isPolled(last) || records.hasRead(last) || (view.end() >= 0 && view.unfinished() == 0))
				&& !records.mayHoldKey(DeliveryOrder.digestOfKey(this.directive.orderKey()), last);
	}

	/**
	 * Gives each ending the due records that may have its key, also those before its
	 * first offset. One pass serves all, because there may be thousands.
	 */
	private static void findRecords(OpenRecords records, List<KeyEnding> endings) {
		if (endings.isEmpty()) {
			return;
		}
		Map<Object, List<Delivery>> byKey = new HashMap<>();
		endings.forEach((ending) -> byKey.put(ending.directive.orderKey(), new ArrayList<>()));
		records.forEach((delivery) -> {
			List<Delivery> found = (delivery.context().isServed() && !delivery.waits().awaitsSchedule())
					? byKey.get(delivery.polled().orderKey()) : null;
			if (found != null) {
				found.add(delivery);
			}
		});
		endings.forEach((ending) -> byKey.getOrDefault(ending.directive.orderKey(), List.of())
			.stream()
			.filter(ending.directive::isInReach)
			.sorted(Comparator.comparingLong(Delivery::offset))
			.forEach(ending.next::add));
	}

	private void endRecords(Queue queue) {
		if (this.next.endRecords(queue, (delivery) -> true)) {
			this.progressNanos = queue.time().nanoTime();
		}
	}

}
