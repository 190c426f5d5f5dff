package io.queuestarter.internal.control.jobs.order;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.Ordering;
import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.control.jobs.model.SkipReason;
import io.queuestarter.internal.control.jobs.order.OwnerAnswers.Position;
import io.queuestarter.internal.control.jobs.order.StoredCopies.StoredCopy;
import io.queuestarter.internal.engine.delivery.headers.MergeTicket;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * Finds out for a plan or job which letters are <em>superseded</em>. For the handler,
 * that is so if a later record of the key has finished without becoming a letter. For the
 * source topic, any later record counts. It also finds the letters that would supersede
 * {@link EarlierLetters}, and those that have {@link StoredCopies}. <em>Not
 * thread-safe.</em>
 */
/*
 * All letters share one pass over the dead-letter, side and source topics. Further rounds
 * read only what is new.
 *
 * A letter is also superseded if the source no longer has its original. Retention and
 * compaction both remove the records of a key from the oldest on, so while the original
 * is there, all later ones are. In a recreated or mirrored topic, it is not found either.
 * Only a tombstone whose key has no record left still runs: the last one was a tombstone.
 */
public final class LaterRecords {

	/** The letters of one pass. Each takes about 500 bytes. */
	public static final int MAX_LETTERS = 50_000;

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	/** After this time, reading the source ends if all letters are superseded already. */
	private static final Duration SLICE = Duration.ofSeconds(1);

	/** By how much the clock of a producer may be ahead. */
	private static final Duration SKEW = Duration.ofHours(1);

	private final Queue queue;

	private final JobRequest request;

	private final boolean countsAnyRecord;

	private final KeyHistories histories;

	private final Set<KeyedLetter> letters = new HashSet<>();

	/** The letters whose original has not been read, without topic id and lane. */
	private final Set<KeyedLetter> unseen = new HashSet<>();

	/** The letters whose original is certainly not in the source. */
	private final Set<KeyedLetter> gone = new HashSet<>();

	/** The digests of the tombstones' keys of which no record has been read. */
	private final Set<Long> deletedKeys = new HashSet<>();

	private final LogCursor deadLetters = new LogCursor();

	private final LogCursor copies = new LogCursor();

	private final LogCursor sources = new LogCursor();

	/** The records of the sources that an open transaction hides from the queue. */
	private final LogCursor hidden = new LogCursor();

	/** Null if only the newest record of a key matters, or the target is a topic. */
	private final @Nullable EarlierLetters earlier;

	private final StoredCopies stored;

	/** An earlier copy cannot stand in for a letter that the job changes. */
	private final boolean isEdited;

	private @Nullable ResolvedLetters resolved;

	private boolean isInRound;

	private int rounds;

	/**
	 * Begins without a letter.
	 * @param isLeftBehind whether another job could merge a letter, but this one does not
	 */
	public LaterRecords(Queue queue, JobRequest request, Predicate<DeadLetter> isLeftBehind) {
		this.queue = queue;
		this.request = request;
		this.countsAnyRecord = request.target().kind() != JobTarget.Kind.HANDLER;
		KeyHistories keys = new KeyHistories(queue, this.countsAnyRecord);
		this.histories = keys;
		this.earlier = (this.countsAnyRecord || queue.settings().properties().ordering() == Ordering.LATEST) ? null
				: new EarlierLetters(queue, isLeftBehind, (letter) -> keys.describe(letter.record()));
		this.stored = new StoredCopies(queue.group());
		this.isEdited = request.edit() != null;
	}

	/** Whether a job leaves out superseded letters. A target may name the source. */
	public static boolean areChecked(Queue queue, JobRequest request) {
		String topic = request.target().topic();
		return queue.settings().properties().isOrdered() && request.action() != JobAction.PURGE
				&& !request.options().includesSuperseded() && (topic == null || queue.topics().consumes(topic));
	}

	/** Describes a letter, or returns null if it has no key. */
	public @Nullable KeyedLetter describe(DeadLetter letter) {
		return this.histories
			.describe((this.request.edit() != null) ? this.request.edit().apply(letter.record()) : letter.record());
	}

	/** Adds a letter. Call it before {@link #advance}. */
	public void add(KeyedLetter letter) {
		if (this.earlier != null) {
			this.earlier.watch(letter);
		}
		check(letter);
	}

	private void check(KeyedLetter letter) {
		this.letters.add(letter);
		this.unseen.add(originalOf(letter));
		this.histories.watch(letter, 0);
		if (letter.isTombstone()) {
			this.deletedKeys.add(letter.digest());
		}
	}

	public boolean contains(KeyedLetter letter) {
		return this.letters.contains(letter);
	}

