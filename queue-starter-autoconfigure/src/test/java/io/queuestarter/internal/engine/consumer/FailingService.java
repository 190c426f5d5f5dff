package io.queuestarter.internal.engine.consumer;

import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.Backoff;
import io.queuestarter.internal.engine.admission.FreezeDetector;
import io.queuestarter.internal.engine.admission.Lane;
import io.queuestarter.internal.engine.admission.StartCheck;
import io.queuestarter.internal.engine.admission.Unblockers;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.IntakeCounts;
import io.queuestarter.internal.engine.consumer.intake.IntakeLimits;
import io.queuestarter.internal.engine.consumer.intake.LaneSorter;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.copies.Failure;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.headers.HeaderHistory;
import io.queuestarter.internal.engine.delivery.range.ByteBudget;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.limit.ConcurrencyLimit;
import io.queuestarter.internal.engine.failure.ExceptionTypes;
import io.queuestarter.internal.engine.failure.FailureRule;
import io.queuestarter.internal.engine.failure.Holding;
import io.queuestarter.internal.engine.handler.AttemptOpener;
import io.queuestarter.internal.engine.handler.HandlerRunner;
import io.queuestarter.internal.engine.handler.decode.PartDecoder;
import io.queuestarter.internal.engine.handler.decode.RecordDecoder;
import io.queuestarter.internal.engine.journal.RecordJournal;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.limit.LaneLimits;
import io.queuestarter.internal.engine.outage.Circuits;
import io.queuestarter.internal.engine.outage.OutageSettings;
import io.queuestarter.internal.engine.room.PartitionUnblocker;
import io.queuestarter.internal.engine.settle.Outcomes;
import io.queuestarter.internal.engine.settle.Settler;
import io.queuestarter.internal.engine.settle.StuckHandlers;
import io.queuestarter.internal.engine.waiting.ParkedRecords;
import io.queuestarter.internal.engine.waiting.Routes;
import io.queuestarter.internal.engine.waiting.SideTopics;
import io.queuestarter.test.ManualClock;
import io.queuestarter.test.ManualTimer;
import io.queuestarter.testkit.Environments;
import io.queuestarter.testkit.Records;

/**
 * Hours in the life of a queue with default settings whose handlers depend on services
 * that fail: intake, dispatch, settlement and side topic are real, time and Kafka are
 * not. Records have numbers; what becomes of each attempt is told by a function.
 */
final class FailingService {

	private static final int PARTITIONS = 4;

	private static final Duration STEP = Duration.ofMillis(20);

	private static final int STEPS_PER_LOOK = 50;

	private static final String TOPIC = "orders";

	/** Without a stack trace, which takes more time than all else. */
	private static final Exception WRONG = new IllegalStateException("wrong") {

		private static final long serialVersionUID = 1L;

		@Override
		public synchronized Throwable fillInStackTrace() {
			return this;
		}

	};

	private static final Exception DOWN = new ConnectException("refused") {

		private static final long serialVersionUID = 1L;

		@Override
		public synchronized Throwable fillInStackTrace() {
			return this;
		}

	};

	private final SplittableRandom random = new SplittableRandom(7);

	private final ManualClock clock = new ManualClock();

	private final ManualTimer timer = new ManualTimer(this.clock);

	private final List<Runnable> workers = new ArrayList<>();

	private final PriorityQueue<Answer> answers = new PriorityQueue<>();

	private final Dispatcher<Delivery> dispatcher = new Dispatcher<>(250, 500, this.workers::add, this::run, () -> {
	});

	private final SideTopics sideTopics = new SideTopics("{topic}-retry", TOPIC::equals);

	private final ConcurrencyLimit concurrencyLimit = new ConcurrencyLimit(this.dispatcher, false,
			this.clock.nanoTime());

	private final Circuits circuits = new Circuits(new OutageSettings(TOPIC, null), CircuitBreakerRegistry.ofDefaults(),
			null, this.clock);

	private final Intake intake;

	private final PartitionUnblocker unblocker;

	private final Settler settler;

	private final HandlerRunner runner;

	/** Records by topic and partition. */
	private final Map<TopicPartition, List<Written>> logs = new LinkedHashMap<>();

	private final Map<TopicPartition, Integer> positions = new HashMap<>();

	private final List<Long> sentNanos = new ArrayList<>();

	private final IntFunction<Outcome> outcomes;

	private final IntPredicate isGood;

	final List<Integer> handled = new ArrayList<>();

	final List<Integer> deadLetters = new ArrayList<>();

	/** Time from the arrival of each good record to its end. */
	private final List<Duration> waits = new ArrayList<>();

	/** Time from the arrival of each dead letter to its end. */
	private final List<Duration> deaths = new ArrayList<>();

	int calls;

	private long steps;

