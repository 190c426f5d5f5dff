package io.queuestarter.internal.control.jobs.move;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.jobs.model.JobFailedException;
import io.queuestarter.internal.control.jobs.order.OwnerAnswers;
import io.queuestarter.internal.control.jobs.order.OwnerAnswers.Position;
import io.queuestarter.internal.control.jobs.order.StoredCopies.StoredCopy;
import io.queuestarter.internal.engine.delivery.headers.MergeTicket;

/**
 * Passes the letters of an ordered queue to the handler with a {@link MergeTicket}, and
 * holds back their results until their owner can no longer return them as superseded. It
 * does not wait for letters that are stored in a pause, or that stall. <em>Job thread
 * only.</em>
 */
public final class TicketMover implements Mover {

	/**
	 * The time between two looks for answers is a quarter of the time since the last
	 * answer, within these bounds.
	 */
	private static final long MIN_INTERVAL_MILLIS = 10;

	private static final long MAX_INTERVAL_MILLIS = 200;

	/** After this time without an answer, the job resolves the letters that it awaits. */
	private static final Duration PATIENCE = Duration.ofSeconds(20);

	private static final Duration MAX_FAILURE_TIME = Duration.ofMinutes(2);

	private final Mover target;

	private final Function<DeadLetter, @Nullable MergeTicket> tickets;

	private final Function<DeadLetter, @Nullable StoredCopy> stored;

	private final OwnerAnswers answers;

	private final BooleanSupplier isPaused;

	private final TimeSource time;

	/** The letters with a ticket that the target has. */
	private final Map<Position, DeadLetter> moving = new HashMap<>();

	private final Map<Position, PassedOn> passedOn = new LinkedHashMap<>();

	private Deadline nextLook;

	private Deadline patience;

	private @Nullable Deadline failureLimit;

	private @Nullable String problem;

	private boolean isStopped;

	private boolean isClosed;

	/**
	 * Wraps the mover to the handler.
	 * @param tickets returns {@code null} for a letter that needs no check
	 * @param stored returns the copy that a killed job has left, or {@code null}. This
	 * job then awaits that copy, instead of making another
	 * @param isPaused whether no letter can run now
	 */
	public TicketMover(Mover target, Function<DeadLetter, @Nullable MergeTicket> tickets,
			Function<DeadLetter, @Nullable StoredCopy> stored, OwnerAnswers answers, BooleanSupplier isPaused,
			TimeSource time) {
		this.target = target;
		this.tickets = tickets;
		this.stored = stored;
		this.answers = answers;
		this.isPaused = isPaused;
		this.time = time;
		this.nextLook = new Deadline(Duration.ZERO, time::nanoTime);
		this.patience = new Deadline(PATIENCE, time::nanoTime);
	}

	@Override
	public @Nullable String obstacle() {
		return (this.problem != null) ? this.problem : this.target.obstacle();
	}

	@Override
	public @Nullable String stallReason() {
		boolean isSlow = !this.passedOn.isEmpty() && this.patience.remaining().compareTo(PATIENCE.minusSeconds(2)) < 0;
		return isSlow ? "the turn of its letters, on the owners of their partitions" : this.target.stallReason();
	}

	@Override
	public boolean hasCapacity() {
		return this.target.hasCapacity();
	}

	@Override
	public void move(DeadLetter letter) {
		StoredCopy earlier = this.stored.apply(letter);
		if (earlier != null) {
			this.patience = this.passedOn.isEmpty() ? deadline(PATIENCE) : this.patience;
			this.answers.add(letter, earlier);
			this.passedOn.put(Position.of(letter), new PassedOn(letter, MoveResult.DONE));
			return;
		}
		MergeTicket ticket = this.tickets.apply(letter);
		if (ticket == null) {
			this.target.move(letter);
			return;
		}
		this.answers.add(letter, ticket);
		this.moving.put(Position.of(letter), letter);
		this.target.move(DeadLetter.of(ticket.addTo(letter.record())));
	}

	@Override
	public void collect(BiConsumer<DeadLetter, MoveResult> sink) {
		if (this.passedOn.isEmpty()) {
			this.patience = deadline(PATIENCE);
		}
		this.target.collect((moved, result) -> {
			DeadLetter letter = this.moving.remove(Position.of(moved));
			if (letter != null && (result.end() == MoveResult.End.DONE || result.end() == MoveResult.End.PROCESSED)) {
				this.answers.passedOn(letter, result.end() == MoveResult.End.DONE);
				this.passedOn.put(Position.of(letter), new PassedOn(letter, result));
			}
			else {
				this.answers.remove(moved);
				sink.accept((letter != null) ? letter : moved, result);
			}
		});
		if (this.isClosed) {
			this.passedOn.values().forEach((passed) -> sink.accept(passed.letter(), MoveResult.RELEASED));
			this.passedOn.clear();
		}
		else if (!this.passedOn.isEmpty() && this.nextLook.isOver()) {
			takeAnswers().forEach((position, isReturned) -> {
				PassedOn passed = Objects.requireNonNull(this.passedOn.remove(position));
				this.patience = deadline(PATIENCE);
				sink.accept(passed.letter(), isReturned ? MoveResult.SUPERSEDED : passed.result());
			});
		}
	}

	private Map<Position, Boolean> takeAnswers() {
		try {
			Map<Position, Boolean> taken = this.answers
				.take(this.isStopped || this.patience.isOver() || this.isPaused.getAsBoolean());
			this.problem = null;
			this.failureLimit = null;
			return taken;
		}
		catch (QueueException ex) {
			this.failureLimit = (this.failureLimit != null) ? this.failureLimit : deadline(MAX_FAILURE_TIME);
			// A job that ends must still commit the letters that it has moved.
			if (!this.isStopped && (ex instanceof JobFailedException || this.failureLimit.isOver())) {
				throw ex;
			}
			this.problem = ex.getMessage();
			return Map.of();
		}
		finally {
			long waitedMillis = PATIENCE.minus(this.patience.remaining()).toMillis();
			this.nextLook = deadline(
					Duration.ofMillis(Math.clamp(waitedMillis / 4, MIN_INTERVAL_MILLIS, MAX_INTERVAL_MILLIS)));
		}
	}

	private Deadline deadline(Duration duration) {
		return new Deadline(duration, this.time::nanoTime);
	}

	@Override
	public int inFlight() {
		return this.target.inFlight() + this.passedOn.size();
	}

	@Override
	public void stop() {
		this.isStopped = true;
		this.target.stop();
	}

	@Override
	public void close() {
		this.isClosed = true;
		this.target.close();
		this.answers.close();
	}

	private record PassedOn(DeadLetter letter, MoveResult result) {
	}

}
