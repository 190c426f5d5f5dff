package io.queuestarter.internal.control.jobs.move;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.control.browse.search.LetterFilter;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobOptions;
import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.control.jobs.order.KeyedLetter;
import io.queuestarter.internal.control.jobs.order.LaterRecords;
import io.queuestarter.internal.control.jobs.order.OwnerAnswers;
import io.queuestarter.internal.engine.delivery.headers.MergeTicket;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Hands dead letters to the handler of a queue, as a merge does. It checks them only
 * once, so that their owners have more to find.
 */
public final class Merge {

	private final String id;

	private final Mover mover;

	private final Deque<DeadLetter> letters = new ArrayDeque<>();

	private final Consumer<ConsumerRecord<byte[], byte[]>> leftOut;

	private final LaterRecords later;

	/** The last argument gets the superseded letters. */
	public Merge(Queue queue, List<ConsumerRecord<byte[], byte[]>> letters, JobOptions options,
			Consumer<ConsumerRecord<byte[], byte[]>> leftOut) {
		JobRequest request = new JobRequest(JobAction.MERGE, LetterFilter.NONE, JobTarget.HANDLER, 0, Long.MAX_VALUE,
				null, null, null, null, options);
		HandlerMover handler = new HandlerMover(queue, null, options.beforeWaiting());
		letters.stream().map(DeadLetter::of).forEach(this.letters::add);
		this.leftOut = leftOut;
		if (!LaterRecords.areChecked(queue, request) || letters.isEmpty()) {
			this.id = null;
			this.later = null;
			this.mover = handler;
			return;
		}
		LetterScanner scanner = LetterScanner.open(ReadAccess.of(queue), queue.time()::nanoTime);
		this.id = queue.randomness().newId().toString();
		this.later = new LaterRecords(queue, request, (letter) -> false);
		this.letters.stream().map(this.later::describe).filter(Objects::nonNull).forEach(this.later::add);
		if (!this.later.advance(scanner, new Deadline(Duration.ofMinutes(1), queue.time()::nanoTime))) {
			throw new AssertionError("The check has not ended");
		}
		this.mover = new TicketMover(handler, this::ticketFor, (letter) -> null, new OwnerAnswers(queue),
				handler::stores, queue.time());
	}

	private MergeTicket ticketFor(DeadLetter letter) {
		KeyedLetter keyed = this.later.describe(letter);
		return (keyed != null) ? this.later.ticketFor(letter, keyed, this.id) : null;
	}

	/** Delivers the letters that have room. */
	public void proceed() {
		while (!this.letters.isEmpty() && this.mover.obstacle() == null && this.mover.hasCapacity()) {
			DeadLetter letter = this.letters.remove();
			KeyedLetter keyed = (this.later != null) ? this.later.describe(letter) : null;
			if (keyed != null && this.later.skipReason(OwnerAnswers.Position.of(letter), keyed) != null) {
				this.leftOut.accept(letter.record());
			}
			else {
				this.mover.move(letter);
			}
		}
		this.mover.collect((letter, result) -> {
			if (result == MoveResult.SUPERSEDED) {
				this.leftOut.accept(letter.record());
			}
		});
	}

	public boolean isOver() {
		return this.letters.isEmpty() && this.mover.inFlight() == 0;
	}

}