	/**
	 * Creates a queue that has nothing to do.
	 * @param isGood tells records that can be handled
	 * @param outcomes tells what becomes of an attempt that begins now
	 */
	FailingService(IntPredicate isGood, IntFunction<Outcome> outcomes) {
		this.isGood = isGood;
		this.outcomes = outcomes;
		this.sideTopics.markExisting(TOPIC, PARTITIONS);
		this.circuits.onChange(() -> this.concurrencyLimit.beginSlowStart(this.clock.nanoTime()));
		ParkedRecords parkedRecords = new ParkedRecords(this.timer, this.dispatcher,
				new LaneLimits(this.dispatcher, this.circuits, this.clock), this.clock);
		Routes routes = new Routes(this.sideTopics, "{topic}-dlq");
		StuckHandlers stuckHandlers = new StuckHandlers(this.dispatcher, Duration.ofSeconds(5), 62, this.clock);
		this.settler = new Settler(TOPIC,
				new FailureRule(3, Duration.ofHours(1), new ExceptionTypes(List.of(), List.of()), Holding.OFF),
				new Backoff(Duration.ofMillis(100), 2, Duration.ofMinutes(5), 1, this.random::nextDouble), routes,
				this::publish, this.dispatcher, this.concurrencyLimit, parkedRecords, stuckHandlers,
				new Outcomes(List.of(), new RecordJournal()), this.clock, (error) -> {
					throw new IllegalStateException(error);
				});
		this.runner = new HandlerRunner(
				new RecordDecoder(PartDecoder.single("key", new ByteArrayDeserializer()),
						PartDecoder.single("value", new ByteArrayDeserializer()), false, true),
				(record, acknowledgment, consumer) -> call((Attempt) acknowledgment), new MockConsumer<>("earliest"),
				new AttemptOpener(this.settler, this.clock, () -> Duration.ofSeconds(30), Duration.ofSeconds(30),
						new StartCheck(this.dispatcher, this.circuits, parkedRecords, stuckHandlers, null,
								new FreezeDetector(this.clock), null, null, null),
						(first) -> {
						}),
				Environments.PLAIN);
		ByteBudget bytes = new ByteBudget(10 << 20, () -> {
		});
		this.intake = new Intake(new IntakeLimits(Integer.MAX_VALUE, 1_000, 10 << 20, 500, 5 << 20),
				this.sideTopics::role, new LaneSorter(this.dispatcher), bytes, new IntakeCounts("test"), this.clock,
				() -> {
				});
		this.unblocker = Unblockers.unordered(new Lane(this.dispatcher, this.circuits, parkedRecords, routes,
				this.settler, Duration.ofSeconds(30), null, false, null, null, null), this.clock);
		this.intake.setStrategies(this.unblocker.strategies());
		for (String topic : List.of(TOPIC, TOPIC + "-retry")) {
			IntStream.range(0, PARTITIONS)
				.mapToObj((partition) -> new TopicPartition(topic, partition))
				.forEach((key) -> {
					this.logs.put(key, new ArrayList<>());
					this.intake.begin(key, new Progress(0, AckedSet.EMPTY, -1), null, 0);
				});
		}
	}

	/** Sends so many records now. */
	FailingService send(int count) {
		for (int i = 0; i < count; i++) {
			int number = this.sentNanos.size();
			this.sentNanos.add(this.clock.nanoTime());
			log(TOPIC, number % PARTITIONS).add(new Written(number, this.clock.now().toEpochMilli(), 0));
		}
		return this;
	}

	/** Lets time pass while records arrive. */
	FailingService run(Duration duration, double perSecond) {
		double due = 0;
		for (long end = this.clock.nanoTime() + duration.toNanos(); this.clock.nanoTime() < end;) {
			due += perSecond * STEP.toNanos() / 1e9;
			send((int) due);
			due -= (int) due;
			step();
		}
		return this;
	}

	private void step() {
		this.clock.advance(STEP);
		long now = this.clock.nanoTime();
		this.timer.runDue();
		for (Answer next = this.answers.peek(); next != null && next.nanos <= now; next = this.answers.peek()) {
			this.answers.remove().consequence.run();
			work();
		}
		if (this.steps++ % STEPS_PER_LOOK == 0) {
			this.settler.runPeriodicChecks();
			this.concurrencyLimit.update(0, now);
			this.unblocker.unblockIfDue(this.intake.ranges(), now);
			this.dispatcher.catchUp();
		}
		this.logs.forEach(this::poll);
		this.intake.proceed(false, Integer.MIN_VALUE);
		work();
	}

