package io.queuestarter.internal.engine.delivery;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import io.queuestarter.Ordering;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.headers.HeaderHistory;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.ByteBudget;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.test.ManualClock;
import io.queuestarter.testkit.NoAnswers;
import io.queuestarter.testkit.Records;
import io.queuestarter.testkit.Trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

class DeliveryTests {

	private static final Duration TIMEOUT = Duration.ofNanos(1_000);

	private final ManualClock clock = new ManualClock();

	private final NoAnswers answers = new NoAnswers();

	private final AtomicInteger toldOfRoom = new AtomicInteger();

	private final AtomicInteger toldOfHead = new AtomicInteger();

	private final ByteBudget common = new ByteBudget(100, this.toldOfRoom::incrementAndGet);

	private final PartitionRange range = Records
		.range(new Dispatcher<>(1, 0, Runnable::run, (task, slot) -> true, () -> {
		}), 0, OffsetRanges.EMPTY, this.common, this.toldOfHead::incrementAndGet);

	@Test
	void admittedRecordIsQueuedAndHoldsItsBytes() {
		Delivery delivery = admit(0);

		assertThat(delivery.state()).isEqualTo(DeliveryState.QUEUED);
		assertThat(delivery.record()).isNotNull();
		assertThat(delivery.attempt()).isNull();
		assertThat(delivery.polled().size()).isEqualTo(10);
		assertThat(delivery).hasToString("orders-0@0");
		assertThat(this.range.outstanding()).isOne();
		assertThat(this.range.memory().bytes().held()).isEqualTo(10);
		assertThat(this.common.held()).isEqualTo(10);
	}

	@Test
	void attemptsAreNumberedFromOne() {
		Delivery delivery = admit(0);

		assertThat(start(delivery).attempt()).isOne();
		Objects.requireNonNull(delivery.attempt()).claim();
		delivery.move(DeliveryState.DECIDING, DeliveryState.WAITING);
		delivery.move(DeliveryState.WAITING, DeliveryState.QUEUED);

		assertThat(start(delivery).attempt()).isEqualTo(2);
	}

	@Test
	void recordIsBegunFromItsFirstAttemptOn() {
		Delivery delivery = admit(0);
		assertThat(delivery.isBegun()).isFalse();

		start(delivery);
		assertThat(delivery.isBegun()).isTrue();
		Objects.requireNonNull(delivery.attempt()).claim();
		delivery.move(DeliveryState.DECIDING, DeliveryState.WAITING);
		delivery.move(DeliveryState.WAITING, DeliveryState.QUEUED);
		assertThat(delivery.isBegun()).isTrue();
		delivery.release();
		assertThat(delivery.isBegun()).isTrue();
	}

	@Test
	void recordLetGoBeforeItsFirstAttemptWasNeverBegun() {
		Delivery delivery = admit(0);

		delivery.release();

		assertThat(delivery.isBegun()).isFalse();
	}

	@Test
	void endOfWhatWasBegunLiesBehindTheHighestRecordBegunOrSettled() {
		admit(0);
		Delivery second = admit(1);
		Delivery third = admit(5);
		admit(6);
		assertThat(this.range.progress().above().startedEnd()).isZero();

		start(second);
		assertThat(this.range.progress().above().startedEnd()).isEqualTo(2);
		start(third);
		assertThat(this.range.progress().above().startedEnd()).isEqualTo(6);
		Records.settle(third);
		assertThat(this.range.progress().above().startedEnd()).isEqualTo(6);
	}

	@Test
	void settledDeliveryLetsGoOfItsRecordAndGivesBackItsBytes() {
		Delivery delivery = admit(0);
		start(delivery);

		assertThat(Records.settle(delivery)).isTrue();

		assertThat(delivery.state()).isEqualTo(DeliveryState.SETTLED);
		assertThat(delivery.isEnded()).isTrue();
		assertThat(delivery.record()).isNull();
		assertThat(delivery.attempt()).isNull();
		assertThat(this.range.outstanding()).isZero();
		assertThat(this.range.memory().bytes().held()).isZero();
		assertThat(this.common.held()).isZero();
		assertThat(this.range.ledger().advance()).isOne();
	}

