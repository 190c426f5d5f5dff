package io.queuestarter.benchmarks.compare;

import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;

import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.ByteBudget;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.PartitionTasks;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;

/**
 * Scenario J: what a queue holds for a million records in a hundred partitions, beside
 * the records themselves; once with all of them waiting, and once with all but the first
 * of each partition settled. Good is at most 256 bytes for one that waits, and 64 for one
 * that is settled above the watermark.
 */
public final class Footprint {

	private static final int PARTITIONS = 100;

	private static final int WINDOW = 10_000;

	private static final int RECORDS = PARTITIONS * WINDOW;

	private static final Runnable NOBODY = () -> {
	};

	/** No worker ever starts. */
	private final Dispatcher<Delivery> dispatcher = new Dispatcher<>(1, 0, (worker) -> {
	}, (delivery, slot) -> true, NOBODY);

	private Footprint() {
	}

	/**
	 * Prints both numbers.
	 * @param args not used
	 */
	public static void main(String[] args) {
		System.setProperty("logging.config", "classpath:logback.xml");
		Footprint footprint = new Footprint();
		System.out.println(Machine.here());
		// The first time loads classes.
		footprint.waiting();
		System.out.printf("waiting record                  %6.1f bytes beside it%n", footprint.waiting());
		System.out.printf("record settled above watermark  %6.1f bytes%n", footprint.settled());
		System.exit(0);
	}

	private double waiting() {
		List<ConsumerRecord<byte[], byte[]>> records = records();
		long before = heap();
		List<PartitionRange> ranges = admit(records);
		long held = heap() - before;
		int outstanding = ranges.stream().mapToInt(PartitionRange::outstanding).sum();
		if (outstanding != RECORDS || this.dispatcher.waiting() != RECORDS || records.size() != RECORDS) {
			throw new IllegalStateException(outstanding + " records wait");
		}
		ranges.forEach((range) -> range.queues().own().get(0).close());
		return (double) held / RECORDS;
	}

	private double settled() {
		long before = heap();
		List<PartitionRange> ranges = admit(records());
		for (PartitionRange range : ranges) {
			range.queues().own().get(0).close();
			range.ledger().forEachOutstanding((delivery) -> {
				if (delivery.offset() > 0) {
					delivery.settle(DeliveryState.QUEUED);
				}
			});
			range.ranges().commit().current();
		}
		long held = heap() - before;
		int settled = ranges.stream().mapToInt((range) -> range.ledger().settled()).sum();
		if (settled != RECORDS - PARTITIONS) {
			throw new IllegalStateException(settled + " records are settled");
		}
		return (double) held / settled;
	}

	private List<PartitionRange> admit(List<ConsumerRecord<byte[], byte[]>> records) {
		List<PartitionRange> ranges = new ArrayList<>();
		ByteBudget bytes = new ByteBudget(Long.MAX_VALUE, NOBODY);
		for (int number = 0; number < PARTITIONS; number++) {
			PartitionRange range = new PartitionRange(new TopicPartition("footprint", number),
					TopicRole.source("footprint"), Progress.UNKNOWN, WINDOW, new AckedSetCodec(),
					PartitionTasks.of(this.dispatcher.open(0)), bytes, bytes, NOBODY);
			ranges.add(range);
			range.queues()
				.own()
				.get(0)
				.submit(records.subList(number * WINDOW, (number + 1) * WINDOW)
					.stream()
					.map((record) -> range.admit(record, RecordContext.DEFAULT, 0))
					.toList());
		}
		return ranges;
	}

	private static List<ConsumerRecord<byte[], byte[]>> records() {
		List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>(RECORDS);
		for (int record = 0; record < RECORDS; record++) {
			records
				.add(new ConsumerRecord<>("footprint", record / WINDOW, record % WINDOW, 0L, TimestampType.CREATE_TIME,
						0, 100, new byte[0], new byte[100], new RecordHeaders(), Optional.empty()));
		}
		return records;
	}

	private static long heap() {
		for (int i = 0; i < 4; i++) {
			System.gc();
		}
		return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
	}

}
