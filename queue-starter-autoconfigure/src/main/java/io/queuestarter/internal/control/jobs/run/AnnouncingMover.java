package io.queuestarter.internal.control.jobs.run;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.control.browse.resolved.ListenerProgress;
import io.queuestarter.internal.control.browse.resolved.MergeNotes;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.jobs.model.Job;
import io.queuestarter.internal.control.jobs.model.JobFailedException;
import io.queuestarter.internal.control.jobs.move.MoveResult;
import io.queuestarter.internal.control.jobs.move.Mover;
import io.queuestarter.internal.control.jobs.resolved.NoteStore;

/**
 * Moves a letter that the dead-letter listener has not finished only after it has written
 * {@link MergeNotes}, which keep the listener from reporting a record that runs again.
 * Letters that are due together share a note. <em>Job thread only.</em>
 */
final class AnnouncingMover implements Mover {

	private static final Logger LOGGER = LoggerFactory.getLogger(AnnouncingMover.class);

	/** The letters of one note may exceed the capacity of the target. */
	private static final int MAX_WAITING = 50;

	private static final long MAX_WAITING_BYTES = 1024 * 1024;

	private final Mover target;

	private final Job job;

	private final String group;

	private final ListenerProgress listener;

	private final NoteStore notes;

	/** The letters that wait for their note, and those behind them. */
	private final List<DeadLetter> waiting = new ArrayList<>();

	/** Letters that still waited when the job stopped. */
	private final List<DeadLetter> dropped = new ArrayList<>();

	/** Letters in flight that a note lists. */
	private final Set<DeadLetter> announced = new HashSet<>();

	private final Deadline notice;

	private @Nullable String writeProblem;

	/** The job must have joined its group. */
	AnnouncingMover(Mover target, Job job, LetterSource source, ListenerProgress listener) {
		this.target = target;
		this.job = job;
		this.group = source.group();
		this.listener = listener;
		this.notes = new NoteStore(source);
		this.notice = new Deadline(MergeNotes.NOTICE, job.time()::nanoTime);
	}

	@Override
	public @Nullable String obstacle() {
		return (this.writeProblem != null) ? this.writeProblem : this.target.obstacle();
	}

	@Override
	public @Nullable String stallReason() {
		return this.target.stallReason();
	}

	@Override
	public boolean hasCapacity() {
		return this.waiting.size() < MAX_WAITING && waitingBytes() < MAX_WAITING_BYTES && this.target.hasCapacity();
	}

	private long waitingBytes() {
		return this.waiting.stream().mapToLong((letter) -> letter.record().serializedValueSize()).sum();
	}

	@Override
	public void move(DeadLetter letter) {
		if (this.waiting.isEmpty() && !this.listener.needs(letter)) {
			this.target.move(letter);
		}
		else {
			this.waiting.add(letter);
		}
	}

	@Override
	public void collect(BiConsumer<DeadLetter, MoveResult> sink) {
		this.dropped.forEach((letter) -> sink.accept(letter, new MoveResult(MoveResult.End.NOT_BEGUN, null)));
		this.dropped.clear();
		if (!this.waiting.isEmpty() && this.notice.isOver() && announce()) {
			this.announced.addAll(this.waiting);
			this.waiting.forEach(this.target::move);
			this.waiting.clear();
		}
		List<DeadLetter> unresolved = new ArrayList<>();
		try {
			this.target.collect((letter, result) -> {
				if (this.announced.remove(letter) && !result.end().resolves()) {
					unresolved.add(letter);
				}
				sink.accept(letter, result);
			});
		}
		finally {
			giveBack(unresolved);
		}
	}

	/** Returns false after a failure that may pass; the next call tries again. */
	private boolean announce() {
		try {
			byPartition(this.waiting).forEach((partition, offsets) -> this.notes.send(partition,
					MergeNotes.taking(this.group, this.job.id(), partition, offsets)));
			this.writeProblem = null;
			return true;
		}
		catch (JobFailedException ex) {
			throw ex;
		}
		catch (QueueException ex) {
			this.writeProblem = ex.getMessage();
			return false;
		}
	}

	/** Never throws, because the job must still commit the letters that it has moved. */
	private void giveBack(List<DeadLetter> letters) {
		try {
			byPartition(letters).forEach((partition, offsets) -> this.notes.send(partition,
					MergeNotes.returning(this.group, this.job.id(), partition, offsets)));
		}
		catch (QueueException ex) {
			LOGGER.warn(
					"{} leaves {} letters unresolved. If they are purged before the dead-letter listener has read them, it skips them. {}",
					this.job, letters.size(), ex.getMessage());
		}
	}

	private static Map<TopicPartition, List<Long>> byPartition(List<DeadLetter> letters) {
		return letters.stream()
			.collect(Collectors.groupingBy(DeadLetter::partition,
					Collectors.mapping(DeadLetter::offset, Collectors.toList())));
	}

	@Override
	public int inFlight() {
		return this.waiting.size() + this.target.inFlight();
	}

	@Override
	public void stop() {
		this.dropped.addAll(this.waiting);
		this.waiting.clear();
		this.target.stop();
	}

	@Override
	public void close() {
		this.waiting.clear();
		this.target.close();
		this.notes.close();
	}

}
