package io.queuestarter.internal.control.jobs.run;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.Scan;
import io.queuestarter.internal.control.browse.scan.StoppedBy;
import io.queuestarter.internal.control.jobs.model.Job;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.control.jobs.model.SkipReason;
import io.queuestarter.internal.control.jobs.order.KeyedLetter;
import io.queuestarter.internal.control.jobs.order.LaterRecords;
import io.queuestarter.internal.control.jobs.order.OwnerAnswers.Position;
import io.queuestarter.internal.control.jobs.order.StoredCopies.StoredCopy;
import io.queuestarter.internal.engine.delivery.headers.MergeTicket;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Tells a job which of its letters are superseded. It reads the job's letters ahead, so
 * that as many as fit into memory share one pass of {@link LaterRecords}, and then keeps
 * that up to date. <em>Job thread only.</em>
 */
final class SupersededLetters {

	/** The job must poll, and notice that it is cancelled. */
	private static final Duration SLICE = Duration.ofSeconds(1);

	/** For the handler, the owner checks whatever is newer. */
	private static final Duration MAX_AGE = Duration.ofSeconds(1);

	private static final Duration MAX_AGE_FOR_SOURCE = Duration.ofMillis(50);

	private static final Duration MAX_FAILURE_TIME = Duration.ofMinutes(2);

	private static final Duration READ_TIMEOUT = Duration.ofSeconds(20);

	private final Queue queue;

	private final Job job;

	private final LetterScanner scanner;

	private final Supplier<Map<TopicPartition, Long>> positions;

	private final Map<TopicPartition, Long> ends;

	private final Predicate<DeadLetter> mayBeMoved;

	private final Predicate<DeadLetter> isLeftBehind;

	private LaterRecords records;

	/** The next offset of each partition whose letters are still being added. */
	private final Map<TopicPartition, Long> adding = new HashMap<>();

	/** How many more letters each of these partitions may add. */
	private final Map<TopicPartition, Integer> room = new HashMap<>();

	/** For each key, the offset of its newest record among the added letters. */
	private final Map<List<Object>, Long> newest = new HashMap<>();

	/**
	 * For each key, the letters that lie behind that of a later record, by the offset of
	 * their original. A letter that has failed again is at the end of its topic.
	 */
	private final Map<List<Object>, NavigableMap<Long, Position>> late = new HashMap<>();

	/** The letters that the job has moved before it reached them. */
	private final Set<Position> movedEarly = new HashSet<>();

	private @Nullable DeadLetter fetched;

	private boolean hasCaughtUp;

	/** Until then the results are new enough. */
	private @Nullable Deadline validity;

	private @Nullable Deadline patience;

	private @Nullable String obstacle;

	/**
	 * Creates the check of a job.
	 * @param positions the offsets of the job's next letters
	 * @param ends the offsets at which the job ends
	 * @param isLeftBehind whether another job could merge a letter, but this one does not
	 */
	SupersededLetters(Queue queue, Job job, LetterScanner scanner, Supplier<Map<TopicPartition, Long>> positions,
			Map<TopicPartition, Long> ends, Predicate<DeadLetter> mayBeMoved, Predicate<DeadLetter> isLeftBehind) {
		this.queue = queue;
		this.job = job;
		this.scanner = scanner;
		this.positions = positions;
		this.ends = ends;
		this.mayBeMoved = mayBeMoved;
		this.isLeftBehind = isLeftBehind;
		this.records = new LaterRecords(queue, job.request(), isLeftBehind);
	}

	/**
	 * Works for about a second at most, and returns whether the job's next letter can be
	 * judged. Waits for the broker.
	 */
	boolean isReadyFor(DeadLetter letter) {
		KeyedLetter keyed = this.records.describe(letter);
		if (keyed == null) {
			return true;
		}
		if (!this.records.contains(keyed)) {
			beginWith(keyed);
		}
		try {
			boolean isReady = (this.validity != null && !this.validity.isOver()) || proceed();
			this.patience = null;
			if (!isReady) {
				this.job.noteProgress();
			}
			this.obstacle = isReady ? null
					: "the check for later records of the letters' keys: " + this.records.scanned() + " of "
							+ (this.records.scanned() + this.records.left()) + " records read";
			return isReady;
		}
		catch (QueueException ex) {
			this.patience = (this.patience != null) ? this.patience : deadline(MAX_FAILURE_TIME);
			if (this.patience.isOver()) {
				throw ex;
			}
			this.obstacle = "the check for later records of the letters' keys: " + ex.getMessage();
			return false;
		}
	}

	private void beginWith(KeyedLetter first) {
		this.records = new LaterRecords(this.queue, this.job.request(), this.isLeftBehind);
		this.records.add(first);
		this.newest.clear();
		this.late.clear();
		this.validity = null;
		this.hasCaughtUp = false;
		this.adding.putAll(this.positions.get());
		this.adding.entrySet().removeIf((next) -> next.getValue() >= this.ends.getOrDefault(next.getKey(), 0L));
		// The job takes the partitions' letters in turn, so each needs its share.
		this.adding.keySet()
			.forEach((partition) -> this.room.put(partition, LaterRecords.MAX_LETTERS / this.adding.size()));
	}

