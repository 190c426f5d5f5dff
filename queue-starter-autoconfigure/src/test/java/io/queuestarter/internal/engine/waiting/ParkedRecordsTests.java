package io.queuestarter.internal.engine.waiting;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.limit.LaneLimits;
import io.queuestarter.testkit.Records;
import io.queuestarter.testkit.Trust;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What happens to a record at the very moment it begins to wait.
 */
class ParkedRecordsTests {

	private final List<Runnable> tasks = new ArrayList<>();

	private final List<ScheduledFuture<?>> scheduled = new ArrayList<>();

	private final Dispatcher<Delivery> dispatcher = new Dispatcher<>(1, 0, Runnable::run, (task, slot) -> true, () -> {
	});

	private final Delivery delivery = Records.range(this.dispatcher)
		.admit(Records.record(Records.partition(0), 0, 10), RecordContext.DEFAULT, 0);

	/** Done when the timer has taken a task, before anybody knows of it. */
	private Runnable meanwhile = () -> {
	};

	private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1) {

		@Override
		public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
			ScheduledFuture<?> future = super.schedule(task, delay, unit);
			ParkedRecordsTests.this.tasks.add(task);
			ParkedRecordsTests.this.scheduled.add(future);
			ParkedRecordsTests.this.meanwhile.run();
			return future;
		}

	};

	private final ParkedRecords parkedRecords = new ParkedRecords(this.timer, this.dispatcher,
			new LaneLimits(this.dispatcher, Trust.circuits(), TimeSource.SYSTEM), TimeSource.SYSTEM);

	@AfterEach
	void endTimer() {
		this.timer.shutdownNow();
	}

	@Test
	void recordLetGoWhileItIsScheduledDoesNotWait() {
		this.delivery.move(DeliveryState.QUEUED, DeliveryState.WAITING);
		this.meanwhile = this.delivery::release;

		this.parkedRecords.schedule(this.delivery, Duration.ofDays(1));

		assertNothingWaits();
	}

	@Test
	void recordMovedAsideWhileItIsScheduledDoesNotWait() {
		this.delivery.move(DeliveryState.QUEUED, DeliveryState.WAITING);
		this.meanwhile = () -> {
			this.delivery.move(DeliveryState.WAITING, DeliveryState.DECIDING);
			this.delivery.move(DeliveryState.DECIDING, DeliveryState.COPYING);
			this.delivery.runReleaseAction();
		};

		this.parkedRecords.schedule(this.delivery, Duration.ofDays(1));

		assertNothingWaits();
	}

	@Test
	void recordMovedAsideBeforeItIsScheduledDoesNotWait() {
		this.delivery.move(DeliveryState.QUEUED, DeliveryState.COPYING);
		this.delivery.runReleaseAction();

		this.parkedRecords.schedule(this.delivery, Duration.ofDays(1));

		assertNothingWaits();
	}

	/*
	 * The timer is so quick that the next attempt has failed, and its back-off begun,
	 * before the first call has returned.
	 */
	@Test
	void recordLetGoInItsSecondBackOffDoesNotWait() {
		this.delivery.move(DeliveryState.QUEUED, DeliveryState.WAITING);
		this.meanwhile = () -> {
			this.meanwhile = () -> {
			};
			this.tasks.get(0).run();
			this.delivery.move(DeliveryState.QUEUED, DeliveryState.WAITING);
			this.parkedRecords.schedule(this.delivery, Duration.ofDays(1));
		};
		this.parkedRecords.schedule(this.delivery, Duration.ofDays(1));

		this.delivery.release();

		assertThat(this.scheduled).hasSize(2);
		assertThat(this.scheduled.get(1).isCancelled()).isTrue();
		assertThat(this.parkedRecords.waiting()).isZero();
	}

	private void assertNothingWaits() {
		assertThat(this.scheduled).hasSize(1).allMatch(ScheduledFuture::isCancelled);
		assertThat(this.parkedRecords.waiting()).isZero();
	}

}