	@Test
	void deliveryIsSettledOnce() {
		Delivery delivery = admit(0);
		start(delivery);
		Records.settle(delivery);

		assertThat(Records.settle(delivery)).isFalse();
		assertThat(delivery.release()).isFalse();

		assertThat(this.common.held()).isZero();
		assertThat(this.range.outstanding()).isZero();
	}

	@ParameterizedTest
	@EnumSource(names = { "QUEUED", "WAITING", "COPY_FAILED" })
	void idleDeliveryIsLetGoUnsettled(DeliveryState state) {
		Delivery delivery = admit(0);
		bring(delivery, state);

		assertThat(delivery.releaseIfIdle()).isTrue();

		assertLetGo(delivery);
		assertThat(this.answers.received()).isEmpty();
	}

	@ParameterizedTest
	@EnumSource(names = { "IN_FLIGHT", "COPYING" })
	void busyDeliveryIsLetGoOnlyByForce(DeliveryState state) {
		Delivery delivery = admit(0);
		Attempt attempt = Objects.requireNonNull(bring(delivery, state));
		assertThat(delivery.releaseIfIdle()).isFalse();
		assertThat(delivery.state()).isEqualTo(state);

		assertThat(delivery.release()).isTrue();

		assertLetGo(delivery);
		assertThat(attempt.isCancelled()).isEqualTo(state == DeliveryState.IN_FLIGHT);
		assertThat(this.answers.received().contains("abandoned")).isEqualTo(state == DeliveryState.IN_FLIGHT);
	}

	@Test
	void deliveryLetGoIsNotStarted() {
		Delivery delivery = admit(0);
		delivery.release();

		assertThat(delivery.start(this.answers, 0, this.clock, TIMEOUT, Trust.circuit())).isNull();
		assertThat(delivery.attempt()).isNull();
	}

	@Test
	void deliveryLetGoIsNeverSettled() {
		Delivery delivery = admit(0);
		start(delivery);
		delivery.release();

		assertThat(Records.settle(delivery)).isFalse();
		assertThat(delivery.move(DeliveryState.DECIDING, DeliveryState.WAITING)).isFalse();

		assertThat(this.range.ledger().advance()).isZero();
		assertThat(this.common.held()).isZero();
	}

	@Test
	void settlingOfTheHeadIsToldWhileItMakesRoom() {
		Delivery nobodyWaits = admit(0);
		start(nobodyWaits);
		Records.settle(nobodyWaits);
		this.range.ledger().advance();
		assertThat(this.toldOfHead).hasValue(0);

		List<Delivery> deliveries = new ArrayList<>();
		for (int offset = 1; offset <= 20; offset++) {
			deliveries.add(admit(offset));
		}
		assertThat(this.range.memory().isOverBytes()).isTrue();
		start(deliveries.get(0));
		start(deliveries.get(1));
		Records.settle(deliveries.get(1));
		assertThat(this.toldOfHead).hasValue(0);
		Records.settle(deliveries.get(0));

		assertThat(this.toldOfHead).hasValue(1);
	}

	@Test
	void roomIsToldOnceTheBytesHeldAreBelowTheLimit() {
		List<Delivery> deliveries = new ArrayList<>();
		for (int offset = 0; offset < 10; offset++) {
			deliveries.add(admit(offset));
		}
		assertThat(this.range.memory().isOverBytes()).isTrue();
		assertThat(this.common.isSpent()).isTrue();

		deliveries.subList(0, 4).forEach(Delivery::release);
		assertThat(this.toldOfRoom).hasValue(1);
		assertThat(this.range.memory().isOverBytes()).isFalse();
		deliveries.forEach(Delivery::release);

		assertThat(this.toldOfRoom).hasValue(1);
		assertThat(this.common.isSpent()).isFalse();
	}

	@Test
	void keyValueAndHeadersCountAndSoDoesTheMemoryOfEachHeader() {
		var record = Records.record(Records.partition(0), 0, 10);
		record.headers().add("trace", new byte[7]).add("empty", null);

		assertThat(this.range.admit(record, RecordContext.DEFAULT, 0).polled().size())
			.isEqualTo(10 + 120 + 5 + 7 + 120 + 5);
	}

