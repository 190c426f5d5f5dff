package io.queuestarter.internal.control.jobs.order;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.stream.Collectors;

import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.thread.RecurringTask;
import io.queuestarter.internal.control.browse.resolved.MergeNotes;
import io.queuestarter.internal.control.browse.scan.BrowseException;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.control.jobs.resolved.NoteStore;
import io.queuestarter.internal.engine.admission.LetterTurn;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.headers.MergeTicket;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Checks merged letters at their turn, and gives back those that have been superseded
 * since their job checked them. It reads only what their {@link MergeTicket tickets}
 * leave open. {@link #add} is <em>thread-safe</em>; all else is confined to the task.
 */
/*
 * A job resolves a letter when its copy has ended without a note "returns". If the job
 * cannot wait that long, it writes a note "keeps" first. Each side writes its own note
 * before it looks for the other's, so at least one of them sees both. The job then leaves
 * the letter unresolved, or the owner writes a new letter. So no letter is lost.
 */
public final class OwnerCheck {

	private static final Logger LOGGER = LoggerFactory.getLogger(OwnerCheck.class);

	private static final String CHECK = "merged letters";

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

	private static final Duration UNTIL_WOKEN = Duration.ofDays(36_500);

	/** By how much the clock of a producer may be ahead. */
	private static final long SKEW_MILLIS = 60_000;

	private final Queue queue;

	private final RecurringTask task;

	private final ConcurrentLinkedQueue<LetterTurn> added = new ConcurrentLinkedQueue<>();

	private final List<LetterTurn> turns = new ArrayList<>();

	public OwnerCheck(Queue queue) {
		this.queue = queue;
		this.task = new RecurringTask(this::run, queue::isClosed);
	}

	public RecurringTask task() {
		return this.task;
	}

	/** Has letters checked soon. Never blocks. */
	public void add(List<LetterTurn> due) {
		this.added.addAll(due);
		this.task.wake();
	}

	private Duration run() {
		for (LetterTurn turn = this.added.poll(); turn != null; turn = this.added.poll()) {
			this.turns.add(turn);
		}
		this.turns.removeIf((turn) -> turn.delivery().isEnded());
		if (this.turns.isEmpty()) {
			this.queue.findings().report(CHECK, List.of());
			return UNTIL_WOKEN;
		}
		try {
			List<LetterTurn> superseded;
			try (LetterScanner reader = LetterScanner.openRecurring(ReadAccess.of(this.queue))) {
				superseded = check(reader);
			}
			if (!superseded.isEmpty()) {
				giveBack(superseded);
			}
			this.turns.clear();
			this.queue.findings().report(CHECK, List.of());
			return UNTIL_WOKEN;
		}
		catch (QueueException ex) {
			this.queue.findings()
				.reportFailedCheck(CHECK,
						"merged letters cannot be compared with later records of their keys, so these keys wait", ex);
			return RETRY_PAUSE;
		}
	}

	/** Lets the letters run that are not superseded, and returns the others. */
	private List<LetterTurn> check(LetterScanner reader) {
		Map<TopicPartition, Progress> committed = this.turns.stream()
			.allMatch((turn) -> turn.progress()
				.keySet()
				.containsAll(List.of(turn.delivery().source(), turn.delivery().range().partition()))) ? Map.of()
						: KeyHistories.committed(this.queue);
		Map<TopicPartition, List<LetterTurn>> bySource = this.turns.stream()
			.collect(
					Collectors.groupingBy((turn) -> turn.delivery().source(), LinkedHashMap::new, Collectors.toList()));
		// All sources share the requests, because the job waits for each round trip.
		Map<TopicPartition, LogSpan> spans = reader.spans(startsOf(this.turns).keySet(), TIMEOUT);
		Map<String, TopicState> topics = this.queue.cluster()
			.topics()
			.states(bySource.keySet().stream().map(TopicPartition::topic).distinct().toList());
		List<LetterTurn> superseded = new ArrayList<>();
		bySource.forEach((source, ofSource) -> {
			Map<TopicPartition, Progress> progress = new HashMap<>(committed);
			ofSource.forEach((turn) -> progress.putAll(turn.progress()));
			List<LetterTurn> found = superseded(ofSource, progress, spans,
					Origin.shortId(Objects.requireNonNull(topics.get(source.topic())).identity()), reader);
			superseded.addAll(found);
			Set<Delivery> left = found.stream().map(LetterTurn::delivery).collect(Collectors.toSet());
			ofSource.stream()
				.filter((turn) -> !left.contains(turn.delivery()))
				.forEach((turn) -> turn.holder().clear(turn.delivery()));
			this.turns.removeIf((turn) -> turn.delivery().order().isTurnChecked());
		});
		return superseded;
	}

	/** The offsets from which the tickets leave the source and side partitions open. */
	private static Map<TopicPartition, Long> startsOf(List<LetterTurn> due) {
		Map<TopicPartition, Long> starts = new HashMap<>();
		for (LetterTurn turn : due) {
			starts.merge(turn.delivery().source(), turn.ticket().sourceFrom(), Math::min);
			if (!turn.delivery().range().role().isMerge()) {
				starts.merge(turn.delivery().range().partition(), turn.ticket().sideFrom(), Math::min);
			}
		}
		return starts;
	}

	/** The dead-letter topic is read only if a later record is settled, which is rare. */
	private List<LetterTurn> superseded(List<LetterTurn> due, Map<TopicPartition, Progress> progress,
			Map<TopicPartition, LogSpan> spans, String topicId, LetterScanner reader) {
		TopicPartition source = due.get(0).delivery().source();
		Map<TopicPartition, Long> starts = startsOf(due);
		KeyHistories histories = watch(due, progress);
		readSettled(histories, source, starts, spans, progress, reader, false);
		if (histories.earliestFinishedMillis() != Long.MAX_VALUE) {
			long since = Math.min(histories.earliestFinishedMillis(), this.queue.time().brokerNow().toEpochMilli());
			histories = watch(due, progress);
			LogCursor letters = new LogCursor();
			letters.extend(
					reader.spans(this.queue.cluster().topics().partitions(this.queue.topics().deadLetters()), TIMEOUT),
					reader, Instant.ofEpochMilli(Math.max(0, since - SKEW_MILLIS)), Map.of());
			readAll(letters, reader, histories::addLetter);
			// A scheduled record is settled in the source, although its copy may wait.
			readSettled(histories, source, starts, spans, progress, reader, true);
		}
		LogSpan log = Objects.requireNonNull(spans.get(source));
		List<LetterTurn> superseded = new ArrayList<>();
		for (LetterTurn turn : due) {
			KeyedLetter letter = histories.describe(turn.record());
			if (letter != null && (histories.hasLaterFinished(letter) || letter.version().isFromOtherTopicThan(topicId)
					|| turn.ticket().sourceFrom() < log.start())) {
				superseded.add(turn);
			}
		}
		return superseded;
	}

	private KeyHistories watch(List<LetterTurn> due, Map<TopicPartition, Progress> progress) {
		KeyHistories histories = new KeyHistories(this.queue, false);
		histories.setProgress(progress);
		for (LetterTurn turn : due) {
			KeyedLetter letter = histories.describe(turn.record());
			if (letter != null) {
				histories.watch(letter, turn.ticket().sourceFrom());
			}
		}
		return histories;
	}

	/** Reads the side partition, and then the source, as far as anything is settled. */
	private void readSettled(KeyHistories histories, TopicPartition source, Map<TopicPartition, Long> starts,
			Map<TopicPartition, LogSpan> spans, Map<TopicPartition, Progress> progress, LetterScanner reader,
			boolean withAllCopies) {
		LogCursor copies = new LogCursor();
		LogCursor records = new LogCursor();
		starts.forEach((partition, start) -> {
			Progress known = progress.getOrDefault(partition, Progress.UNKNOWN);
			LogSpan log = Objects.requireNonNull(spans.get(partition));
			long end = (withAllCopies && !partition.equals(source)) ? log.end()
					: Math.min(log.end(), Math.max(known.watermark(), known.above().settled().end()));
			(partition.equals(source) ? records : copies).extend(partition, start,
					new LogSpan(log.start(), Math.max(log.start(), end)));
		});
		readAll(copies, reader, histories::addCopy);
		readAll(records, reader, (found) -> histories.addSource(found.record()));
	}

	private void readAll(LogCursor cursor, LetterScanner reader, Consumer<DeadLetter> visitor) {
		long left = cursor.left();
		while (!cursor.read(reader, new Deadline(TIMEOUT, this.queue.time()::nanoTime), visitor)) {
			if (cursor.left() == left || this.queue.isClosed()) {
				throw new BrowseException("No record could be read within " + TIMEOUT.toSeconds() + " s", null);
			}
			left = cursor.left();
		}
	}

	private void giveBack(List<LetterTurn> superseded) {
		Map<TopicPartition, List<LetterTurn>> byPartition = superseded.stream()
			.collect(Collectors.groupingBy((turn) -> turn.ticket().letters(), LinkedHashMap::new, Collectors.toList()));
		List<TopicPartition> existing = this.queue.cluster().topics().partitions(this.queue.topics().deadLetters());
		// An open transaction of another writer must not hide a note.
		try (NoteStore notes = new NoteStore(LetterSource.of(this.queue));
				LetterScanner reader = LetterScanner.openRecurring(this.queue.cluster())) {
			byPartition.forEach((partition, letters) -> {
				if (existing.contains(partition)) {
					giveBack(partition, letters, notes, reader);
				}
				else {
					letters.forEach(OwnerCheck::writeAgain);
				}
			});
		}
		LOGGER.info("Queue '{}' leaves out {} merged letters, because later records of their keys have finished",
				this.queue.id(), superseded.size());
	}

	private void giveBack(TopicPartition partition, List<LetterTurn> letters, NoteStore store, LetterScanner reader) {
		letters.stream()
			.map(LetterTurn::ticket)
			.distinct()
			.collect(Collectors.groupingBy(MergeTicket::job,
					Collectors.mapping(MergeTicket::letter, Collectors.toSet())))
			.forEach((job, offsets) -> store.send(partition,
					MergeNotes.returning(this.queue.group(), job, partition, List.copyOf(offsets))));
		LogSpan log = Objects.requireNonNull(reader.spans(List.of(partition), TIMEOUT).get(partition));
		LogCursor cursor = new LogCursor();
		cursor.extend(partition, letters.stream().mapToLong((turn) -> turn.ticket().notesFrom()).min().orElseThrow(),
				log);
		MergeNotes notes = new MergeNotes(this.queue.group());
		readAll(cursor, reader, notes::read);
		for (LetterTurn turn : letters) {
			MergeTicket ticket = turn.ticket();
			if (notes.isKept(ticket.job(), ticket.letter()) || ticket.letter() < log.start()
					|| ticket.notesFrom() >= log.end()) {
				writeAgain(turn);
			}
			else {
				turn.holder().drop(turn.delivery());
			}
		}
	}

	/**
	 * If a deployment has removed the dead-letter topic, running is better than a loss.
	 */
	private static void writeAgain(LetterTurn turn) {
		if (!turn.holder().deadLetter(turn.delivery())) {
			turn.holder().clear(turn.delivery());
		}
	}

}
