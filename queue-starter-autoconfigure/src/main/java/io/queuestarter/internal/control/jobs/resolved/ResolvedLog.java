package io.queuestarter.internal.control.jobs.resolved;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetCommitCallback;
import org.apache.kafka.clients.consumer.RetriableCommitFailedException;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.OffsetMetadataTooLarge;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.control.browse.resolved.Resolved;
import io.queuestarter.internal.control.browse.resolved.ResolvedBackup;
import io.queuestarter.internal.control.browse.resolved.ResolvedCommit;
import io.queuestarter.internal.control.browse.resolved.UnreadableCommits;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.jobs.model.JobFailedException;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;

/**
 * Tracks which dead letters a job has resolved, and commits their offsets. Offsets that
 * do not fit into the commit metadata are first written as "notes", which are records in
 * the dead-letter partition. Now and then, and at the end, it writes a
 * {@link ResolvedBackup}. <em>Job thread only.</em>
 * <p>
 * At most one commit is in flight. After a crash, the next job repeats everything that
 * was not committed. Callers therefore limit {@link #unsaved()}.
 */
public final class ResolvedLog implements AutoCloseable {

	private static final Logger LOGGER = LoggerFactory.getLogger(ResolvedLog.class);

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	/** How long commits may keep failing; longer than a coordinator failover takes. */
	private static final Duration MAX_FAILURE_TIME = Duration.ofMinutes(2);

	private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

	private static final Duration SAVE_TIMEOUT = Duration.ofSeconds(30);

	/** The time until the next backup, for each note that the last one has needed. */
	private static final Duration BACKUP_INTERVAL = Duration.ofSeconds(10);

	private static final Duration POLL_TIMEOUT = Duration.ofMillis(50);

	/** This metadata length is enough for a commit that only refers to notes. */
	private static final int MIN_METADATA_LENGTH = 256;

	private final LetterSource source;

	private final Consumer<byte[], byte[]> consumer;

	private final Runnable check;

	private final Map<TopicPartition, ResolvedOffsets> partitions = new HashMap<>();

	private final AckedSetCodec codec = new AckedSetCodec();

	private final NoteStore notes;

	/**
	 * Length of metadata that the broker is believed to accept.
	 */
	private int maxMetadataLength = AckedSetCodec.MAX_LENGTH;

	private int unsaved;

	/** The partitions with resolved letters that no backup has yet. */
	private final Set<TopicPartition> withoutBackup = new LinkedHashSet<>();

	private long backupNanos;

	private boolean inFlight;

	private long nextCheck;

	private long firstFailureNanos;

	private boolean failing;

	private @Nullable RuntimeException fatal;

	private final TimeSource time;

	/**
	 * Reads the offsets that earlier jobs resolved.
	 * @param starts start offsets of the partitions
	 * @param check throws if this job must no longer commit, because it has lost its
	 * lock, or a topic was deleted or created again; it waits for the broker
	 */
	public ResolvedLog(LetterSource source, Consumer<byte[], byte[]> consumer, Map<TopicPartition, Long> starts,
			Runnable check) {
		this.time = source.cluster().time();
		this.nextCheck = this.time.nanoTime();
		this.consumer = consumer;
		this.check = check;
		Map<TopicPartition, OffsetAndMetadata> committed = consumer.committed(starts.keySet(), TIMEOUT);
		// The consumer's ends stop at an open transaction, but letters behind it may be
		// resolved.
		Map<TopicPartition, Long> ends = source.cluster()
			.topics()
			.withTimeout(TIMEOUT)
			.offsets(starts.keySet(), OffsetSpec.latest());
		Map<String, TopicState> topics = source.cluster().topics().states(source.topics());
		UnreadableCommits.requireReadable(source, topics.values(), committed);
		this.notes = new NoteStore(source);
		Map<TopicPartition, OffsetRanges> noted = this.notes.read(committed);
		this.source = source;
		this.backupNanos = this.time.nanoTime() + BACKUP_INTERVAL.toNanos();
		Deadline deadline = new Deadline(SAVE_TIMEOUT, this.time::nanoTime);
		starts.forEach((partition, start) -> {
			OffsetAndMetadata commit = committed.get(partition);
			long end = ends.getOrDefault(partition, 0L);
			PartitionStamp stamp = PartitionStamp.of(Objects.requireNonNull(topics.get(partition.topic())).identity(),
					partition.partition());
			this.partitions.put(partition, (commit != null && Resolved.counts(commit, end))
					? new ResolvedOffsets(Resolved.of(commit, noted.get(partition), end),
							ResolvedCommit.read(commit).orElse(null), start, stamp)
					: new ResolvedOffsets(
							ResolvedBackup.of(source)
								.restore(source, partition, stamp, new LogSpan(start, end), deadline.remaining()),
							null, start, stamp));
		});
	}

