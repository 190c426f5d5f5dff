package io.queuestarter.internal.engine.handler;

import java.util.Collection;
import java.util.List;
import java.util.Objects;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.dispatch.BatchRunner;
import io.queuestarter.internal.engine.dispatch.TaskInSlot;
import io.queuestarter.internal.engine.dispatch.TaskRunner;

/**
 * Forwards the records of a lane from its dispatcher to the runner that calls its
 * handler. The dispatcher is created before the handler is known, so it gets this object,
 * and the real runner is bound later. <em>Thread-safe.</em>
 */
public final class LateBoundRunner implements TaskRunner<Delivery>, BatchRunner<Delivery> {

	/** Set once before the container starts, unless the handler takes batches. */
	private volatile @Nullable TaskRunner<Delivery> single;

	/** Set once before the container starts, if the handler takes batches. */
	private volatile @Nullable BatchRunner<Delivery> batch;

	/** Sets the runner for single records. Call once, before the container starts. */
	public void bind(TaskRunner<Delivery> runner) {
		this.single = runner;
	}

	/** Sets the runner for batches. Call once, before the container starts. */
	public void bind(BatchRunner<Delivery> runner) {
		this.batch = runner;
	}

	@Override
	public boolean run(Delivery delivery, int slot) {
		return Objects.requireNonNull(this.single).run(delivery, slot);
	}

	@Override
	public Collection<TaskInSlot<Delivery>> run(List<TaskInSlot<Delivery>> records) {
		return Objects.requireNonNull(this.batch).run(records);
	}

}