	private boolean proceed() {
		Deadline slice = deadline(SLICE);
		if (!addLetters(slice)) {
			return false;
		}
		if (!this.records.advance(this.scanner, slice)) {
			return false;
		}
		if (!this.hasCaughtUp) {
			// The first round ends where the topics ended when it began.
			this.hasCaughtUp = true;
			return proceed();
		}
		this.validity = deadline(
				(this.job.request().target().kind() == JobTarget.Kind.HANDLER) ? MAX_AGE : MAX_AGE_FOR_SOURCE);
		return true;
	}

	private boolean addLetters(Deadline slice) {
		while (!this.adding.isEmpty() && !slice.isOver()) {
			Scan scan = this.scanner.scan(LogSpan.between(this.adding, this.ends), slice.remaining(), this::add);
			this.adding.putAll(scan.next());
			this.adding.keySet()
				.removeIf(
						(partition) -> scan.stoppedBy() == StoppedBy.END || this.room.getOrDefault(partition, 0) <= 0);
		}
		return this.adding.isEmpty();
	}

	/** Returns whether its partition has room for more. */
	private boolean add(DeadLetter letter) {
		KeyedLetter keyed = this.mayBeMoved.test(letter) ? this.records.describe(letter) : null;
		if (keyed == null) {
			return true;
		}
		this.records.add(keyed);
		long offset = keyed.version().offset();
		if (this.newest.merge(keyOf(keyed), offset, Math::max) > offset
				&& !this.movedEarly.contains(Position.of(letter))) {
			this.late.computeIfAbsent(keyOf(keyed), (key) -> new TreeMap<>()).putIfAbsent(offset, Position.of(letter));
		}
		return this.room.merge(letter.partition(), -1, Integer::sum) > 0;
	}

	private static List<Object> keyOf(KeyedLetter letter) {
		return List.of(letter.version().topic(), letter.version().partition(), letter.digest(), letter.lane());
	}

	/**
	 * The letter that must go before one for which the check is ready, although the job
	 * has not reached it; or null. Waits for the broker.
	 */
	@Nullable DeadLetter earlierThan(DeadLetter letter) {
		KeyedLetter keyed = this.late.isEmpty() ? null : this.records.describe(letter);
		NavigableMap<Long, Position> ofKey = (keyed != null) ? this.late.get(keyOf(keyed)) : null;
		while (keyed != null && ofKey != null && !ofKey.isEmpty() && ofKey.firstKey() < keyed.version().offset()) {
			Position first = ofKey.firstEntry().getValue();
			if (this.fetched == null || !Position.of(this.fetched).equals(first)) {
				boolean isAhead = first.offset() >= this.positions.get().getOrDefault(first.partition(), 0L);
				ConsumerRecord<byte[], byte[]> record = isAhead
						? this.scanner.record(first.partition(), first.offset(), READ_TIMEOUT) : null;
				this.fetched = (record != null) ? DeadLetter.of(record) : null;
			}
			if (this.fetched != null) {
				return this.fetched;
			}
			ofKey.pollFirstEntry();
		}
		return null;
	}

	/** Notes what the job has done with the result of {@link #earlierThan}. */
	void tookEarly(DeadLetter letter, boolean isMoved) {
		KeyedLetter keyed = Objects.requireNonNull(this.records.describe(letter));
		Objects.requireNonNull(this.late.get(keyOf(keyed))).remove(keyed.version().offset());
		if (isMoved) {
			this.movedEarly.add(Position.of(letter));
		}
	}

	/** Whether the job has moved a letter before it reached it. */
	boolean isMoved(DeadLetter letter) {
		return this.movedEarly.contains(Position.of(letter));
	}

	private Deadline deadline(Duration time) {
		return new Deadline(time, this.job.time()::nanoTime);
	}

	/** Why the letter for which the check is ready must stay, or null. */
	@Nullable SkipReason skipReason(DeadLetter letter) {
		KeyedLetter keyed = this.records.describe(letter);
		return (keyed != null) ? this.records.skipReason(Position.of(letter), keyed) : null;
	}

	/** The copy that an earlier job has made of that letter, or null. */
	@Nullable StoredCopy storedCopyOf(DeadLetter letter) {
		KeyedLetter keyed = this.records.describe(letter);
		return (keyed != null) ? this.records.storedCopyOf(Position.of(letter), keyed) : null;
	}

	/** The ticket of the letter for which the check is ready; null if it has no key. */
	@Nullable MergeTicket ticketFor(DeadLetter letter) {
		KeyedLetter keyed = this.records.describe(letter);
		return (keyed != null) ? this.records.ticketFor(letter, keyed, this.job.id()) : null;
	}

	/** What the job waits for, or null. */
	@Nullable String obstacle() {
		return this.obstacle;
	}

}
