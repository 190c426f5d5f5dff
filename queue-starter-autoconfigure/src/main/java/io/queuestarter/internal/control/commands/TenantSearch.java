package io.queuestarter.internal.control.commands;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;

import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.control.browse.scan.Scan;
import io.queuestarter.internal.engine.admission.TenantEndDirective;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Finds out whether one partition of this instance still has records that an action on a
 * tenant covers. The engine cannot tell whose records wait in the log, so this class
 * reads there. Records of other tenants, and later ones of this tenant, may wait for any
 * time, and must not keep the action in force. <em>Not thread-safe.</em>
 */
final class TenantSearch {

	private static final Duration SCAN_TIMEOUT = Duration.ofSeconds(1);

	private final Queue queue;

	private final TenantEndDirective directive;

	/** The records at the start. They tell whether the partition was lost since. */
	private final OpenRecords atStart;

	/** The end of the log at the start, or of the plan; -1 until the first scan. */
	private long end = -1;

	/** No covered record below this offset waits in the log. */
	private long checked;

	/** The covered record at which the last scan has stopped, or null. */
	private @Nullable ConsumerRecord<byte[], byte[]> waiting;

	/** No covered record was unfinished after this time; null while one may be. */
	private @Nullable Long clearNanos;

	TenantSearch(Queue queue, TenantEndDirective directive, OpenRecords atStart) {
		this.queue = queue;
		this.directive = directive;
		this.atStart = atStart;
	}

	/** Whether the partition has left since, so that finished records may run again. */
	boolean isOutdated() {
		return this.atStart.isRevoked();
	}

	/**
	 * Continues the search. Waits for the broker.
	 * @param isMemoryClear ends covered records in memory, and tells whether there was
	 * none
	 * @return whether all covered records have ended, and that is committed
	 */
	boolean isDone(PartitionView view, OpenRecords records, BooleanSupplier isMemoryClear) {
		// Asks for the memory twice, because records move between it and the log.
		if (!isMemoryClear.getAsBoolean() || !isLogClear(view, records) || !isMemoryClear.getAsBoolean()) {
			this.clearNanos = null;
			return false;
		}
		if (this.clearNanos == null) {
			this.clearNanos = this.queue.time().nanoTime();
		}
		return view.commit().savedNanos() - this.clearNanos > 0 && !view.commit().truncated();
	}

	private boolean isLogClear(PartitionView view, OpenRecords records) {
		TopicPartition partition = view.partition();
		if (this.end < 0) {
			long now = this.queue.cluster()
				.topics()
				.offsets(List.of(partition), OffsetSpec.latest())
				.getOrDefault(partition, Long.MAX_VALUE);
			boolean holdsCopies = this.queue.topics().role(partition.topic()).holdsCopies();
			this.end = holdsCopies ? now : Math.min(now, this.directive.ends().getOrDefault(partition, 0L));
		}
		if (this.waiting != null && records.mayWaitInLog(this.waiting)) {
			return false;
		}
		this.waiting = null;
		this.checked = Math.max(this.checked, Math.max(view.committed(), records.firstInLog()));
		if (this.checked < this.end) {
			scan(view, records);
		}
		return this.checked >= this.end;
	}

	/**
	 * Stops at the first covered record that waits. In a schedule partition it continues,
	 * because all such records must be read before their time.
	 */
	private void scan(PartitionView view, OpenRecords records) {
		TopicPartition partition = view.partition();
		try (LetterScanner scanner = LetterScanner.openRecurring(ReadAccess.of(this.queue))) {
			LogSpan log = Objects
				.requireNonNull(scanner.spans(List.of(partition), KeysCommand.READ_TIMEOUT).get(partition));
			LogSpan span = new LogSpan(Math.max(this.checked, log.start()), this.end);
			Scan scan = scanner.scan(Map.of(partition, span), SCAN_TIMEOUT, (letter) -> {
				ConsumerRecord<byte[], byte[]> record = letter.record();
				if (!TenantPlan.covers(this.queue, this.directive, record) || !records.mayWaitInLog(record)) {
					return true;
				}
				this.waiting = record;
				if (view.scheduled()) {
					records.hurryTo(record.offset() + 1);
				}
				return view.scheduled();
			});
			this.checked = (this.waiting != null) ? this.waiting.offset()
					: Math.max(span.start(), scan.next().getOrDefault(partition, span.start()));
		}
	}

}
