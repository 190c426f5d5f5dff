package io.queuestarter.internal.view.report.exchange;

import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.engine.delivery.handover.HandoverChannel;
import io.queuestarter.internal.engine.delivery.range.HandoverNotice;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.QueueState;
import io.queuestarter.internal.view.report.status.Report;
import io.queuestarter.internal.view.report.transport.ReportKey;
import io.queuestarter.internal.view.report.transport.ReportText;

/**
 * Writes and reads the handover notices of one queue in its report topic. In a handover,
 * a partition moves to another instance while slow calls continue on its former owner,
 * whose notices tell the new owner how these calls end (ADR 15). The notices share the
 * partition of the job reports, which has the least traffic.
 *
 * @param reporter returns the queue's reporter
 * @param channel returns the channel of its cluster, which may change when the queue
 * starts
 */
public record ReportedHandovers(Supplier<Reporter> reporter,
		Supplier<ReportChannel> channel) implements HandoverChannel {

	private static final Logger LOGGER = LoggerFactory.getLogger(ReportedHandovers.class);

	private static final Set<QueueState> CONSUMING = EnumSet.of(QueueState.STARTING, QueueState.RUNNING,
			QueueState.PAUSED);

	/**
	 * A handover needs a working report topic. An instance that leaves the group also
	 * needs another instance to take over.
	 */
	@Override
	public boolean isUsable(boolean isLeaving) {
		Reporter own = this.reporter.get();
		if (this.channel.get().read(List.of(own), ReportKey.Kind.STATUS) != null
				|| this.channel.get().problem(own) != null) {
			return false;
		}
		return !isLeaving || own.receivedReports()
			.reports()
			.stream()
			.filter(Report::isFresh)
			.anyMatch((report) -> CONSUMING.contains(report.status().state()));
	}

	@Override
	public CompletableFuture<Long> write(HandoverNotice notice) {
		Reporter own = this.reporter.get();
		return this.channel.get().sendNotice(own, keyOf(own.queue(), notice.id()), ReportText.write(notice));
	}

	/**
	 * The key of a notice. It names no existing queue, so readers of reports skip it. The
	 * notice's id comes last, so the keys of one queue share a prefix.
	 */
	private static ReportKey keyOf(Queue queue, String id) {
		return new ReportKey(ReportKey.Kind.JOB, queue.group(), "handover of " + queue.id(), "", id);
	}

	@Override
	public @Nullable Notices read(long from) {
		Reporter own = this.reporter.get();
		String prefix = new String(keyOf(own.queue(), "").bytes(), StandardCharsets.UTF_8);
		NavigableMap<Long, HandoverNotice> notices = new TreeMap<>();
		long end = this.channel.get()
			.notices()
			.read(new TopicPartition(Objects.requireNonNull(own.topic()), ReportKey.Kind.JOB.partition), from,
					(record) -> {
						if (record.key() != null && record.value() != null
								&& new String(record.key(), StandardCharsets.UTF_8).startsWith(prefix)) {
							add(record, notices);
						}
					});
		return (end >= 0) ? new Notices(notices, end) : null;
	}

	private static void add(ConsumerRecord<byte[], byte[]> record, Map<Long, HandoverNotice> notices) {
		try {
			notices.put(record.offset(), ReportText.read(record.value(), HandoverNotice.class));
		}
		catch (IllegalArgumentException ex) {
			LOGGER.warn("The handover notice {}-{}@{} cannot be read; its records may run again: {}", record.topic(),
					record.partition(), record.offset(), ex.toString());
		}
	}

}
