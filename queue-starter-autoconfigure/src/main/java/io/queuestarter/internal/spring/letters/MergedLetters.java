package io.queuestarter.internal.spring.letters;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.GroupAdmin;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.UnreadableException;
import io.queuestarter.internal.control.browse.resolved.LetterLog;
import io.queuestarter.internal.control.browse.resolved.LetterLogs;
import io.queuestarter.internal.control.browse.resolved.MergeNotes;
import io.queuestarter.internal.control.browse.resolved.Resolved;
import io.queuestarter.internal.control.browse.resolved.ResolvedCommit;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.browse.scan.Scan;
import io.queuestarter.internal.control.browse.scan.StoppedBy;
import io.queuestarter.internal.control.jobs.lock.JobLock;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Finds out before each call of a dead-letter listener whether a merge on any instance
 * has taken the letter. Calls that ask at the same time share the requests to the broker.
 * <em>Thread-safe</em>; the lock guards all state.
 */
/*
 * A merge joins its group, writes MergeNotes, runs the letters, commits them as resolved,
 * and leaves. This class reads in the order member, commits, notes, resolved offsets. So
 * a merge that has left before the first read shows in the commits. Usually there is no
 * member and the letter is unresolved, and the first two requests are all.
 *
 * Kafka's client needs over 100 ms to describe that group. So these two answers serve all
 * calls for MergeNotes.NOTICE, in which a job that joins later writes no note. While a
 * job runs, each call still reads its newest notes.
 */
final class MergedLetters {

	private static final Logger LOGGER = LoggerFactory.getLogger(MergedLetters.class);

	private static final Duration TIMEOUT = Duration.ofSeconds(5);

	private final Queue sourceQueue;

	private final Lock lock = new ReentrantLock();

	private final Map<TopicPartition, ScannedNotes> scanned = new HashMap<>();

	private @Nullable Reading reading;

	MergedLetters(Queue sourceQueue) {
		this.sourceQueue = sourceQueue;
	}

	/**
	 * The state of a letter, as of a time after this call has begun. Waits for the
	 * broker, and throws if that does not answer.
	 */
	State stateOf(DeadLetter letter) throws InterruptedException {
		long askedNanos = this.sourceQueue.time().nanoTime();
		this.lock.lockInterruptibly();
		try {
			if (this.reading == null || askedNanos - this.reading.begunNanos >= MergeNotes.NOTICE.toNanos()) {
				this.reading = new Reading();
			}
			return this.reading.stateOf(letter, askedNanos);
		}
		catch (ClusterException ex) {
			if (!ex.isDenied() && !ex.isUnsupported()) {
				throw ex;
			}
			LOGGER.debug("Without access to the group of the jobs, no merge can run", ex);
			return State.NOT_MERGED;
		}
		catch (UnreadableException ex) {
			LOGGER.debug("The letter counts as unresolved; the source queue has a finding", ex);
			return State.NOT_MERGED;
		}
		finally {
			this.lock.unlock();
		}
	}

	/** What merges have done with a letter. */
	enum State {

		/** None has run it again. It may be purged, or copied to another topic. */
		NOT_MERGED,

		/** A merge is running it, or the search for its notes has not ended. */
		UNDECIDED,

		/** Its record has run again, or is about to. A failure makes a new letter. */
		MERGED

	}

	/** The state of the jobs at one time. Notes and offsets are read when needed. */
	private final class Reading {

		private final Queue queue = MergedLetters.this.sourceQueue;

		private final GroupAdmin groups = this.queue.cluster().groups().withDenialBackoff();

		private final long begunNanos = this.queue.time().nanoTime();

		private final JobLock.@Nullable Owner job;

		private final Map<TopicPartition, OffsetAndMetadata> commits;

		/** When the last scan began, if it has reached the end of its partition. */
		private final Map<TopicPartition, Long> scannedNanos = new HashMap<>();

		private final Map<TopicPartition, LetterLog> logs = new HashMap<>();

