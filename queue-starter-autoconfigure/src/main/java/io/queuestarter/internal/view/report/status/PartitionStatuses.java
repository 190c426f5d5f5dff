package io.queuestarter.internal.view.report.status;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.consumer.snapshot.OpenRecord;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.status.PartitionStatus.Gap;
import io.queuestarter.internal.view.report.status.PartitionStatus.Span;

/**
 * Builds the {@link PartitionStatus} of each partition of one queue, for one report. To
 * keep the report small, all partitions share a budget of record details, stack traces
 * and spans (runs of unsettled records in the same state). The partitions that have been
 * stuck longest use the budget first. <em>Not thread-safe.</em>
 */
public final class PartitionStatuses {

	private static final int MAX_PARTITIONS = 1000;

	private static final int RECORDS_PER_PARTITION = 10;

	private static final int SPANS_PER_PARTITION = 200;

	private static final int GAPS_PER_PARTITION = 16;

	static final int MAX_STACK_FRAMES = 40;

	/**
	 * Only a handler that has run this long gets a stack trace. Taking one stops the
	 * thread for a moment, and says little about a quick handler.
	 */
	private static final Duration SLOW_HANDLER = Duration.ofSeconds(1);

	private final Queue queue;

	private final ReportedMessages messages;

	private final Instant now;

	private final long nowNanos;

	private final Map<WaitReason, Integer> waiting = new EnumMap<>(WaitReason.class);

	private final Map<TopicPartition, OpenRecords> ledgers = new HashMap<>();

	private int recordsLeft = 150;

	private int spansLeft = 1000;

	private int stacksLeft = 20;

	/**
	 * Call this before reading the views for {@link #describe(List)}. If a ledger were
	 * newer than its view, the records that it does not hold yet would look finished.
	 */
	public PartitionStatuses(Queue queue, ReportedMessages messages) {
		this.messages = messages;
		this.queue = queue;
		this.now = queue.time().now();
		this.nowNanos = queue.time().nanoTime();
		queue.records().forEach((records) -> this.ledgers.put(records.partition(), records));
	}

	/** Describes the partitions. Call it only once, because it uses up the budget. */
	public List<PartitionStatus> describe(List<PartitionView> views) {

		List<PartitionStatus> all = new ArrayList<>();
		for (PartitionView view : views.stream()
			.sorted(Comparator.comparing((PartitionView each) -> each.stuckFor(this.now)).reversed())
			.toList()) {
			OpenRecords records = this.ledgers.get(view.partition());
			if (records != null && all.size() < MAX_PARTITIONS) {
				all.add(describe(view, records));
			}
		}
		return all;
	}

	/** Polled records of the described partitions that wait, by reason. */
	public Map<WaitReason, Integer> waiting() {
		return this.waiting;
	}

