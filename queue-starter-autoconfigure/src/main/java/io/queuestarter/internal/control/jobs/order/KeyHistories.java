package io.queuestarter.internal.control.jobs.order;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.jobs.order.KeyedLetter.Key;
import io.queuestarter.internal.engine.deferred.PartyRule;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.headers.Provenance;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * The newest record of some keys that has finished without becoming a letter. Add the
 * letters first, then the copies of the side topic, and then the source's records.
 * <em>Not thread-safe.</em>
 */
/*
 * A "run" of a record begins when it is read from the source, and again with each merge.
 * A run has finished if its record or copy is settled, and has left no letter. It makes
 * no difference whether it was processed, filtered or skipped, because no commit shows
 * that.
 */
final class KeyHistories {

	/** Further letters and copies are not noted, so their runs count as finished. */
	private static final int MAX_RUNS = 300_000;

	/** Further unfinished runs are left to the owner's check. */
	private static final int MAX_OPEN = 50_000;

	private final Queue queue;

	private final LetterSource letters;

	private final boolean countsAnyRecord;

	private final Map<Key, History> histories = new HashMap<>();

	/** The runs that have left a letter. */
	private final Set<Run> failed = new HashSet<>();

	/** The runs that have a copy in the side topic. */
	private final Set<Run> copied = new HashSet<>();

	/** The rules by which tenants are deferred, or were by a former owner. */
	private final Map<List<String>, PartyRule> rules = new HashMap<>();

	private final List<Seen> open = new ArrayList<>();

	/** The first unfinished offset of each key, in {@code open} and beyond. */
	private final Map<Place, Long> firstListed = new HashMap<>();

	private final Map<Place, Long> firstUnlisted = new HashMap<>();

	private Map<TopicPartition, Progress> progress = Map.of();

	private long earliestFinishedMillis = Long.MAX_VALUE;

	/**
	 * Begins without a key.
	 * @param countsAnyRecord whether each record of the source counts as finished, in any
	 * lane
	 */
	KeyHistories(Queue queue, boolean countsAnyRecord) {
		this.queue = queue;
		this.letters = LetterSource.of(queue);
		this.countsAnyRecord = countsAnyRecord;
		if (!queue.lanes().partyHeaders().isEmpty()) {
			this.rules.computeIfAbsent(queue.lanes().partyHeaders(), PartyRule::new);
		}
	}

	/** Reads the progress that the queue's group has committed. Waits for the broker. */
	static Map<TopicPartition, Progress> committed(Queue queue) {
		Map<TopicPartition, Progress> progress = new HashMap<>();
		queue.cluster()
			.groups()
			.commits(queue.group())
			.forEach((partition, commit) -> progress.put(partition, new Progress(commit.offset(),
					AckedSetCodec.decode(commit.offset(), commit.metadata()).orElse(AckedSet.EMPTY), -1)));
		return progress;
	}

	static boolean isSettled(@Nullable Progress progress, long offset) {
		// The record may belong to a tenant that an owner without ordering has deferred.
		return progress != null && (offset < progress.watermark() || (progress.above().settled().contains(offset)
				&& progress.above().deferred().stream().noneMatch((key) -> !key.isOrdered() && key.covers(offset))));
	}

	void setProgress(Map<TopicPartition, Progress> progress) {
		this.progress = progress;
		progress.values()
			.stream()
			.flatMap((each) -> each.above().deferred().stream())
			.flatMap((entry) -> Stream.ofNullable(entry.party()))
			.forEach((party) -> this.rules.computeIfAbsent(party.headers(), PartyRule::new));
	}

	/** Describes a letter or another copy, or returns null if it has no key. */
	@Nullable KeyedLetter describe(ConsumerRecord<byte[], byte[]> copy) {
		return KeyedLetter.of(copy, true, laneOf(copy));
	}

	private String laneOf(ConsumerRecord<byte[], byte[]> record) {
		return this.countsAnyRecord ? "" : this.queue.settings().lanes().rules().of(record.headers()).lane();
	}

	/**
	 * Follows the key of a letter.
	 * @param sourceFrom the offset before which its records in the source are known
	 */
	void watch(KeyedLetter letter, long sourceFrom) {
		History history = this.histories.computeIfAbsent(letter.key(), (key) -> new History(letter.version()));
		history.sourceFrom = Math.min(history.sourceFrom, sourceFrom);
		if (!history.mayBeLater(letter.version())) {
			history.oldest = letter.version();
		}
	}

	boolean watches(KeyedLetter record) {
		return this.histories.containsKey(record.key());
	}

	/** The history that a record may change, or null. */
	private @Nullable History historyOf(@Nullable KeyedLetter record) {
		History history = (record != null) ? this.histories.get(record.key()) : null;
		return (record != null && history != null && history.mayBeLater(record.version())) ? history : null;
	}

	/** Returns whether it is a letter of a later record. */
	boolean addLetter(DeadLetter letter) {
		boolean matters = this.letters.owns(letter) && historyOf(describe(letter.record())) != null;
		return matters && this.failed.size() < MAX_RUNS && this.failed.add(Run.ofCopy(letter));
	}

	void addCopy(DeadLetter copy) {
		KeyedLetter keyed = (copy.group() == null || this.queue.group().equals(copy.group())) ? describe(copy.record())
				: null;
		if (keyed != null && historyOf(keyed) != null) {
			Run run = Run.ofCopy(copy);
			if (this.copied.size() < MAX_RUNS) {
				this.copied.add(run);
			}
			add(new Seen(keyed, run, copy.partition(), copy.offset(), copy.record().timestamp(), true, List.of(), 0));
		}
	}

