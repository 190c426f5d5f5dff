package io.queuestarter.internal.control.jobs.move;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.jobs.model.Edit;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;

/**
 * The {@link Mover} of a merge or replay that passes dead letters directly to the handler
 * of their queue. Each letter becomes a {@link Delivery}, as a polled record does, and
 * the job polls the state of that delivery for the result. <em>Job thread only.</em>
 */
public final class HandlerMover implements Mover {

	/**
	 * After this time without a result, the job shows what its oldest letter waits for.
	 */
	private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(2);

	private final Redelivery redelivery;

	private final @Nullable Edit edit;

	private final List<Pending> pending = new ArrayList<>();

	/** When the last result came, or when no letter was in flight. */
	private long lastProgressNanos;

	private final TimeSource time;

	public HandlerMover(Redelivery redelivery, @Nullable Edit edit, TimeSource time) {
		this.time = time;
		this.lastProgressNanos = this.time.nanoTime();
		this.redelivery = redelivery;
		this.edit = edit;
	}

	@Override
	public @Nullable String obstacle() {
		return this.redelivery.obstacle();
	}

	@Override
	public @Nullable String stallReason() {
		if (this.pending.isEmpty() || this.time.nanoTime() - this.lastProgressNanos < STALL_NANOS) {
			return null;
		}
		WaitReason reason = this.pending.get(0).delivery().waitsFor();
		return (reason != null) ? reason.text() : "the handler, which is still running";
	}

	@Override
	public boolean hasCapacity() {
		return this.redelivery.hasCapacity();
	}

	@Override
	public void move(DeadLetter letter) {
		String source = Objects.requireNonNull(letter.originTopic());
		ConsumerRecord<byte[], byte[]> record = (this.edit != null) ? this.edit.apply(letter.record())
				: letter.record();
		this.pending.add(new Pending(letter, this.redelivery.deliver(record, source)));
	}

	@Override
	public void collect(BiConsumer<DeadLetter, MoveResult> sink) {
		this.redelivery.flush();
		int before = this.pending.size();
		Iterator<Pending> iterator = this.pending.iterator();
		while (iterator.hasNext()) {
			Pending next = iterator.next();
			MoveResult result = next.result();
			if (result != null) {
				iterator.remove();
				sink.accept(next.letter(), result);
			}
		}
		if (before == 0 || this.pending.size() < before) {
			this.lastProgressNanos = this.time.nanoTime();
		}
	}

	@Override
	public int inFlight() {
		return this.pending.size();
	}

	@Override
	public void stop() {
		this.redelivery.releaseIdle();
	}

	@Override
	public void close() {
		this.redelivery.close();
	}

	/**
	 * A dead letter that is in flight.
	 */
	private record Pending(DeadLetter letter, Delivery delivery) {

		/**
		 * The result, or null if there is none yet. A copied letter was either moved to a
		 * side partition, whose owner runs it, or was dead-lettered again.
		 */
		@Nullable MoveResult result() {
			return switch (this.delivery.state()) {
				case SETTLED -> MoveResult.PROCESSED;
				case COPIED -> this.delivery.waitedFor(WaitReason.MOVE) ? MoveResult.DONE : MoveResult.FAILED_AGAIN;
				case RELEASED -> MoveResult.RELEASED;
				default -> null;
			};
		}

	}

}