	/**
	 * Describes one partition. When the budget of records is used up, the status still
	 * has the first unsettled record, but no cells (the picture of its offsets) and no
	 * gaps.
	 * <p>
	 * A search takes every offset below {@code listedTo} as settled unless a span
	 * contains it. So {@code listedTo} must not pass any offset that may be unsettled and
	 * is not listed: a span beyond the budget, an unread gap, the backlog of a deferred
	 * key, or a record that its listener has not acknowledged. If {@code fresh-first} has
	 * jumped meanwhile, unsettled records may have left the ledger, so only the watermark
	 * is certain.
	 */
	private PartitionStatus describe(PartitionView view, OpenRecords open) {
		TopicPartition partition = view.partition();
		boolean hasDetail = this.recordsLeft > 0;
		List<RecordDetail> records = open.first(Math.max(1, Math.min(RECORDS_PER_PARTITION, this.recordsLeft)))
			.stream()
			.map((record) -> describe(partition, record))
			.toList();
		this.recordsLeft -= records.size();
		long next = Math.max(view.next(), view.committed());
		String cells = !hasDetail ? ""
				: open.cells((view.committed() >= 0) ? view.committed() : view.watermark(), view.next())
					.stream()
					.map((cell) -> Integer.toString(List.of(OpenRecords.Cell.values()).indexOf(cell)))
					.collect(Collectors.joining());
		List<Span> spans = new ArrayList<>();
		long listedTo = Math.min(next, collectSpans(open, spans));
		int listed = Math.min(spans.size(), Math.min(SPANS_PER_PARTITION, this.spansLeft));
		this.spansLeft -= listed;
		for (Span unlisted : spans.subList(listed, spans.size())) {
			listedTo = Math.min(listedTo, unlisted.first());
		}
		long backlogsFrom = Math.min(view.deferred().from(), open.backlogsFrom());
		OffsetRanges unread = view.old().unread();
		List<Gap> gaps = IntStream.range(0, hasDetail ? Math.min(unread.size(), GAPS_PER_PARTITION) : 0)
			.mapToObj((gap) -> new Gap(unread.first(gap), unread.last(gap)))
			.toList();
		listedTo = open.hasJumped() ? view.watermark()
				: unread.isEmpty() ? listedTo : Math.min(listedTo, unread.first(0));
		return new PartitionStatus(partition.toString(), sourceOf(partition), view.scheduled(), view.held(),
				view.committed(), next, view.end(), view.unfinished(), view.early(), view.outstanding(),
				view.finished(), view.stuckFor(this.now), view.delayedUntil(), cells, records,
				List.copyOf(spans.subList(0, listed)),
				Math.min(Math.min(listedTo, backlogsFrom), open.firstUnacknowledged()), gaps, view.deferred().keys(),
				open.hasSuspects());
	}

	/** The name of the source partition whose owner reads this partition. */
	private String sourceOf(TopicPartition partition) {
		TopicPartition fallback = new TopicPartition(this.queue.topics().role(partition.topic()).source(),
				partition.partition());
		return this.queue.topics().sidePartitions().getOrDefault(partition, fallback).toString();
	}

	private RecordDetail describe(TopicPartition partition, OpenRecord open) {
		this.messages.add(partition, open);
		boolean isSlow = open.running() != null && open.running().compareTo(SLOW_HANDLER) >= 0 && this.stacksLeft > 0;
		this.stacksLeft -= isSlow ? 1 : 0;
		return RecordDetail.of(open, isSlow ? MAX_STACK_FRAMES : 0);
	}

	/**
	 * Adds the unsettled records to the spans, and counts those that wait.
	 * @return the first offset that is missing from the spans, because there are too many
	 * or a rebalance has released its record; otherwise {@code Long.MAX_VALUE}
	 */
	private long collectSpans(OpenRecords open, List<Span> spans) {
		AtomicLong firstMissing = new AtomicLong(Long.MAX_VALUE);
		open.forEach((delivery) -> {
			WaitReason reason = OpenRecord.waitOf(delivery);
			if (reason != null) {
				this.waiting.merge(reason, 1, Integer::sum);
			}
			if (delivery.state() == DeliveryState.RELEASED || spans.size() > SPANS_PER_PARTITION) {
				firstMissing.accumulateAndGet(delivery.offset(), Math::min);
			}
			else {
				// For a search, a record whose handler has started is running.
				WaitReason outsideHandler = (reason != WaitReason.CONNECTION) ? reason : null;
				add(spans, new Span(delivery.offset(), delivery.offset(), outsideHandler, until(delivery)));
			}
		});
		return firstMissing.get();
	}

	private static void add(List<Span> spans, Span next) {
		Span last = spans.isEmpty() ? null : spans.getLast();
		if (last != null && last.last() + 1 == next.first() && last.waitsFor() == next.waitsFor()
				&& Objects.equals(last.until(), next.until())) {
			spans.set(spans.size() - 1, new Span(last.first(), next.last(), last.waitsFor(), last.until()));
		}
		else {
			spans.add(next);
		}
	}

	private @Nullable Instant until(Delivery delivery) {
		long until = delivery.waits().parkedUntil();
		return (until != Delivery.NOT_KNOWN) ? this.now.plusNanos(until - this.nowNanos).truncatedTo(ChronoUnit.SECONDS)
				: null;
	}

}