	public ResolvedOffsets of(TopicPartition partition) {
		return Objects.requireNonNull(this.partitions.get(partition));
	}

	public void resolved(TopicPartition partition, long offset) {
		of(partition).add(offset, offset);
		this.withoutBackup.add(partition);
		this.unsaved++;
	}

	/** Number of resolved dead letters that are not committed yet. */
	public int unsaved() {
		return this.unsaved;
	}

	/**
	 * Starts to commit the changes, unless a commit is in flight. After a temporary
	 * failure, the next call tries again. Throws if an earlier commit has failed for
	 * good.
	 */
	public void commit() {
		if (this.fatal != null) {
			throw this.fatal;
		}
		if (this.inFlight) {
			return;
		}
		if (!this.failing && this.time.nanoTime() - this.backupNanos >= 0) {
			backUp();
		}
		Map<TopicPartition, OffsetAndMetadata> changes = new HashMap<>();
		if (!succeeds(() -> collect(changes)) || changes.isEmpty() || !mayCommit()) {
			changes.keySet().forEach((partition) -> of(partition).markChanged());
			return;
		}
		int lettersInCommit = this.unsaved;
		int triedLength = this.maxMetadataLength;
		this.inFlight = true;
		OffsetCommitCallback onAnswer = (offsets, error) -> {
			this.inFlight = false;
			if (error == null) {
				this.unsaved -= lettersInCommit;
				this.failing = false;
			}
			else {
				changes.keySet().forEach((partition) -> of(partition).markChanged());
				if (!(isRetriable(error) || shortenIfTooLarge(error, triedLength)) || hasFailedForLong()) {
					this.fatal = new JobFailedException("Resolved offsets could not be committed: " + error, error);
				}
			}
		};
		try {
			this.consumer.commitAsync(changes, onAnswer);
		}
		catch (RuntimeException ex) {
			onAnswer.onComplete(changes, ex);
			throw ex;
		}
	}

	/** Notes a failure, and returns whether the failures have lasted too long. */
	private boolean hasFailedForLong() {
		long now = this.time.nanoTime();
		if (!this.failing) {
			this.failing = true;
			this.firstFailureNanos = now;
		}
		return now - this.firstFailureNanos > MAX_FAILURE_TIME.toNanos();
	}

	/**
	 * If the broker has refused the metadata as too large, lowers its maximum length to a
	 * quarter and returns true. The broker's limit cannot be read without a permission
	 * for the cluster.
	 */
	private boolean shortenIfTooLarge(Exception error, int triedLength) {
		if (error instanceof OffsetMetadataTooLarge && triedLength > MIN_METADATA_LENGTH) {
			this.maxMetadataLength = Math.min(this.maxMetadataLength, triedLength / 4);
			return true;
		}
		return false;
	}

	/** A group rejects commits during a rebalance; they can be retried. */
	private static boolean isRetriable(Exception error) {
		return error instanceof RetriableException || error instanceof RetriableCommitFailedException
				|| error instanceof RebalanceInProgressException;
	}

	/**
	 * Checks whether this job may still commit, but only at intervals, because a check
	 * takes about as long as a commit.
	 */
	private boolean mayCommit() {
		return this.time.nanoTime() - this.nextCheck < 0 || tryCheck();
	}