	@Test
	void lastErrorTellsClassAndPlaceAndNoMessage() {
		Delivery delivery = admit(0);
		assertThat(delivery.failures().lastError()).isNull();

		delivery.failedAttempts().add(new IllegalStateException("text that may hold a payload"), 0, 0);

		assertThat(delivery.failures().lastError()).startsWith("java.lang.IllegalStateException at ")
			.doesNotContain("payload");
	}

	/*
	 * Copies of dead letters, or what another queue of the same kind wrote, come with
	 * headers like ours.
	 */
	@Test
	void recordOfASourceIsAtItsBeginningWhateverItsHeadersSay() {
		Delivery delivery = this.range.admit(withCounts(), RecordContext.DEFAULT, 0);

		assertThat(delivery.polled().history()).isEqualTo(new HeaderHistory(0, 0));
		assertThat(start(delivery).attempt()).isOne();
	}

	@Test
	void recordOfAnOwnTopicGoesOnWithItsCounts() {
		PartitionRange own = new PartitionRange(Records.partition(0), TopicRole.side("orders"), Progress.UNKNOWN, 10,
				new AckedSetCodec(), this.range.queues(), this.common, this.common, () -> {
				});

		Delivery delivery = own.admit(withCounts(), RecordContext.DEFAULT, 0);

		assertThat(delivery.polled().history()).isEqualTo(new HeaderHistory(7, 0));
		assertThat(start(delivery).attempt()).isEqualTo(8);
	}

	private static ConsumerRecord<byte[], byte[]> withCounts() {
		ConsumerRecord<byte[], byte[]> record = Records.record(Records.partition(0), 0, 10);
		record.headers().add(HeaderHistory.ATTEMPTS, new byte[] { '7' });
		return record;
	}

	@Test
	@Timeout(60)
	void exactlyOneOfAnswerAndLossTakesEffect() throws Exception {
		int rounds = 20_000;
		AtomicInteger settled = new AtomicInteger();
		int letGo = 0;
		CyclicBarrier barrier = new CyclicBarrier(2);
		Delivery[] deliveries = new Delivery[rounds];
		PartitionRange own = Records.range(new Dispatcher<>(1, 0, Runnable::run, (task, slot) -> true, () -> {
		}));
		Thread worker = new Thread(() -> {
			for (int round = 0; round < rounds; round++) {
				await(barrier);
				Attempt attempt = deliveries[round].start(this.answers, 0, this.clock, TIMEOUT, Trust.circuit());
				if (attempt != null && Records.settle(deliveries[round])) {
					settled.incrementAndGet();
				}
				await(barrier);
			}
		});
		worker.start();

		for (int round = 0; round < rounds; round++) {
			deliveries[round] = own.admit(Records.record(Records.partition(0), round, 10), RecordContext.DEFAULT, 0);
			await(barrier);
			deliveries[round].release();
			await(barrier);
			if (deliveries[round].state() == DeliveryState.RELEASED) {
				letGo++;
				// Nothing else would let the window move on.
				own.ledger().settle(round);
			}
			assertThat(deliveries[round].attempt()).isNull();
			own.ledger().advance();
		}
		worker.join(10_000);

		assertThat(settled.get() + letGo).isEqualTo(rounds);
		assertThat(own.outstanding()).isZero();
		assertThat(own.memory().bytes().held()).isZero();
	}