	private static KeyedLetter originalOf(KeyedLetter letter) {
		return new KeyedLetter(letter.version().withTopicId(""), letter.digest(), "", false);
	}

	/**
	 * Continues the current round, or begins the next. Waits for the broker.
	 * @return whether the round is complete; only then are the results valid
	 */
	public boolean advance(LetterScanner scanner, Deadline deadline) {
		if (!this.isInRound) {
			if (this.rounds == 0 && this.earlier != null && !this.earlier.read(scanner, deadline, this::check)) {
				return false;
			}
			beginRound(scanner);
			this.isInRound = true;
		}
		while (!read(scanner, deadline.within(SLICE))) {
			if (deadline.isOver()) {
				return false;
			}
		}
		if (this.resolved != null && this.rounds == 0) {
			this.resolved.addThoseThatMayHaveRun();
		}
		this.histories.update();
		this.isInRound = false;
		this.rounds++;
		return true;
	}

	private boolean read(LetterScanner scanner, Deadline deadline) {
		return this.deadLetters.read(scanner, deadline, this::readLetter)
				&& this.copies.read(scanner, deadline, this::readCopy)
				&& (this.letters.stream().allMatch(this::isSuperseded)
						|| (this.sources.read(scanner, deadline, this::readSource) && readHidden(deadline)));
	}

	private boolean readHidden(Deadline deadline) {
		if (this.hidden.left() == 0) {
			return true;
		}
		try (LetterScanner uncommitted = LetterScanner.openRecurring(this.queue.cluster())) {
			return this.hidden.read(uncommitted, deadline, this::readSource);
		}
	}

	private void readLetter(DeadLetter letter) {
		this.stored.addNote(letter);
		if (this.histories.addLetter(letter) && this.resolved != null && this.rounds == 0) {
			this.resolved.add(letter);
		}
	}

	/** The copies of later rounds are those of this job. */
	private void readCopy(DeadLetter copy) {
		this.histories.addCopy(copy);
		KeyedLetter keyed = (this.rounds == 0 && copy.merges() > 0) ? this.histories.describe(copy.record()) : null;
		if (keyed != null && this.histories.watches(keyed)) {
			this.stored.addCopy(copy, keyed);
		}
	}

	private void readSource(DeadLetter found) {
		ConsumerRecord<byte[], byte[]> record = found.record();
		KeyedLetter own = this.histories.addSource(record);
		if (own != null) {
			this.unseen.remove(new KeyedLetter(Origin.at(record), own.digest(), "", false));
			this.deletedKeys.remove(own.digest());
		}
	}

	/**
	 * The commits are read first. A record's copy or letter is written before the record
	 * is settled, so it then lies before the ends.
	 */
	private void beginRound(LetterScanner scanner) {
		Map<String, TopicState> topics = this.queue.cluster()
			.topics()
			.states(this.letters.stream()
				.map((letter) -> letter.version().topic())
				.filter(this::isRead)
				.distinct()
				.toList());
		if (!this.countsAnyRecord) {
			this.histories.setProgress(KeyHistories.committed(this.queue));
		}
		Map<TopicPartition, LogSpan> spans = scanner
			.spans(topics.values().stream().flatMap((topic) -> topic.partitions().stream()).toList(), TIMEOUT);
		long earliest = this.queue.time().brokerNow().toEpochMilli();
		long earliestOfAll = earliest;
		Map<TopicPartition, Long> originals = new HashMap<>();
		for (KeyedLetter letter : this.letters) {
			Origin version = letter.version();
			TopicPartition partition = version.topicPartition();
			LogSpan span = spans.get(partition);
			earliestOfAll = Math.min(earliestOfAll, version.timestamp());
			if (span == null || !span.contains(version.offset()) || version
				.isFromOtherTopicThan(Origin.shortId(Objects.requireNonNull(topics.get(version.topic())).identity()))) {
				this.gone.add(letter);
			}
			else {
				originals.merge(partition, version.offset(), Math::min);
				earliest = Math.min(earliest, version.timestamp());
			}
		}
		Instant since = Instant.ofEpochMilli(Math.max(0, earliest));
		// After partitions were added, later records of a key are in another partition.
		this.sources.extend(spans, scanner, since, originals);
		if (!this.countsAnyRecord) {
			extendCopies(scanner, topics.keySet(), Instant.ofEpochMilli(Math.max(0, earliestOfAll - SKEW.toMillis())));
		}
		else if (this.queue.isolation() == IsolationLevel.READ_COMMITTED) {
			extendHidden(spans);
		}
	}