	private void poll(TopicPartition partition, List<Written> log) {
		int from = this.positions.getOrDefault(partition, 0);
		int to = Math.min(log.size(), from + 500);
		if (from < to && !this.intake.flowControl().isPaused(this.intake.requirePartition(partition).reader())) {
			this.positions.put(partition, to);
			this.intake.accept(Records.polled(
					IntStream.range(from, to).mapToObj((offset) -> log.get(offset).read(partition, offset)).toList()));
			this.intake.proceed(false, Integer.MIN_VALUE);
			work();
		}
	}

	private void work() {
		while (!this.workers.isEmpty()) {
			this.workers.remove(this.workers.size() - 1).run();
		}
	}

	private boolean run(Delivery delivery, int slot) {
		return this.runner.run(delivery, slot);
	}

	private void call(@Nullable Attempt attempt) {
		ConsumerRecord<?, ?> record = Objects.requireNonNull(attempt).record();
		int number = numberOf(record.topic(), record.partition(), record.offset());
		this.calls++;
		attempt.called();
		attempt.expectAsyncResult();
		switch (this.outcomes.apply(number)) {
			case SUCCEEDS -> later(10 + this.random.nextInt(20), () -> {
				if (attempt.delivery().state() == DeliveryState.IN_FLIGHT && attempt.delivery().attempt() == attempt) {
					this.handled.add(number);
					this.waits.add(ageOf(number));
				}
				attempt.handled();
			});
			case THROWS -> later(5, () -> attempt.failed(WRONG));
			case LOOKS_DOWN -> later(5, () -> attempt.failed(DOWN));
			case HANGS -> {
			}
		}
	}

	private void later(int millis, Runnable consequence) {
		this.answers.add(new Answer(this.clock.nanoTime() + Duration.ofMillis(millis).toNanos(), consequence));
	}

	private List<Written> log(String topic, int partition) {
		return Objects.requireNonNull(this.logs.get(new TopicPartition(topic, partition)));
	}

	private int numberOf(String topic, int partition, long offset) {
		return log(topic, partition).get((int) offset).number;
	}

	private Duration ageOf(int number) {
		return Duration.ofNanos(this.clock.nanoTime() - this.sentNanos.get(number));
	}

	private void publish(Delivery delivery, Failure failure, Destination destination) {
		TopicPartition from = delivery.range().partition();
		int number = numberOf(from.topic(), from.partition(), delivery.offset());
		Runnable toSide = () -> log(TOPIC + "-retry", from.partition())
			.add(new Written(number, this.clock.now().toEpochMilli(), failure.attempts()));
		if (destination.kind() == Destination.Kind.SIDE) {
			toSide.run();
		}
		else if (destination.kind() == Destination.Kind.SCHEDULED) {
			this.answers.add(new Answer(destination.dueNanos(), toSide));
		}
		else {
			this.deadLetters.add(number);
			this.deaths.add(ageOf(number));
		}
		delivery.settle(DeliveryState.COPYING);
	}

	ManualClock clock() {
		return this.clock;
	}

	/** Time since the queue began. */
	Duration time() {
		return Duration.ofNanos(this.clock.nanoTime());
	}

	boolean isPaused() {
		return this.circuits.isPaused();
	}

	int sent() {
		return this.sentNanos.size();
	}

	/** Records that went through the side topic. */
	int movedAside() {
		return this.logs.entrySet()
			.stream()
			.filter((log) -> !log.getKey().topic().equals(TOPIC))
			.mapToInt((log) -> log.getValue().size())
			.sum();
	}

	/** Good records that were given up. */
	long falseDeadLetters() {
		return this.deadLetters.stream().filter(this.isGood::test).count();
	}

	/** Longest time that a dead letter took. */
	Duration longestDeath() {
		return Collections.max(this.deaths);
	}

	/** Time that all but so many of a hundred good records took at most. */
	Duration wait(int percentile) {
		List<Duration> sorted = this.waits.stream().sorted().toList();
		return sorted.get(sorted.size() * percentile / 100);
	}

	/** What becomes of an attempt. */
	enum Outcome {

		SUCCEEDS, THROWS, LOOKS_DOWN, HANGS

	}

	private record Written(int number, long timestamp, int attempts) {

		ConsumerRecord<byte[], byte[]> read(TopicPartition partition, long offset) {
			Headers headers = new RecordHeaders();
			if (this.attempts > 0) {
				headers.add(HeaderHistory.ATTEMPTS, Integer.toString(this.attempts).getBytes(StandardCharsets.UTF_8));
			}
			return new ConsumerRecord<>(partition.topic(), partition.partition(), offset, this.timestamp,
					TimestampType.CREATE_TIME, -1, 10, null, new byte[10], headers, Optional.empty());
		}

	}

	private record Answer(long nanos, Runnable consequence) implements Comparable<Answer> {

		@Override
		public int compareTo(Answer other) {
			return Long.compare(this.nanos, other.nanos);
		}

	}

}