	/*
	 * Another thread claims the answer, then the handler returns and its slot is freed,
	 * then the other thread settles the record.
	 */
	@Test
	void recordAnsweredWhileItsHandlerReturnsStartsTheNextOfItsPartition() {
		List<Delivery> begun = new ArrayList<>();
		Dispatcher<Delivery> dispatcher = new Dispatcher<>(2, 0, Runnable::run, (delivery, slot) -> {
			begun.add(delivery);
			Attempt attempt = start(delivery);
			attempt.enter();
			attempt.expectAsyncResult();
			attempt.claim();
			attempt.leave();
			return attempt.hold().claimSlotIfEnded();
		}, () -> {
		}, DeliveryOrder.of(Ordering.PARTITION), null, null);
		PartitionRange own = Records.range(dispatcher);
		List<Delivery> deliveries = IntStream.range(0, 3)
			.mapToObj((offset) -> own.admit(Records.record(Records.partition(0), offset, 10), RecordContext.DEFAULT, 0))
			.toList();
		own.queues().own().get(0).submit(deliveries);
		assertThat(begun).containsExactly(deliveries.get(0));

		deliveries.get(0).settle(DeliveryState.DECIDING);
		assertThat(begun).containsExactly(deliveries.get(0), deliveries.get(1));

		deliveries.get(1).release();
		assertThat(begun).containsExactlyElementsOf(deliveries);
	}

	private static void await(CyclicBarrier barrier) {
		try {
			barrier.await();
		}
		catch (Exception ex) {
			throw new IllegalStateException(ex);
		}
	}

	private void assertLetGo(Delivery delivery) {
		assertThat(delivery.state()).isEqualTo(DeliveryState.RELEASED);
		assertThat(delivery.isEnded()).isTrue();
		assertThat(delivery.releaseIfIdle()).isTrue();
		assertThat(delivery.record()).isNull();
		assertThat(delivery.attempt()).isNull();
		assertThat(this.range.outstanding()).isZero();
		assertThat(this.range.memory().bytes().held()).isZero();
		assertThat(this.common.held()).isZero();
		assertThat(this.range.ledger().advance()).isZero();
		assertThat(this.range.ledger().settled()).isZero();
	}

	@Test
	void transitionOutsideOfTheTableFailsAnyTest() {
		Delivery delivery = admit(0);

		assertThatExceptionOfType(AssertionError.class)
			.isThrownBy(() -> delivery.move(DeliveryState.QUEUED, DeliveryState.COPIED))
			.withMessage("QUEUED must not change to " + DeliveryState.COPIED);
		assertThat(delivery.state()).isEqualTo(DeliveryState.QUEUED);
	}

	@Test
	void tableLetsNoEndedRecordReturnAndEveryOtherBeReleased() {
		assertThat(DeliveryState.values()).filteredOn((state) -> !state.successors().contains(DeliveryState.RELEASED))
			.containsExactly(DeliveryState.SETTLED, DeliveryState.COPIED, DeliveryState.RELEASED)
			.allMatch((state) -> state.successors().isEmpty());
		assertThat(DeliveryState.values()).filteredOn((state) -> state.successors().contains(DeliveryState.COPIED))
			.containsExactly(DeliveryState.COPYING, DeliveryState.COPY_FAILED)
			.noneMatch((state) -> state.successors().contains(DeliveryState.SETTLED));
	}

	@Test
	void statesAreReportedWithTheirReleasedNames() {
		assertThat(DeliveryState.values()).extracting(DeliveryState::reportedName)
			.containsExactly("QUEUED", "IN_FLIGHT", "DECIDED", "BACKOFF", "DEAD_LETTERING", "DEAD_LETTER_HELD",
					"SETTLED", "REDIRECTED", "LET_GO");
	}

	private @Nullable Attempt bring(Delivery delivery, DeliveryState state) {
		if (state == DeliveryState.QUEUED) {
			return null;
		}
		Attempt attempt = start(delivery);
		if (state != DeliveryState.IN_FLIGHT) {
			attempt.claim();
			if (state == DeliveryState.COPY_FAILED) {
				delivery.move(DeliveryState.DECIDING, DeliveryState.COPYING);
			}
			delivery.move(delivery.state(), state);
		}
		return attempt;
	}

	private Delivery admit(long offset) {
		return this.range.admit(Records.record(Records.partition(0), offset, 10), RecordContext.DEFAULT,
				this.clock.nanoTime());
	}

	private Attempt start(Delivery delivery) {
		return Objects.requireNonNull(delivery.start(this.answers, 0, this.clock, TIMEOUT, Trust.circuit()));
	}

}
