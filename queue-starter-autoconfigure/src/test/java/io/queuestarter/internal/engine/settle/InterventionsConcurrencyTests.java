package io.queuestarter.internal.engine.settle;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import io.queuestarter.Ordering;
import io.queuestarter.internal.base.clock.Backoff;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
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
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Records;
import io.queuestarter.testkit.Seeds;
import io.queuestarter.testkit.Trust;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Operators retry, skip and dead-letter records of an ordered queue, and pause its
 * partition, while their handlers succeed, fail and time out.
 */
@Timeout(120)
class InterventionsConcurrencyTests {

	private static final int RECORDS = 3_000;

	private static final Destination LETTERS = new Destination(Destination.Kind.DEAD_LETTER, "orders-dlq");

	private final Map<String, Delivery> running = new ConcurrentHashMap<>();

	private final Map<String, Long> last = new ConcurrentHashMap<>();

	private final AtomicReference<@Nullable String> fault = new AtomicReference<>();

	private final ScheduledExecutorService timer = Executors.newScheduledThreadPool(1);

	@AfterEach
	void endTimer() {
		this.timer.shutdownNow();
	}

	@ParameterizedTest
	@MethodSource("io.queuestarter.testkit.Threads#kinds")
	void everyRecordEndsInTheOrderOfItsKey(ThreadFactory threads) {
		SplittableRandom random = Seeds.random("InterventionsConcurrencyTests");
		ExecutorService pool = Executors.newCachedThreadPool(threads);
		Settler[] settler = new Settler[1];
		Dispatcher<Delivery> dispatcher = new Dispatcher<>(4, 0, pool,
				(delivery, slot) -> run(settler[0], delivery, slot), () -> {
				}, DeliveryOrder.of(Ordering.KEY), null, null);
		settler[0] = new Settler("orders",
				new FailureRule(3, Duration.ofHours(1), new ExceptionTypes(List.of(), List.of()), Holding.OFF),
				new Backoff(Duration.ofMillis(1), 1, Duration.ofMillis(1), 1, () -> 1),
				new Routes(new SideTopics(null, (topic) -> true), "{topic}-dlq"),
				(delivery, failure, destination) -> write(delivery), dispatcher,
				new ConcurrencyLimit(dispatcher, false, 0),
				new ParkedRecords(this.timer, dispatcher,
						new LaneLimits(dispatcher, Trust.circuits(), TimeSource.SYSTEM), TimeSource.SYSTEM),
				new StuckHandlers(dispatcher, Duration.ofDays(1), 1, TimeSource.SYSTEM),
				new Outcomes(List.of(), new RecordJournal()), TimeSource.SYSTEM,
				(error) -> this.fault.set("fatal: " + error));
		PartitionRange range = Records.range(dispatcher);
		List<Delivery> deliveries = IntStream.range(0, RECORDS)
			.mapToObj((offset) -> range.admit(
					new ConsumerRecord<>("orders", 0, offset, new byte[] { (byte) random.nextInt(20) }, new byte[0]),
					RecordContext.DEFAULT, 0))
			.toList();
		this.timer.scheduleWithFixedDelay(settler[0]::runPeriodicChecks, 1, 1, TimeUnit.MILLISECONDS);
		range.queues().own().get(0).submit(deliveries);

		RecordInterventions interventions = settler[0].interventions();
		long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
		while (range.outstanding() > 0 && this.fault.get() == null && System.nanoTime() < end) {
			int ended = RECORDS - range.outstanding();
			Delivery delivery = deliveries.get(Math.min(RECORDS - 1, ended + random.nextInt(100)));
			switch (random.nextInt(5)) {
				case 0 -> interventions.skip(delivery, "test");
				case 1 -> interventions.deadLetter(delivery, LETTERS, "test");
				case 2 -> range.queues().pause(random.nextBoolean());
				default -> interventions.retry(delivery, "test");
			}
		}

		assertThat(this.fault).hasNullValue();
		assertThat(deliveries).extracting(Delivery::state).containsOnly(DeliveryState.SETTLED, DeliveryState.COPIED);
		assertThat(range.ledger().advance()).isEqualTo(RECORDS);
		range.queues().pause(false);
		QueueApp.eventually().until(() -> dispatcher.inFlight() == 0 && dispatcher.waiting() == 0);
		assertThat(dispatcher.waitingForKey()).isZero();
		pool.shutdown();
	}

	/** Some writes fail at first, and the record is held. */
	private void write(Delivery delivery) {
		this.timer.schedule(() -> {
			if (ThreadLocalRandom.current().nextBoolean()) {
				delivery.settle(DeliveryState.COPYING);
			}
			else if (delivery.move(DeliveryState.COPYING, DeliveryState.COPY_FAILED)) {
				this.timer.schedule(() -> delivery.settle(DeliveryState.COPY_FAILED), 1, TimeUnit.MILLISECONDS);
			}
		}, 100, TimeUnit.MICROSECONDS);
	}

	private boolean run(Settler settler, Delivery delivery, int slot) {
		Attempt attempt = delivery.start(settler, slot, TimeSource.SYSTEM, Duration.ofMillis(20), Trust.circuit());
		if (attempt == null) {
			return true;
		}
		attempt.enter();
		String key = String.valueOf(attempt.record().key()[0]);
		Delivery other = this.running.put(key, delivery);
		Long before = this.last.put(key, delivery.offset());
		if ((other != null && other != delivery) || (before != null && before > delivery.offset())) {
			this.fault.compareAndSet(null, delivery + " started beside or after " + other + ", " + before);
		}
		int outcome = ThreadLocalRandom.current().nextInt(10);
		if (outcome == 0) {
			settler.failed(attempt, new IllegalStateException("down"));
		}
		else if (outcome > 1) {
			settler.handled(attempt);
		}
		this.running.remove(key, delivery);
		attempt.leave();
		return attempt.hold().claimSlotIfEnded();
	}

}
