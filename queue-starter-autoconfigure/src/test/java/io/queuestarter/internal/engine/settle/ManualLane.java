package io.queuestarter.internal.engine.settle;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;

import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.Ordering;
import io.queuestarter.handler.UndecodableRecordException;
import io.queuestarter.internal.base.clock.Backoff;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.admission.FreezeDetector;
import io.queuestarter.internal.engine.admission.StartCheck;
import io.queuestarter.internal.engine.copies.CopyWriter;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.copies.Failure;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptOutcome;
import io.queuestarter.internal.engine.delivery.attempt.AttemptScope;
import io.queuestarter.internal.engine.delivery.attempt.IdentityRule;
import io.queuestarter.internal.engine.delivery.headers.HeaderHistory;
import io.queuestarter.internal.engine.delivery.headers.RetryState;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.ByteBudget;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.PartitionTasks;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.Scoping;
import io.queuestarter.internal.engine.dispatch.limit.ConcurrencyLimit;
import io.queuestarter.internal.engine.failure.ExceptionTypes;
import io.queuestarter.internal.engine.failure.FailureRule;
import io.queuestarter.internal.engine.failure.Holding;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.engine.journal.RecordJournal;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.limit.LaneLimits;
import io.queuestarter.internal.engine.outage.Circuit;
import io.queuestarter.internal.engine.outage.Circuits;
import io.queuestarter.internal.engine.outage.OutageSettings;
import io.queuestarter.internal.engine.waiting.ParkedRecords;
import io.queuestarter.internal.engine.waiting.Routes;
import io.queuestarter.internal.engine.waiting.SideTopics;
import io.queuestarter.test.ManualClock;
import io.queuestarter.test.ManualTimer;
import io.queuestarter.testkit.Records;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A lane on the test's thread, whose attempts stay open until the test ends them. A
 * record gets three attempts, 100 ms and 200 ms apart, each up to 30 s. Headers are pairs
 * of name and value; "key" is also the record's key, "tenant" its tenant, and "provider"
 * its circuit key.
 */
final class ManualLane implements CopyWriter {

	final ManualClock clock = new ManualClock();

	final ManualTimer timer = new ManualTimer(this.clock);

	final List<Copy> copies = new ArrayList<>();

	final Dispatcher<Delivery> dispatcher;

	final StuckHandlers stuckHandlers;

	final Outcomes outcomes;

	final Routes routes;

	final ParkedRecords parkedRecords;

	final Settler settler;

	/** How often a record has got a slot, whether or not it has run. */
	int slotsGiven;

	Consumer<Throwable> onFatalError = (error) -> {
		throw new AssertionError("The queue has stopped", error);
	};

	private final RecordJournal journal = new RecordJournal();

	private final Map<TopicRole, PartitionRange> ranges = new HashMap<>();

	private final Map<Attempt, AttemptOutcome> observed = new HashMap<>();

	private final Set<Option> options;

	private final Circuits circuits;

	private final StartCheck startCheck;

	ManualLane(int slots, Option... options) {
		// At zero, a sum of two times would equal their difference.
		this.clock.advance(Duration.ofDays(1));
		this.options = Set.of(options);
		DeliveryOrder order = DeliveryOrder.of(has(Option.ORDERED) ? Ordering.KEY : Ordering.UNORDERED);
		this.dispatcher = new Dispatcher<>(slots, 0, Runnable::run, this::run, () -> {
		}, order, null, new Scoping<>(Delivery::scope, has(Option.TENANTS), () -> 0));
		this.dispatcher.allowRuns(Delivery::isSettled);
		this.circuits = new Circuits(
				new OutageSettings("orders", "provider", null, !has(Option.NO_PAUSES), true, false, false, true),
				CircuitBreakerRegistry.ofDefaults(), null, this.clock);
		this.parkedRecords = new ParkedRecords(this.timer, this.dispatcher,
				new LaneLimits(this.dispatcher, this.circuits, this.clock), this.clock);
		this.stuckHandlers = new StuckHandlers(this.dispatcher, Duration.ofSeconds(5), 1, this.clock);
		// The detector has its own clock, because it would take each leap for a freeze.
		this.startCheck = new StartCheck(this.dispatcher, this.circuits, this.parkedRecords, this.stuckHandlers, order,
				new FreezeDetector(new ManualClock()), null, null, null);
		SideTopics sideTopics = new SideTopics("{topic}-side", "orders"::equals);
		sideTopics.markExisting("orders", 1);
		this.routes = new Routes(sideTopics, has(Option.NO_DEAD_LETTERS) ? null : "{topic}-dlq");
		this.outcomes = new Outcomes(List.of(), this.journal);
		this.settler = new Settler("orders",
				new FailureRule(3, Duration.ofHours(1), new ExceptionTypes(List.of(), List.of()), Holding.OFF),
				new Backoff(Duration.ofMillis(100), 2, Duration.ofSeconds(1), 1, () -> 1), this.routes, this,
				this.dispatcher, new ConcurrencyLimit(this.dispatcher, false, this.clock.nanoTime()),
				this.parkedRecords, this.stuckHandlers, this.outcomes, this.clock,
				(error) -> this.onFatalError.accept(error));
	}

	static Exception unreadable() {
		return new UndecodableRecordException("value", "JsonDeserializer", new IllegalArgumentException());
	}

	static Attempt running(Delivery delivery) {
		assertThat(delivery.state()).isEqualTo(DeliveryState.IN_FLIGHT);
		return delivery.attempt();
	}

	Attempt start(String... headers) {
		return running(submit(headers));
	}

	List<Attempt> start(int count, String... headers) {
		return IntStream.range(0, count).mapToObj((index) -> start(headers)).toList();
	}

