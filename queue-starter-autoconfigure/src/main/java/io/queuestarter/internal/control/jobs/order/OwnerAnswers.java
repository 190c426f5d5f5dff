package io.queuestarter.internal.control.jobs.order;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.control.browse.resolved.MergeNotes;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.control.jobs.resolved.NoteStore;
import io.queuestarter.internal.engine.delivery.headers.MergeTicket;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * The letters that a job has passed on with a {@link MergeTicket}, until it knows whether
 * the {@link OwnerCheck} has returned them. <em>Job thread only.</em>
 */
public final class OwnerAnswers implements AutoCloseable {

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	private final Queue queue;

	private final LetterScanner scanner;

	private final NoteStore store;

	private final Map<Position, Awaited> awaited = new LinkedHashMap<>();

	private final LogCursor copies = new LogCursor();

	private final LogCursor letters = new LogCursor();

	private final Map<TopicPartition, MergeNotes> notes = new HashMap<>();

	public OwnerAnswers(Queue queue) {
		this.queue = queue;

		// An open transaction of another writer must not hide a note.
		this.scanner = LetterScanner.open(ReadAccess.toOwnTopics(queue.cluster()), queue.time()::nanoTime);
		this.store = new NoteStore(LetterSource.of(queue));
	}

	/** Adds a letter before it is passed on. */
	public void add(DeadLetter letter, MergeTicket ticket) {
		this.awaited.put(Position.of(letter), new Awaited(ticket, Origin.ofCopy(letter.record())));
	}

	/** Adds a letter that an earlier job has passed on. */
	public void add(DeadLetter letter, StoredCopies.StoredCopy copy) {
		add(letter, copy.ticket());
		passedOn(letter, true);
		Objects.requireNonNull(this.awaited.get(Position.of(letter))).copy = copy.position();
	}

	/** Forgets a letter that needs no answer. */
	public void remove(DeadLetter letter) {
		this.awaited.remove(Position.of(letter));
	}

	/**
	 * Notes that a letter has left the job.
	 * @param isCopied whether it is in the side topic; otherwise it has ended here
	 */
	public void passedOn(DeadLetter letter, boolean isCopied) {
		Awaited entry = Objects.requireNonNull(this.awaited.get(Position.of(letter)));
		entry.isPassedOn = true;
		entry.isFinal = !isCopied;
	}

	/**
	 * Reads the answers, and forgets their letters. Waits for the broker.
	 * @param givesUp whether to wait no longer for those that have been passed on
	 * @return for each answered letter, whether its owner has returned it
	 */
	public Map<Position, Boolean> take(boolean givesUp) {
		List<Awaited> passed = this.awaited.values().stream().filter((entry) -> entry.isPassedOn).toList();
		noteEndedCopies(passed);
		if (givesUp) {
			keep(passed.stream().filter((entry) -> !entry.isFinal).toList());
		}
		List<Awaited> decided = passed.stream().filter((entry) -> entry.isFinal).toList();
		Map<Position, Boolean> answers = new LinkedHashMap<>();
		if (decided.isEmpty() || !readNotes()) {
			return answers;
		}
		for (Awaited entry : decided) {
			MergeNotes known = this.notes.get(entry.ticket.letters());
			answers.put(Position.of(entry.ticket),
					known != null && known.isReturned(entry.ticket.job(), entry.ticket.letter()));
		}
		this.awaited.keySet().removeAll(answers.keySet());
		return answers;
	}

	private void noteEndedCopies(List<Awaited> passed) {
		Map<TopicPartition, Long> starts = new HashMap<>();
		for (Awaited entry : passed) {
			TopicPartition side = entry.isFinal ? null : LaterRecords.sideOf(this.queue, entry.origin);
			if (side != null) {
				starts.merge(side, entry.ticket.sideFrom(), Math::min);
			}
		}
		if (starts.isEmpty()) {
			return;
		}
		this.scanner.spans(starts.keySet(), TIMEOUT)
			.forEach((side, span) -> this.copies.extend(side, Objects.requireNonNull(starts.get(side)), span));
		this.copies.read(this.scanner, deadline(), this::noteCopy);
		Map<TopicPartition, Progress> progress = KeyHistories.committed(this.queue);
		for (Awaited entry : passed) {
			Position copy = entry.copy;
			entry.isFinal |= copy != null && KeyHistories.isSettled(progress.get(copy.partition()), copy.offset());
		}
	}

	private void noteCopy(DeadLetter copy) {
		MergeTicket ticket = MergeTicket.of(copy.record(), copy.merges());
		Awaited entry = (ticket != null) ? this.awaited.get(Position.of(ticket)) : null;
		if (entry != null && entry.ticket.equals(ticket)) {
			entry.copy = Position.of(copy);
		}
	}

	private void keep(List<Awaited> open) {
		open.stream()
			.map((entry) -> entry.ticket)
			.collect(Collectors.groupingBy((ticket) -> Map.entry(ticket.job(), ticket.letters()), LinkedHashMap::new,
					Collectors.mapping(MergeTicket::letter, Collectors.toList())))
			.forEach((place, offsets) -> this.store.send(place.getValue(),
					MergeNotes.keeping(this.queue.group(), place.getKey(), place.getValue(), offsets)));
		open.forEach((entry) -> entry.isFinal = true);
	}

	/** Returns whether all notes that exist now have been read. */
	private boolean readNotes() {
		Map<TopicPartition, Long> starts = new HashMap<>();
		this.awaited.values()
			.forEach((entry) -> starts.merge(entry.ticket.letters(), entry.ticket.notesFrom(), Math::min));
		this.scanner.spans(starts.keySet(), TIMEOUT)
			.forEach((partition, span) -> this.letters.extend(partition, Objects.requireNonNull(starts.get(partition)),
					span));
		return this.letters.read(this.scanner, deadline(),
				(note) -> this.notes
					.computeIfAbsent(note.partition(), (partition) -> new MergeNotes(this.queue.group()))
					.read(note));
	}

	private Deadline deadline() {
		return new Deadline(TIMEOUT, this.queue.time()::nanoTime);
	}

	@Override
	public void close() {
		this.scanner.close();
		this.store.close();
	}

	/** The position of a record. */
	public record Position(TopicPartition partition, long offset) {

		public static Position of(DeadLetter record) {
			return new Position(record.partition(), record.offset());
		}

		static Position of(MergeTicket ticket) {
			return new Position(ticket.letters(), ticket.letter());
		}

		/** In the form of the filter {@code offsets}. */
		@Override
		public String toString() {
			return this.partition + "@" + this.offset;
		}

	}

	private static final class Awaited {

		private final MergeTicket ticket;

		private final Origin origin;

		private @Nullable Position copy;

		private boolean isPassedOn;

		/** Whether the notes that exist now decide about the letter. */
		private boolean isFinal;

		Awaited(MergeTicket ticket, Origin origin) {
			this.ticket = ticket;
			this.origin = origin;
		}

	}

}
