package io.queuestarter.internal.engine.dispatch;

import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Validate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.engine.gate.Grant;
import io.queuestarter.internal.engine.gate.Limit;
import io.queuestarter.internal.engine.gate.Line;
import io.queuestarter.internal.engine.gate.Obstacle;
import io.queuestarter.internal.engine.gate.Scope;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Interleavings;
import io.queuestarter.testkit.Variant;

/**
 * Tasks are submitted while workers come and go, a slot is given back, and a limit closes
 * and opens their line. Workers pass the lock by where they can. Whatever the schedule,
 * each task runs once, and none is left without a worker.
 */
@Tag("lincheck")
class DispatcherLincheckTests {

	@Test
	void noScheduleBreaksTheDispatcher() {
		Interleavings.explore(Operations.class, Effort.of(1, 20));
	}

	@Test
	@Variant(of = "noScheduleBreaksTheDispatcher")
	void dispatcherStandsStress() {
		Interleavings.stress(Operations.class);
	}

	/**
	 * Two slots; the first task keeps its slot until it is given back.
	 */
	public static class Operations {

		private final ConcurrentLinkedQueue<Runnable> workers = new ConcurrentLinkedQueue<>();

		private final AtomicInteger submitted = new AtomicInteger();

		private final AtomicInteger ran = new AtomicInteger();

		private final Dispatcher<Integer> dispatcher = new Dispatcher<>(2, 0, this.workers::add, this::run, () -> {
		});

		private volatile boolean isClosed;

		private final TaskQueue<Integer> first = withOneSlotOccupied();

		private final TaskQueue<Integer> second = this.dispatcher.openSecondary(Integer.MAX_VALUE);

		private TaskQueue<Integer> withOneSlotOccupied() {
			this.dispatcher.allowRuns((task) -> true);
			this.dispatcher.gate().add(new Limit<>() {

				@Override
				public Grant grant(Line line) {
					return Operations.this.isClosed ? new Grant(0, Obstacle.SCOPE_PAUSE) : null;
				}

			});
			TaskQueue<Integer> queue = this.dispatcher.open(0);
			queue.submit(0);
			startedWorkerRuns();
			return queue;
		}

		private boolean run(int task, int slot) {
			this.ran.addAndGet(task);
			return task != 0;
		}

		@Operation
		public void submitToFirst() {
			this.submitted.incrementAndGet();
			this.first.submit(1);
		}

		@Operation
		public void submitToSecond() {
			this.submitted.incrementAndGet();
			this.second.submit(1);
		}

		@Operation
		public void startedWorkerRuns() {
			Runnable worker = this.workers.poll();
			if (worker != null) {
				worker.run();
			}
		}

		@Operation(runOnce = true)
		public void release() {
			this.dispatcher.release(0);
		}

		@Operation(nonParallelGroup = "operator")
		public void closeAndOpen() {
			for (boolean closes : List.of(true, false)) {
				this.isClosed = closes;
				this.dispatcher.recheck(Scope.LANE);
			}
		}

		@Validate
		public void everyTaskRuns() {
			while (!this.workers.isEmpty()) {
				startedWorkerRuns();
			}
			if (this.ran.get() != this.submitted.get() || this.dispatcher.waiting() != 0) {
				throw new IllegalStateException(
						this.ran + " of " + this.submitted + " ran, " + this.dispatcher.waiting() + " wait");
			}
		}

	}

}