		Reading() {
			String group = Resolved.group(this.queue.group());
			this.job = JobLock.owner(this.groups, group, null);
			this.commits = this.groups.commits(group);
		}

		State stateOf(DeadLetter letter, long askedNanos) {
			if (this.job == null && !mayBeResolved(letter)) {
				return State.NOT_MERGED;
			}
			MergeNotes notes = notesBehind(letter, askedNanos);
			if (notes == null) {
				return State.UNDECIDED;
			}
			List<String> jobs = notes.jobsWith(letter.offset());
			if (!jobs.isEmpty() && isResolved(letter)) {
				return State.MERGED;
			}
			return (this.job != null && jobs.contains(this.job.job())) ? State.UNDECIDED : State.NOT_MERGED;
		}

		private boolean mayBeResolved(DeadLetter letter) {
			OffsetAndMetadata commit = this.commits.get(letter.partition());
			return commit != null && ResolvedCommit.read(commit)
				.filter((read) -> letter.offset() < read.watermark() || read.listed().contains(letter.offset())
						|| (read.notes() != null && letter.offset() < read.notes().end()))
				.isPresent();
		}

		private boolean isResolved(DeadLetter letter) {
			if (!this.logs.containsKey(letter.partition())) {
				LetterSource source = LetterSource.of(this.queue).only(List.of(letter.partition().topic()));
				try (LetterScanner scanner = LetterScanner.openRecurring(source.cluster())) {
					this.logs.putAll(
							new LetterLogs(source.access(), List.of(source), TIMEOUT, false).of(source, () -> scanner));
				}
			}
			LetterLog log = this.logs.get(letter.partition());
			return log != null && log.resolved().contains(letter.offset());
		}

		/** Null if the end of the partition is not reached; the next call continues. */
		private @Nullable MergeNotes notesBehind(DeadLetter letter, long askedNanos) {
			TopicPartition partition = letter.partition();
			ScannedNotes known = MergedLetters.this.scanned.get(partition);
			Long lastNanos = this.scannedNanos.get(partition);
			if (known == null || lastNanos == null || letter.offset() < known.from()) {
				known = toContinue(known, letter);
			}
			else if (this.job == null || lastNanos - askedNanos > 0) {
				return known.notes();
			}
			this.scannedNanos.remove(partition);
			long nowNanos = this.queue.time().nanoTime();
			try (LetterScanner scanner = LetterScanner.openRecurring(this.queue.cluster())) {
				long end = Objects.requireNonNull(scanner.spans(List.of(partition), TIMEOUT).get(partition)).end();
				MergeNotes notes = known.notes();
				Scan scan = scanner.read(Map.of(partition, new LogSpan(known.next(), end)), TIMEOUT, notes::read);
				MergedLetters.this.scanned.put(partition, new ScannedNotes(known.topicId(), known.from(),
						scan.next().getOrDefault(partition, end), notes));
				if (scan.stoppedBy() != StoppedBy.END) {
					return null;
				}
				this.scannedNanos.put(partition, nowNanos);
				return notes;
			}
		}

		/**
		 * A new scan begins at the listener's commit, so that it serves all letters that
		 * are still to come, in any order.
		 */
		private ScannedNotes toContinue(@Nullable ScannedNotes known, DeadLetter letter) {
			String topicId = this.queue.cluster().topics().state(letter.partition().topic()).identity();
			OffsetAndMetadata finished = this.groups
				.commits(Objects.requireNonNull(this.queue.copyWriter().listenerGroup()))
				.get(letter.partition());
			long from = Math.min(letter.offset(), (finished != null) ? finished.offset() : 0);
			return (known != null && known.topicId().equals(topicId) && known.from() <= from && from <= known.next())
					? known : new ScannedNotes(topicId, from, from, new MergeNotes(this.queue.group()));
		}

	}

	/** The notes of a partition from one offset up to, but not including, another. */
	private record ScannedNotes(String topicId, long from, long next, MergeNotes notes) {
	}

}