	/** A copy in the source would lie behind these records, too. */
	private void extendHidden(Map<TopicPartition, LogSpan> visible) {
		try (LetterScanner uncommitted = LetterScanner.openRecurring(this.queue.cluster())) {
			uncommitted.spans(visible.keySet(), TIMEOUT).forEach((partition, log) -> {
				long from = Math.min(Objects.requireNonNull(visible.get(partition)).end(), log.end());
				this.hidden.extend(partition, from, new LogSpan(from, log.end()));
			});
		}
	}

	/** A letter without an origin names its own position. */
	private boolean isRead(String topic) {
		return this.queue.topics().isSource(topic) || this.queue.topics().consumes(topic);
	}

	private void extendCopies(LetterScanner scanner, Set<String> sourceTopics, Instant since) {
		boolean isFirst = this.rounds == 0;
		if (isFirst) {
			this.resolved = new ResolvedLetters(this.queue, this.histories, scanner);
		}
		Map<TopicPartition, LogSpan> side = scanner.spans(sidePartitions(this.queue, sourceTopics), TIMEOUT);
		if (isFirst) {
			Objects.requireNonNull(this.resolved).noteSideTopics(side, scanner);
		}
		this.copies.extend(side, scanner, since, Map.of());
		this.deadLetters.extend(
				scanner.spans(this.queue.cluster().topics().partitions(LetterSource.of(this.queue).topics()), TIMEOUT),
				scanner, since, Map.of());
	}

	/** The partitions of those side topics that exist and may be read. */
	private static List<TopicPartition> sidePartitions(Queue queue, Set<String> sourceTopics) {
		SideTopics side = queue.topics().sideTopics();
		List<String> names = side.areConfigured() ? sourceTopics.stream().map(side::nameFor).toList() : List.of();
		return TopicState.visiblePartitionsOf(queue.cluster().topics().readable(names));
	}

	/** Why a letter that was added must stay, by what has been read; or null. */
	public @Nullable SkipReason skipReason(Position position, KeyedLetter letter) {
		if (storedCopyOf(position, letter) != null) {
			return null;
		}
		return isSuperseded(letter) ? SkipReason.SUPERSEDED
				: earlierThan(letter).findAny().map((other) -> SkipReason.EARLIER_LETTER).orElse(null);
	}

	/** The letters outside the job that can still run, and must do so before a letter. */
	public Stream<Position> earlierThan(KeyedLetter letter) {
		if (this.earlier == null) {
			return Stream.empty();
		}
		return this.earlier.before(letter)
			.filter((other) -> !isSuperseded(other.keyed()) && storedCopyOf(other.position(), other.keyed()) == null)
			.map(EarlierLetters.Earlier::position);
	}

	/** The copy that an earlier job has made of a letter, or null. */
	public @Nullable StoredCopy storedCopyOf(Position position, KeyedLetter letter) {
		return this.isEdited ? null : this.stored.of(position, letter);
	}

	private boolean isSuperseded(KeyedLetter letter) {
		return this.gone.contains(letter) || this.histories.hasLaterFinished(letter)
				|| (this.sources.position(letter.version().topicPartition()) > letter.version().offset()
						&& this.unseen.contains(originalOf(letter))
						&& !(letter.isTombstone() && this.deletedKeys.contains(letter.digest())));
	}

	/**
	 * The ticket with which the owner continues the check of a letter.
	 * @param job id of the job
	 */
	public MergeTicket ticketFor(DeadLetter letter, KeyedLetter keyed, String job) {
		Origin copied = Origin.ofCopy(letter.record());
		TopicPartition source = copied.topicPartition();
		TopicPartition side = sideOf(this.queue, copied);
		long sideFrom = (side != null) ? Math.min(this.copies.position(side), this.histories.firstOpen(keyed, side))
				: 0;
		return new MergeTicket(job, letter.partition(), letter.offset(), this.deadLetters.position(letter.partition()),
				Math.min(this.sources.position(source), this.histories.firstOpen(keyed, source)), sideFrom);
	}

	/** The side partition of a record, or null if the queue has none that it can use. */
	static @Nullable TopicPartition sideOf(Queue queue, Origin record) {
		SideTopics topics = queue.topics().sideTopics();
		int partitions = topics.partitions(record.topic());
		return (partitions > 0) ? new TopicPartition(topics.nameFor(record.topic()), record.partition() % partitions)
				: null;
	}

	/** Number of offsets that have been read. */
	public long scanned() {
		return ((this.earlier != null) ? this.earlier.scanned() : 0) + this.deadLetters.scanned()
				+ this.copies.scanned() + this.sources.scanned();
	}

	/** Number of offsets that the current round has yet to read. */
	public long left() {
		return this.isInRound ? this.deadLetters.left() + this.copies.left() + this.sources.left()
				: (this.earlier != null) ? this.earlier.left() : 0;
	}

}
