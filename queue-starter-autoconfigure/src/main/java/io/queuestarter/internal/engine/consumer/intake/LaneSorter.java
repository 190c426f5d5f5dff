package io.queuestarter.internal.engine.consumer.intake;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import io.queuestarter.internal.base.context.ContextRules;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.PartitionTasks;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.TaskQueue;

/**
 * Finds the lane of each polled record, and submits the records that may run to the
 * dispatcher of that lane. Records of other zones run after all others. <em>For one
 * consumer thread.</em>
 */
/*
 * Lanes share the window of a partition and the bytes of the queue. A busy lane must not
 * stop the polls that bring records of other lanes. So the limits on buffered records
 * apply only once every lane has reached them. Until then, window and bytes limit what is
 * held.
 */
public final class LaneSorter {

	private final ContextRules rules;

	private final List<Dispatcher<Delivery>> dispatchers;

	private final boolean hasZones;

	private final Predicate<Delivery> admission;

	/**
	 * Creates a sorter.
	 * @param rules determine the lane and zone of a record
	 * @param dispatchers dispatchers of the served lanes, by index
	 * @param hasZones whether records of other zones wait for those of this instance's
	 * zone
	 * @param admission whether a record may run now; if not, it parks, moves or skips the
	 * record
	 */
	public LaneSorter(ContextRules rules, List<Dispatcher<Delivery>> dispatchers, boolean hasZones,
			Predicate<Delivery> admission) {
		this.rules = rules;
		this.dispatchers = List.copyOf(dispatchers);
		this.hasZones = hasZones;
		this.admission = admission;
	}

	/** Creates a single lane, in which every record may run. */
	public LaneSorter(Dispatcher<Delivery> dispatcher) {
		this(ContextRules.NONE, List.of(dispatcher), false, (delivery) -> true);
	}

	/**
	 * Opens the task queues of a partition in each lane: one for ordinary records, one
	 * for those of other zones if there are zones, and one for the retries in a side,
	 * schedule or ordered partition. Gaps, side topics and schedule topics do not count
	 * towards the queue's buffer, so that they stop no new records.
	 * @param lowMark number of waiting records at which the partition may be fetched
	 * again
	 */
	PartitionTasks open(int lowMark, TopicRole role, boolean isGap) {
		boolean isMoved = role.buffer() != TopicRole.Buffer.COMMON;
		Function<Dispatcher<Delivery>, TaskQueue<Delivery>> own = (lane) -> isGap
				? lane.openForBacklog(lowMark, role.rank()) : lane.open(lowMark, role.rank());
		return new PartitionTasks(open(true, isMoved ? (lane) -> lane.openUnbuffered(role.rank()) : own),
				open(this.hasZones, (lane) -> lane.openSecondary(0)),
				open(isMoved || this.dispatchers.get(0).isOrdered(), Dispatcher::openForRetries));
	}

	private List<TaskQueue<Delivery>> open(boolean isNeeded,
			Function<Dispatcher<Delivery>, TaskQueue<Delivery>> queue) {
		return isNeeded ? this.dispatchers.stream().map(queue).toList() : List.of();
	}

	RecordContext contextOf(ConsumerRecord<?, ?> record, TopicRole role) {
		return role.canRead(record) ? this.rules.of(record.headers()) : RecordContext.UNREADABLE;
	}

	boolean admits(Delivery delivery) {
		boolean mayRun = this.admission.test(delivery);
		if (mayRun) {
			delivery.range().backlogs().dropIfBehindDropped(delivery);
		}
		return mayRun;
	}

	/**
	 * Submits records. Throws if no worker could be started, but only after all records
	 * were queued.
	 */
	void submit(PartitionRange range, List<Delivery> admitted) {
		// Without lanes, zones and copies of failed records, there is nothing to sort.
		if (this.rules == ContextRules.NONE && range.role().buffer() == TopicRole.Buffer.COMMON) {
			range.queues().own().get(0).submit(admitted);
			return;
		}
		Map<TaskQueue<Delivery>, List<Delivery>> sorted = new LinkedHashMap<>();
		// Records of this instance's zone are submitted first, because a free worker
		// would start any record at once.
		Stream
			.concat(admitted.stream().filter((delivery) -> !delivery.context().remote()),
					admitted.stream().filter((delivery) -> delivery.context().remote()))
			.forEach((delivery) -> sorted
				.computeIfAbsent(Objects.requireNonNull(delivery.queue()), (queue) -> new ArrayList<>())
				.add(delivery));
		submit(sorted.entrySet().iterator());
	}

	/**
	 * Recurses in {@code finally}, so that every task queue gets its records even if one
	 * throws.
	 */
	private static void submit(Iterator<Map.Entry<TaskQueue<Delivery>, List<Delivery>>> queues) {
		if (queues.hasNext()) {
			Map.Entry<TaskQueue<Delivery>, List<Delivery>> next = queues.next();
			try {
				next.getKey().submit(next.getValue());
			}
			finally {
				submit(queues);
			}
		}
	}

	/** Number of buffered records in the lane with the fewest. */
	int minOverLanes(ToIntFunction<Dispatcher<Delivery>> buffered) {
		int fewest = Integer.MAX_VALUE;
		for (Dispatcher<Delivery> dispatcher : this.dispatchers) {
			fewest = Math.min(fewest, buffered.applyAsInt(dispatcher));
		}
		return fewest;
	}

}
