package io.queuestarter.benchmarks;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.openjdk.jcstress.annotations.Actor;
import org.openjdk.jcstress.annotations.Arbiter;
import org.openjdk.jcstress.annotations.Expect;
import org.openjdk.jcstress.annotations.JCStressTest;
import org.openjdk.jcstress.annotations.Outcome;
import org.openjdk.jcstress.annotations.State;
import org.openjdk.jcstress.infra.results.ZZJ_Result;
import org.openjdk.jcstress.infra.results.ZZZ_Result;
import org.openjdk.jcstress.infra.results.ZZ_Result;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptResultListener;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.ByteBudget;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.PartitionTasks;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.outage.Circuit;
import io.queuestarter.internal.engine.outage.Circuits;
import io.queuestarter.internal.engine.outage.OutageSettings;
import io.queuestarter.test.ManualClock;

/**
 * An answer, a start and the loss of the partition meet at one record.
 */
public final class DeliveryRaces {

	private static final Duration TIMEOUT = Duration.ofNanos(1);

	private static final Circuit CIRCUIT = new Circuits(new OutageSettings("races", null),
			CircuitBreakerRegistry.ofDefaults(), null, new ManualClock())
		.of(null);

	private static final AttemptResultListener NO_ANSWERS = new NoAnswers();

	private static final Dispatcher<Delivery> DISPATCHER = new Dispatcher<>(1, 0, Runnable::run, (task, slot) -> true,
			() -> {
			});

	private DeliveryRaces() {
	}

	private static Delivery delivery() {
		ByteBudget budget = new ByteBudget(100, () -> {
		});
		PartitionRange range = new PartitionRange(new TopicPartition("orders", 0), TopicRole.source("orders"),
				Progress.UNKNOWN, 1, new AckedSetCodec(), PartitionTasks.of(DISPATCHER.open(0)), budget, budget, () -> {
				});
		return range.admit(new ConsumerRecord<>("orders", 0, 0, 0, TimestampType.CREATE_TIME, -1, 1, null, new byte[1],
				new RecordHeaders(), Optional.empty()), RecordContext.DEFAULT, 0);
	}

	private static Attempt start(Delivery delivery) {
		return Objects.requireNonNull(delivery.start(NO_ANSWERS, 0, TimeSource.SYSTEM, TIMEOUT, CIRCUIT));
	}

	/**
	 * The handler's answer and the loss of the partition.
	 */
	@JCStressTest
	@Outcome(id = "true, false, 1", expect = Expect.ACCEPTABLE, desc = "Settled")
	@Outcome(id = "false, true, 0", expect = Expect.ACCEPTABLE, desc = "Let go")
	@Outcome(expect = Expect.FORBIDDEN, desc = "Both or neither, or the ledger says something else")
	@State
	public static class SettleMeetsLetGo {

		private final Delivery delivery = delivery();

		private final Attempt attempt = start(this.delivery);

		/**
		 * The answer.
		 * @param result whether it took effect
		 */
		@Actor
		public void settle(ZZJ_Result result) {
			result.r1 = this.delivery.settle(this.attempt);
		}

		/**
		 * The loss.
		 * @param result whether it took effect
		 */
		@Actor
		public void letGo(ZZJ_Result result) {
			result.r2 = this.delivery.release();
		}

		/**
		 * What is seen in the end.
		 * @param result the watermark, or a negative number if something is still held
		 */
		@Arbiter
		public void arbiter(ZZJ_Result result) {
			PartitionRange range = this.delivery.range();
			result.r3 = (range.outstanding() == 0 && range.memory().bytes().held() == 0) ? range.ledger().advance()
					: -1;
		}

	}

	/**
	 * A worker starts the record while the partition is lost.
	 */
	@JCStressTest
	@Outcome(id = "true, true, true", expect = Expect.ACCEPTABLE, desc = "Started, cut off, and told")
	@Outcome(id = "false, false, true", expect = Expect.ACCEPTABLE, desc = "Let go before it was started")
	@Outcome(expect = Expect.FORBIDDEN, desc = "A handler runs on without being told")
	@State
	public static class StartMeetsLetGo {

		private final Delivery delivery = delivery();

		private volatile boolean cancelled = true;

		/**
		 * The start.
		 * @param result whether it took effect
		 */
		@Actor
		public void start(ZZZ_Result result) {
			Attempt attempt = this.delivery.start(NO_ANSWERS, 0, TimeSource.SYSTEM, TIMEOUT, CIRCUIT);
			result.r1 = attempt != null;
			if (attempt != null) {
				this.cancelled = false;
				attempt.onCancel(() -> this.cancelled = true);
			}
		}

		/**
		 * The loss.
		 * @param result whether an attempt was cut off
		 */
		@Actor
		public void letGo(ZZZ_Result result) {
			result.r2 = this.delivery.release();
		}

		/**
		 * What is seen in the end.
		 * @param result whether the attempt, if there is one, is cancelled
		 */
		@Arbiter
		public void arbiter(ZZZ_Result result) {
			result.r3 = this.cancelled;
		}

	}

	/**
	 * Two answers to one attempt.
	 */
	@JCStressTest
	@Outcome(id = { "true, false", "false, true" }, expect = Expect.ACCEPTABLE, desc = "One of them counts")
	@Outcome(expect = Expect.FORBIDDEN, desc = "Both or none count")
	@State
	public static class FirstAnswerCounts {

		private final Attempt attempt = DeliveryRaces.start(delivery());

		/**
		 * One answer.
		 * @param result whether it counts
		 */
		@Actor
		public void one(ZZ_Result result) {
			result.r1 = this.attempt.claim();
		}

		/**
		 * The other answer.
		 * @param result whether it counts
		 */
		@Actor
		public void other(ZZ_Result result) {
			result.r2 = this.attempt.claim();
		}

	}

	/** Draws no consequence. */
	private static final class NoAnswers implements AttemptResultListener {

		@Override
		public void handled(Attempt attempt) {
			// Not told.
		}

		@Override
		public void failed(Attempt attempt, Throwable error) {
			// Not told.
		}

		@Override
		public void failedTogether(Attempt attempt, Throwable error) {
			// Not told.
		}

		@Override
		public void notReached(Attempt attempt) {
			// Not told.
		}

		@Override
		public void retryAfter(Attempt attempt, Duration delay) {
			// Not told.
		}

		@Override
		public void rejected(Attempt attempt, String reason) {
			// Not told.
		}

		@Override
		public void notStarted(Delivery queued, Throwable error) {
			// Nothing throws.
		}

		@Override
		public void abandoned(Attempt attempt) {
			// Not told.
		}

	}

}
