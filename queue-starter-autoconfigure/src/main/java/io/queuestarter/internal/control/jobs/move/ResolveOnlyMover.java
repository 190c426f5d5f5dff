package io.queuestarter.internal.control.jobs.move;

import java.util.ArrayDeque;
import java.util.function.BiConsumer;

import io.queuestarter.internal.control.browse.scan.DeadLetter;

/**
 * The {@link Mover} of a purge. It moves nothing and reports every dead letter as done,
 * so that the job only marks it as resolved.
 */
public final class ResolveOnlyMover implements Mover {

	private final ArrayDeque<DeadLetter> marked = new ArrayDeque<>();

	@Override
	public boolean hasCapacity() {
		return true;
	}

	@Override
	public void move(DeadLetter letter) {
		this.marked.add(letter);
	}

	@Override
	public void collect(BiConsumer<DeadLetter, MoveResult> sink) {
		while (!this.marked.isEmpty()) {
			sink.accept(this.marked.remove(), MoveResult.DONE);
		}
	}

	@Override
	public int inFlight() {
		return this.marked.size();
	}

	@Override
	public void stop() {
		this.marked.clear();
	}

	@Override
	public void close() {
		this.marked.clear();
	}

}
