package io.queuestarter.internal.view.search;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.Scan;
import io.queuestarter.internal.control.browse.scan.StoppedBy;
import io.queuestarter.internal.control.commands.KeyCommand;
import io.queuestarter.internal.engine.admission.KeyOutcome;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.status.KeyStatus;

/**
 * The records of one key and lane in a source partition, from one of them to the end of
 * the log. Keys are compared byte by byte. <em>Not thread-safe.</em>
 */
public final class KeyScan {

	private final Queue queue;

	/** Any record of the key. */
	private final ConsumerRecord<byte[], byte[]> sample;

	private final long firstOffset;

	private final String lane;

	/** What the owner reports on the key, if it begins with the same record. */
	private final @Nullable KeyStatus reported;

	private final long nowMillis;

	private ConsumerRecord<byte[], byte[]> last;

	private long latestMillis;

	private long found;

	/** Those that are newer than the owner's report. */
	private long foundLater;

	private boolean hasScheduled;

	/** The end of the log, if the scan has not reached it; otherwise -1. */
	private long unreachedEnd = -1;

	private KeyScan(Queue queue, ConsumerRecord<byte[], byte[]> sample, long firstOffset,
			@Nullable KeyStatus reported) {
		this.queue = queue;
		this.sample = sample;
		this.firstOffset = firstOffset;
		this.last = sample;
		this.lane = laneOf(sample);
		this.reported = reported;
		this.nowMillis = queue.time().brokerNow().toEpochMilli();
		this.latestMillis = Math.max(this.nowMillis, sample.timestamp());
	}

	/**
	 * Reads until the end of the log or the timeout.
	 * @param sample a record that has the key
	 * @param firstOffset where to begin; the topic may no longer have that record
	 * @param reported what the owner reports on that record's key, or {@code null}
	 */
	public static KeyScan run(Queue queue, ConsumerRecord<byte[], byte[]> sample, long firstOffset,
			@Nullable KeyStatus reported, LetterScanner scanner, Duration timeout) {
		KeyScan keyScan = new KeyScan(queue, sample, firstOffset, reported);
		TopicPartition partition = keyScan.partition();
		LogSpan log = Objects.requireNonNull(scanner.spans(List.of(partition), timeout).get(partition));
		long end = log.end();
		Scan scan = scanner.read(Map.of(partition, log.from(firstOffset)), timeout,
				(letter) -> keyScan.add(letter.record()));
		keyScan.unreachedEnd = (scan.stoppedBy() != StoppedBy.END) ? end : -1;
		return keyScan;
	}

	private void add(ConsumerRecord<byte[], byte[]> record) {
		if (!Arrays.equals(record.key(), this.sample.key()) || !laneOf(record).equals(this.lane)) {
			return;
		}
		long due = Schedule.dueMillis(record, this.queue.time());
		this.hasScheduled |= due > 0;
		if (due <= this.nowMillis) {
			this.last = record;
			this.latestMillis = Math.max(this.latestMillis, record.timestamp());
			this.found++;
			this.foundLater += (this.reported != null && record.offset() > this.reported.lastOffset()) ? 1 : 0;
		}
	}

	private String laneOf(ConsumerRecord<byte[], byte[]> record) {
		return this.queue.settings().lanes().rules().of(record.headers()).lane();
	}

	private TopicPartition partition() {
		return new TopicPartition(this.sample.topic(), this.sample.partition());
	}

	/** The command for these records. */
	public KeyCommand command(KeyOutcome outcome) {
		return new KeyCommand(outcome, partition(), this.firstOffset,
				Math.max(this.last.offset(), this.unreachedEnd - 1), this.last.offset(), this.last.timestamp(),
				this.latestMillis);
	}

	/** The owner's count goes first, because it leaves out records that were skipped. */
	public long records() {
		if (this.reported == null) {
			return this.found;
		}
		long inSource = this.reported.records() - this.reported.copies();
		return !this.reported.first().deferred() ? inSource + this.foundLater
				: (this.unreachedEnd < 0) ? this.found : Math.max(this.found, inSource);
	}

	/**
	 * The count is exact only if the log was read to its end, and the key does not move.
	 */
	public boolean isEstimate() {
		KeyStatus key = this.reported;
		return this.unreachedEnd >= 0 || this.hasScheduled || key == null || records() != this.found
				|| (key.failingFor() == null && key.first().waitsFor() != WaitReason.PAUSE);
	}

}