	/** Returns the description of the record, or null if it has no key. */
	@Nullable KeyedLetter addSource(ConsumerRecord<byte[], byte[]> record) {
		KeyedLetter keyed = KeyedLetter.of(record, false, laneOf(record));
		History history = historyOf(keyed);
		if (keyed == null || history == null || record.offset() < history.sourceFrom) {
			return keyed;
		}
		if (this.countsAnyRecord) {
			history.addFinished(keyed.version());
		}
		else {
			add(new Seen(keyed, Run.of(Origin.at(record), Provenance.of(record, false).merges()),
					Origin.at(record).topicPartition(), record.offset(), record.timestamp(), false,
					backlogsOf(record, keyed),
					this.queue.settings().followsSchedules() ? Schedule.dueMillis(record, this.queue.time()) : 0));
		}
		return keyed;
	}

	/** The digests of the backlogs that could cover a record of the source. */
	private List<Long> backlogsOf(ConsumerRecord<byte[], byte[]> record, KeyedLetter keyed) {
		if (Schedule.hasHeader(record)) {
			return List.of();
		}
		return Stream
			.concat(Stream.of(keyed.digest()), this.rules.values().stream().map((rule) -> rule.digestOf(record)))
			.toList();
	}

	private void add(Seen seen) {
		if (hasEnded(seen)) {
			return;
		}
		if (this.open.size() < MAX_OPEN) {
			this.open.add(seen);
		}
		else {
			this.firstUnlisted.putIfAbsent(seen.place(), seen.offset());
		}
	}

	/** Returns whether nothing more can happen to a run at this place. */
	private boolean hasEnded(Seen seen) {
		if (this.failed.contains(seen.run()) || (!seen.isCopy() && this.copied.contains(seen.run()))) {
			return true;
		}
		Progress known = this.progress.get(seen.partition());
		if (known == null || !isSettled(known, seen.offset())
				|| seen.backlogs().stream().anyMatch((digest) -> known.above().covers(digest, seen.offset()))) {
			return false;
		}
		// A record that is not due is settled as soon as it is in the schedule topic.
		if (seen.dueMillis() <= this.queue.time().now().toEpochMilli()) {
			addFinished(seen.record());
			this.earliestFinishedMillis = Math.min(this.earliestFinishedMillis, seen.timestamp());
		}
		return true;
	}

	void addFinished(KeyedLetter record) {
		History history = historyOf(record);
		if (history != null) {
			history.addFinished(record.version());
		}
	}

	/** Whether the next merge of a letter has left a copy or another letter. */
	boolean hasTrace(Run letter) {
		Run next = new Run(letter.topic(), letter.partition(), letter.offset(), letter.timestamp(),
				letter.merges() + 1);
		return this.copied.contains(next) || this.failed.contains(next);
	}

	/** Applies the latest progress to the runs that were unfinished. */
	void update() {
		this.open.removeIf(this::hasEnded);
		this.firstListed.clear();
		this.open.forEach((seen) -> this.firstListed.putIfAbsent(seen.place(), seen.offset()));
	}

	boolean hasLaterFinished(KeyedLetter letter) {
		History history = this.histories.get(letter.key());
		return history != null && history.finished.stream().anyMatch(letter::isBefore);
	}

	/**
	 * The first offset at which a later record of a key is unfinished, or
	 * {@link Long#MAX_VALUE}.
	 */
	long firstOpen(KeyedLetter letter, TopicPartition partition) {
		Place place = new Place(letter.key(), partition);
		return Math.min(this.firstListed.getOrDefault(place, Long.MAX_VALUE),
				this.firstUnlisted.getOrDefault(place, Long.MAX_VALUE));
	}

	/** No letter of a run that counts as finished can be older than this. */
	long earliestFinishedMillis() {
		return this.earliestFinishedMillis;
	}

	/** A run, by the position of its record in the source and the merges before it. */
	record Run(String topic, int partition, long offset, long timestamp, int merges) {

		static Run of(Origin position, int merges) {
			return new Run(position.topic().intern(), position.partition(), position.offset(), position.timestamp(),
					merges);
		}

		static Run ofCopy(DeadLetter copy) {
			return of(Origin.ofCopy(copy.record()), copy.merges());
		}

	}

	private record Place(Key key, TopicPartition partition) {
	}

	/** A run that was read at an offset of a source or side partition. */
	private record Seen(KeyedLetter record, Run run, TopicPartition partition, long offset, long timestamp,
			boolean isCopy, List<Long> backlogs, long dueMillis) {

		Place place() {
			return new Place(this.record.key(), this.partition);
		}

	}

	private static final class History {

		/** The newest finished record in each partition. */
		private final List<Origin> finished = new ArrayList<>(1);

		/** The oldest letter, of those in one partition. */
		private Origin oldest;

		private long sourceFrom = Long.MAX_VALUE;

		History(Origin oldest) {
			this.oldest = oldest;
		}

		boolean mayBeLater(Origin version) {
			return version.partition() != this.oldest.partition() || version.offset() > this.oldest.offset();
		}

		void addFinished(Origin version) {
			this.finished
				.removeIf((known) -> known.partition() == version.partition() && known.offset() < version.offset());
			if (this.finished.stream().noneMatch((known) -> known.partition() == version.partition())) {
				this.finished.add(version);
			}
		}

	}

}