	/**
	 * Runs the check now. Returns false if the broker does not respond; nothing is
	 * committed then.
	 */
	private boolean tryCheck() {
		return succeeds(() -> {
			this.check.run();
			this.nextCheck = this.time.nanoTime() + CHECK_INTERVAL.toNanos();
		});
	}

	/**
	 * Runs a request, and returns false after a temporary failure. Throws if the failure
	 * is final or has lasted too long.
	 */
	private boolean succeeds(Runnable request) {
		try {
			request.run();
			return true;
		}
		catch (JobFailedException ex) {
			throw ex;
		}
		catch (QueueException ex) {
			if (hasFailedForLong()) {
				throw ex;
			}
			return false;
		}
	}

	/**
	 * Commits all changes and waits for the response. Call it last, because it discards
	 * the records it polls.
	 */
	public void save() {
		long deadlineNanos = this.time.nanoTime() + SAVE_TIMEOUT.toNanos();
		// While Kafka's client looks for the coordinator, it holds an asynchronous commit
		// back. That commit could then be sent after this one, and overwrite it.
		while (this.inFlight || !tryCheck() || !saveAll()) {
			if (this.time.nanoTime() - deadlineNanos > 0) {
				throw new JobFailedException("Resolved offsets could not be committed within " + SAVE_TIMEOUT, null);
			}
			this.consumer.pause(this.consumer.assignment());
			this.consumer.poll(POLL_TIMEOUT);
		}
	}

	/**
	 * Commits all partitions. Returns false if that failed, but may succeed after another
	 * poll.
	 */
	private boolean saveAll() {
		this.partitions.values().forEach(ResolvedOffsets::markChanged);
		Map<TopicPartition, OffsetAndMetadata> changes = new HashMap<>();
		int triedLength = this.maxMetadataLength;
		if (!succeeds(() -> collect(changes))) {
			return false;
		}
		try {
			this.consumer.commitSync(changes, TIMEOUT);
			this.unsaved = 0;
			return true;
		}
		catch (KafkaException ex) {
			if (isRetriable(ex) || shortenIfTooLarge(ex, triedLength)) {
				return false;
			}
			throw ex;
		}
	}

	private void collect(Map<TopicPartition, OffsetAndMetadata> changes) {
		this.partitions.forEach((partition, resolved) -> {
			OffsetAndMetadata change = resolved.changes(this.codec, this.maxMetadataLength, (offsets) -> {
				// In a topic that was created again, the note would hide other letters.
				this.check.run();
				return this.notes.write(partition, offsets);
			});
			if (change != null) {
				changes.put(partition, change);
			}
		});
	}

	/**
	 * Returns whether it has written a note. After a failure, {@link MissingBackups}
	 * writes the backup later.
	 */
	private boolean backUp() {
		int written = 0;
		try {
			for (TopicPartition partition : List.copyOf(this.withoutBackup)) {
				// A purge may have deleted the letters.
				LogSpan log = Objects
					.requireNonNull(this.source.cluster().topics().spans(List.of(partition)).get(partition));
				List<ProducerRecord<byte[], byte[]>> backup = of(partition).backup(this.source.group(), partition, log);
				if (!backup.isEmpty()) {
					LogSpan sent = this.notes.send(partition, backup);
					// Monitoring would take the note for a lag. Letters may lie between
					// several notes.
					if (sent.size() == 1) {
						of(partition).add(sent.start(), sent.start());
					}
				}
				written = Math.max(written, backup.size());
				this.withoutBackup.remove(partition);
			}
		}
		catch (QueueException ex) {
			LOGGER.warn("Queue '{}' could not back up which dead letters are resolved, and tries again later: {}",
					this.source.queue(), ex.getMessage());
		}
		this.backupNanos = this.time.nanoTime() + Math.max(1, written) * BACKUP_INTERVAL.toNanos();
		return written > 0;
	}

	@Override
	public void close() {
		try (this.notes) {
			if (this.unsaved == 0 && backUp() && !this.inFlight && tryCheck()) {
				saveAll();
			}
		}
		catch (QueueException | KafkaException ex) {
			LOGGER.debug("Queue '{}' could not commit past its note; the next job does", this.source.queue(), ex);
		}
	}

}
