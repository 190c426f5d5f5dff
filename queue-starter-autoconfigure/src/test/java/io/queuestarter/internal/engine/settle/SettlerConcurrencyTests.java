package io.queuestarter.internal.engine.settle;

import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import io.queuestarter.internal.base.clock.Backoff;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.limit.ConcurrencyLimit;
import io.queuestarter.internal.engine.failure.ExceptionTypes;
import io.queuestarter.internal.engine.failure.FailureRule;
import io.queuestarter.internal.engine.failure.Holding;
import io.queuestarter.internal.engine.journal.RecordJournal;
import io.queuestarter.internal.engine.limit.LaneLimits;
import io.queuestarter.internal.engine.waiting.ParkedRecords;
import io.queuestarter.internal.engine.waiting.Routes;
import io.queuestarter.internal.engine.waiting.SideTopics;
import io.queuestarter.test.ManualClock;
import io.queuestarter.test.ManualTimer;
import io.queuestarter.testkit.Records;
import io.queuestarter.testkit.Seeds;
import io.queuestarter.testkit.Trust;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Answers, timeout and loss of one attempt at the same moment.
 */
@Timeout(120)
class SettlerConcurrencyTests {

	private static final int ROUNDS = 5_000;

	private static final Duration TIMEOUT = Duration.ofNanos(1);

	private final ManualClock clock = new ManualClock();

	private final ManualTimer timer = new ManualTimer(this.clock);

	private final Outcomes outcomes = new Outcomes(List.of(), new RecordJournal());

	private final AtomicInteger parked = new AtomicInteger();

	private final BlockingQueue<Attempt> attempts = new ArrayBlockingQueue<>(1);

	@ParameterizedTest
	@MethodSource("io.queuestarter.testkit.Threads#kinds")
	void exactlyOneOutcomeTakesEffectAndTheSlotIsReleasedOnce(ThreadFactory threads) throws Exception {
		SplittableRandom random = Seeds.random("SettlerConcurrencyTests");
		ExecutorService pool = Executors.newCachedThreadPool(threads);
		Settler[] settler = new Settler[1];
		Dispatcher<Delivery> dispatcher = new Dispatcher<>(1, 0, pool,
				(delivery, slot) -> run(settler[0], delivery, slot), () -> {
				});
		settler[0] = new Settler("orders",
				new FailureRule(1, Duration.ZERO, new ExceptionTypes(List.of(), List.of()), Holding.OFF),
				new Backoff(Duration.ofDays(1), 1, Duration.ofDays(1), 1, () -> 1),
				new Routes(new SideTopics(null, (topic) -> true), "{topic}-dlq"),
				(delivery, failure, destination) -> this.parked.incrementAndGet(), dispatcher,
				new ConcurrencyLimit(dispatcher, false, 0),
				new ParkedRecords(this.timer, dispatcher, new LaneLimits(dispatcher, Trust.circuits(), this.clock),
						this.clock),
				new StuckHandlers(dispatcher, Duration.ofDays(1), 1, this.clock), this.outcomes, this.clock,
				(error) -> {
				});
		List<Consumer<Attempt>> answers = List.of(Attempt::ack, (attempt) -> attempt.reject("no"),
				(attempt) -> settler[0].failed(attempt, new IllegalStateException("down")),
				(attempt) -> settler[0].failed(attempt, new OutOfMemoryError("test")),
				(attempt) -> settler[0].runPeriodicChecks(), (attempt) -> attempt.delivery().release());
		Map<DeliveryState, Integer> ends = new EnumMap<>(DeliveryState.class);
		for (int round = 0; round < ROUNDS; round++) {
			PartitionRange range = Records.range(dispatcher);
			Delivery delivery = range.admit(Records.record(Records.partition(0), 0, 10), RecordContext.DEFAULT,
					this.clock.nanoTime());
			range.queues().own().get(0).submit(delivery);
			Attempt attempt = Objects.requireNonNull(this.attempts.poll(20, TimeUnit.SECONDS), "a slot was lost");
			this.clock.advance(Duration.ofSeconds(1));

			race(pool, attempt, answers.get(random.nextInt(answers.size())),
					answers.get(random.nextInt(answers.size())));

			ends.merge(delivery.state(), 1, Integer::sum);
			assertThat(delivery.state()).isIn(DeliveryState.SETTLED, DeliveryState.COPYING, DeliveryState.RELEASED);
			assertThat(range.outstanding()).isEqualTo((delivery.state() == DeliveryState.COPYING) ? 1 : 0);
			assertThat(range.ledger().advance()).isEqualTo((delivery.state() == DeliveryState.SETTLED) ? 1 : 0);
			range.queues().own().get(0).close();
		}
		pool.shutdown();
		assertThat(pool.awaitTermination(20, TimeUnit.SECONDS)).isTrue();
		assertThat(dispatcher.inFlight()).isZero();
		assertThat(this.outcomes.acknowledgedCount()).isEqualTo(count(ends, DeliveryState.SETTLED));
		// Some were let go while they were being dead-lettered.
		int deadLettering = count(ends, DeliveryState.COPYING);
		assertThat(this.parked.get()).isBetween(deadLettering, deadLettering + count(ends, DeliveryState.RELEASED));
	}

	private static int count(Map<DeliveryState, Integer> ends, DeliveryState state) {
		return ends.getOrDefault(state, 0);
	}

	private static void race(ExecutorService pool, Attempt attempt, Consumer<Attempt> first, Consumer<Attempt> second)
			throws Exception {
		CountDownLatch start = new CountDownLatch(2);
		List<Future<?>> racers = new ArrayList<>();
		for (Consumer<Attempt> answer : List.of(first, second)) {
			racers.add(pool.submit(() -> {
				start.countDown();
				start.await();
				answer.accept(attempt);
				return null;
			}));
		}
		for (Future<?> racer : racers) {
			racer.get(20, TimeUnit.SECONDS);
		}
	}

	/** Half of the attempts are answered while their handler is about to return. */
	private boolean run(Settler settler, Delivery delivery, int slot) {
		Attempt attempt = delivery.start(settler, slot, this.clock, TIMEOUT, Trust.circuit());
		if (attempt == null) {
			return true;
		}
		attempt.enter();
		this.attempts.add(attempt);
		attempt.leave();
		return attempt.hold().claimSlotIfEnded();
	}

}