	Attempt startMerged() {
		return running(submit(TopicRole.merge("orders")));
	}

	Delivery submit(String... headers) {
		return submit(TopicRole.source("orders"), headers);
	}

	/** Submits a record that has failed before it was moved to the side topic. */
	Delivery submitCopy(int faults, int outages, Duration failingFor) {
		RetryState state = new RetryState(faults, outages, 0, this.clock.now().minus(failingFor).toEpochMilli(), 0);
		return submit(TopicRole.side("orders"), HeaderHistory.ATTEMPTS, String.valueOf(faults + outages),
				RetryState.HEADER, state.text());
	}

	private Delivery submit(TopicRole role, String... headers) {
		Map<String, String> values = new HashMap<>();
		for (int i = 0; i < headers.length; i += 2) {
			values.put(headers[i], headers[i + 1]);
		}
		PartitionRange range = this.ranges.computeIfAbsent(role, this::open);
		ConsumerRecord<byte[], byte[]> record = new ConsumerRecord<>("orders", 0, range.ledger().next(),
				bytes(values.get("key")), new byte[1]);
		values.forEach((name, value) -> record.headers().add(name, bytes(value)));
		Delivery delivery = range.admit(record, RecordContext.DEFAULT, this.clock.nanoTime());
		if (values.get("tenant") != null) {
			delivery.polled().tenant(values.get("tenant"), true);
		}
		delivery.polled().circuitKey(this.circuits.of(record).key());
		delivery.queue().submit(delivery);
		return delivery;
	}

	/** Moves the clock, starts the retries that are due, and runs the periodic checks. */
	void pass(Duration time) {
		this.clock.advance(time);
		this.timer.runDue();
		this.settler.runPeriodicChecks();
	}

	/** Lets the running attempts time out. */
	void timeOut() {
		pass(Duration.ofSeconds(30));
	}

	/** Fails an attempt, and returns the next attempt, which starts after its delay. */
	Attempt failAndRetry(Attempt attempt, Throwable error) {
		attempt.failed(error);
		pass(waitOf(attempt.delivery()));
		return running(attempt.delivery());
	}

	Duration waitOf(Delivery delivery) {
		assertThat(delivery.waits().waitsUntil()).isNotEqualTo(Delivery.NOT_KNOWN);
		return Duration.ofNanos(delivery.waits().waitsUntil() - this.clock.nanoTime());
	}

	/** The circuit of the records without a provider. */
	Circuit circuit() {
		return this.circuits.of(null);
	}

	/** The outcome that the observation of an attempt has got. */
	@Nullable AttemptOutcome observed(Attempt attempt) {
		return this.observed.get(attempt);
	}

	/** The kinds of event that the journal has got since the last call. */
	List<RecordEvent.Kind> takeJournal() {
		return this.journal.take().stream().map((block) -> block.key().kind()).toList();
	}

	Copy onlyCopy() {
		assertThat(this.copies).hasSize(1);
		return this.copies.get(0);
	}

	@Override
	public void publish(Delivery delivery, Failure failure, Destination destination) {
		offer(delivery, failure, destination, null);
	}

	@Override
	public void offer(Delivery delivery, Failure failure, Destination destination, Runnable onNotWritten) {
		assertThat(delivery.state()).isEqualTo(DeliveryState.COPYING);
		assertThat(delivery.record()).as("content to copy").isNotNull();
		this.copies.add(new Copy(delivery, failure, destination.topic(), onNotWritten));
	}

	private boolean has(Option option) {
		return this.options.contains(option);
	}

	private PartitionRange open(TopicRole role) {
		Runnable nothing = () -> {
		};
		return new PartitionRange(Records.partition(0), role, new Progress(0, new AckedSet(OffsetRanges.EMPTY, 0), -1),
				10_000, new AckedSetCodec(), PartitionTasks.of(this.dispatcher.open(0)),
				new ByteBudget(1 << 24, nothing), new ByteBudget(1 << 24, nothing), nothing);
	}

	private boolean run(Delivery delivery, int slot) {
		this.slotsGiven++;
		Circuit circuit = this.startCheck.admit(delivery);
		if (circuit == null) {
			return true;
		}
		Attempt attempt = delivery.start(this.settler, slot, this.clock, Duration.ofSeconds(30), circuit);
		attempt.trace().attachScope(new ObservingScope((outcome) -> this.observed.put(attempt, outcome)));
		// Entered as a batch, so that a cancellation does not interrupt the test.
		attempt.enterBatch(() -> {
		}, null);
		if (!has(Option.STUCK_HANDLERS)) {
			attempt.leaveBatch();
		}
		return false;
	}

	private static byte[] bytes(@Nullable String text) {
		return (text != null) ? text.getBytes(StandardCharsets.UTF_8) : null;
	}

	enum Option {

		ORDERED, TENANTS, NO_PAUSES, NO_DEAD_LETTERS,

		/** A handler runs until the test calls {@link Attempt#leaveBatch()}. */
		STUCK_HANDLERS

	}

	record Copy(Delivery delivery, Failure failure, String topic, @Nullable Runnable onNotWritten) {

		void written() {
			this.delivery.settle(DeliveryState.COPYING);
		}

		void notWritten() {
			this.delivery.move(DeliveryState.COPYING, DeliveryState.DECIDING);
			this.onNotWritten.run();
		}

	}

	record ObservingScope(Consumer<AttemptOutcome> observer) implements AttemptScope {

		@Override
		public IdentityRule identities() {
			return NONE.identities();
		}

		@Override
		public void run(Runnable task) {
			task.run();
		}

		@Override
		public void concluded(AttemptOutcome outcome, @Nullable Throwable error) {
			this.observer.accept(outcome);
		}

	}

}
