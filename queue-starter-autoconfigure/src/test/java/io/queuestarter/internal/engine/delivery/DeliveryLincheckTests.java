package io.queuestarter.internal.engine.delivery;

import java.time.Duration;

import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Validate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptResultListener;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.outage.Circuit;
import io.queuestarter.test.ManualClock;
import io.queuestarter.testkit.Interleavings;
import io.queuestarter.testkit.Records;
import io.queuestarter.testkit.Trust;
import io.queuestarter.testkit.Variant;

/**
 * Start, answer, back-off and loss of one record meet: each takes effect as if alone, and
 * what is held for the record is given back once.
 */
@Tag("lincheck")
class DeliveryLincheckTests {

	@Test
	void noScheduleBreaksTheDelivery() {
		Interleavings.explore(Operations.class);
	}

	@Test
	@Variant(of = "noScheduleBreaksTheDelivery")
	void deliveryStandsStress() {
		Interleavings.stress(Operations.class);
	}

	/**
	 * What workers, timer and consumer thread do to a record.
	 */
	public static class Operations implements AttemptResultListener {

		private static final Duration TIMEOUT = Duration.ofNanos(1);

		private static final Circuit CIRCUIT = Trust.circuit();

		private final PartitionRange range = Records
			.range(new Dispatcher<>(1, 0, Runnable::run, (task, slot) -> true, () -> {
			}));

		private final Delivery delivery = this.range.admit(Records.record(Records.partition(0), 0, 10),
				RecordContext.DEFAULT, 0);

		private final TimeSource time = new ManualClock();

		/** One worker at a time has the record, since it is dispatched once. */
		@Operation(nonParallelGroup = "worker")
		public boolean start() {
			return this.delivery.start(this, 0, this.time, TIMEOUT, CIRCUIT) != null;
		}

		@Operation
		public boolean settle() {
			return Records.settle(this.delivery);
		}

		@Operation
		public boolean claim() {
			Attempt attempt = this.delivery.attempt();
			return attempt != null && attempt.claim();
		}

		@Operation
		public boolean backOff() {
			return this.delivery.move(DeliveryState.DECIDING, DeliveryState.WAITING);
		}

		@Operation(nonParallelGroup = "worker")
		public boolean becomeDue() {
			return this.delivery.move(DeliveryState.WAITING, DeliveryState.QUEUED);
		}

		@Operation
		public boolean letGo() {
			return this.delivery.release();
		}

		@Operation
		public boolean isEnded() {
			return this.delivery.isEnded();
		}

		@Validate
		public void heldUntilItEnds() {
			int held = this.delivery.isEnded() ? 0 : 1;
			if (this.range.outstanding() != held || this.range.memory().bytes().held() != 10L * held
					|| (this.delivery.record() != null) != (held == 1)) {
				throw new IllegalStateException(this.delivery.state() + " with " + this.range.outstanding()
						+ " outstanding of " + this.range.memory().bytes().held() + " bytes");
			}
			if (this.range.ledger().advance() != ((this.delivery.state() == DeliveryState.SETTLED) ? 1 : 0)) {
				throw new IllegalStateException(this.delivery.state() + " at " + this.range.ledger().watermark());
			}
		}

		@Override
		public void handled(Attempt attempt) {
			throw new UnsupportedOperationException();
		}

		@Override
		public void failed(Attempt attempt, Throwable error) {
			throw new UnsupportedOperationException();
		}

		@Override
		public void failedTogether(Attempt attempt, Throwable error) {
			throw new UnsupportedOperationException();
		}

		@Override
		public void notReached(Attempt attempt) {
			throw new UnsupportedOperationException();
		}

		@Override
		public void retryAfter(Attempt attempt, Duration delay) {
			throw new UnsupportedOperationException();
		}

		@Override
		public void rejected(Attempt attempt, String reason) {
			throw new UnsupportedOperationException();
		}

		@Override
		public void notStarted(Delivery queued, Throwable error) {
			// Nothing throws.
		}

		@Override
		public void abandoned(Attempt attempt) {
			// Whoever let the record go is the one who knows.
		}

	}

}
