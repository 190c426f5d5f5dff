package io.queuestarter.internal.control.browse.resolved;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.browse.scan.BrowseException;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.browse.scan.Scan;
import io.queuestarter.internal.control.browse.scan.StoppedBy;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;

/**
 * The notes that repeat which letters are resolved, because Kafka forgets the commits of
 * a group that has had no member for a week. They count in a partition that has no
 * commit. No commit says where they are, so each process searches such a partition once,
 * and then reads only its new records. <em>Thread-safe.</em>
 */
/*
 * They look like ResolvedNotes, but name another group. They list each offset plus one,
 * because the text of a note cannot hold the offset 0. They have the stamp of their
 * partition, because in a mirrored topic the same offsets belong to other letters.
 */
public final class ResolvedBackup {

	private final Map<Key, Search> searches = new ConcurrentHashMap<>();

	private ResolvedBackup() {
	}

	public static ResolvedBackup of(LetterSource source) {
		return source.cluster().shared(ResolvedBackup.class, ResolvedBackup::new);
	}

	/**
	 * Creates the notes for some resolved offsets.
	 * @param group consumer group of the queue
	 */
	public static List<ProducerRecord<byte[], byte[]>> notes(String group, TopicPartition partition,
			PartitionStamp stamp, OffsetRanges resolved) {
		return ResolvedNotes.of(group, writerOf(group), partition, stamp, resolved.shifted(1));
	}

	private static String writerOf(String group) {
		return Resolved.group(group) + ".backup";
	}

	/**
	 * What the notes of a whole partition list. Waits for the broker.
	 * @throws QueueException if they are not read in time; the next call continues
	 */
	public Resolved restore(LetterSource source, TopicPartition partition, PartitionStamp stamp, LogSpan log,
			Duration timeout) {
		OffsetRanges listed = listed(source, partition, stamp, log, log.start(), timeout);
		if (listed.isEmpty()) {
			return Resolved.NOTHING;
		}
		long watermark = listed.nextMissing(log.start());
		return new Resolved(watermark, listed.between(watermark, Long.MAX_VALUE));
	}

	/**
	 * The offsets of the notes from an offset on, and those that they list. That includes
	 * the notes that this process has read before.
	 */
	public OffsetRanges listed(LetterSource source, TopicPartition partition, PartitionStamp stamp, LogSpan log,
			long from, Duration timeout) {
		// If the log has shrunk, its offsets will belong to other letters.
		Search search = this.searches.compute(new Key(source.group(), partition),
				(key, known) -> (known != null && known.stamp.equals(stamp) && known.from <= from
						&& known.logEnd <= log.end()) ? known : new Search(key, stamp, from));
		search.logEnd = log.end();
		return (log.size() == 0) ? OffsetRanges.EMPTY : search.proceed(source, log, timeout);
	}

	private static OffsetRanges withItself(OffsetRanges listed, long note) {
		OffsetRanges.Builder all = new OffsetRanges.Builder();
		all.addAllFrom(listed.below(note), 0);
		all.add(note, note);
		return all.build();
	}

	private record Key(String group, TopicPartition partition) {
	}

	/** The lock guards the fields that change. */
	private static final class Search {

		private final Lock lock = new ReentrantLock();

		private final Key key;

		private final PartitionStamp stamp;

		private final long from;

		/** Volatile; the end of the log when it was last searched. */
		private volatile long logEnd;

		private long next;

		private OffsetRanges listed = OffsetRanges.EMPTY;

		Search(Key key, PartitionStamp stamp, long from) {
			this.key = key;
			this.stamp = stamp;
			this.from = from;
			this.next = from;
		}

		OffsetRanges proceed(LetterSource source, LogSpan log, Duration timeout) {
			Deadline deadline = new Deadline(timeout, source.cluster().time()::nanoTime);
			try {
				if (this.lock.tryLock(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
					try {
						if (read(source, log, deadline)) {
							return this.listed;
						}
					}
					finally {
						this.lock.unlock();
					}
				}
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
			}
			throw new BrowseException("'" + this.key.partition()
					+ "' is still being searched for resolved dead letters; the next request continues", null);
		}

		private boolean read(LetterSource source, LogSpan log, Deadline deadline) {
			TopicPartition partition = this.key.partition();
			// An open transaction of another writer must not hide a note.
			long end = (source.access().isolation() == IsolationLevel.READ_COMMITTED)
					? Objects.requireNonNull(
							source.cluster().topics().offsets(List.of(partition), OffsetSpec.latest()).get(partition))
					: log.end();
			long start = Math.max(this.next, log.start());
			if (start >= end) {
				return true;
			}
			List<OffsetRanges> found = new ArrayList<>(List.of(this.listed));
			try (LetterScanner scanner = LetterScanner.openRecurring(source.cluster())) {
				Scan scan = scanner.read(Map.of(partition, new LogSpan(start, end)), deadline.remaining(), (record) -> {
					if (record.isNote() && writerOf(this.key.group()).equals(record.group())) {
						ResolvedNotes.textOf(record.record())
							.filter((text) -> text.stamp().equals(this.stamp))
							.ifPresent(
									(text) -> found.add(withItself(text.set().settled().shifted(-1), record.offset())));
					}
				});
				this.listed = OffsetRanges.union(found);
				this.next = scan.next().getOrDefault(partition, end);
				return scan.stoppedBy() == StoppedBy.END;
			}
		}

	}

}
