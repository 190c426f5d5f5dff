package io.queuestarter.internal.engine.settle;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;

import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import io.queuestarter.QueueBatchException;
import io.queuestarter.QueueRejectException;
import io.queuestarter.internal.base.clock.Backoff;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.dispatch.Batching;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.limit.ConcurrencyLimit;
import io.queuestarter.internal.engine.failure.ExceptionTypes;
import io.queuestarter.internal.engine.failure.FailureRule;
import io.queuestarter.internal.engine.failure.Holding;
import io.queuestarter.internal.engine.handler.AttemptOpener;
import io.queuestarter.internal.engine.handler.BatchHandlerRunner;
import io.queuestarter.internal.engine.handler.BatchOrder;
import io.queuestarter.internal.engine.handler.decode.PartDecoder;
import io.queuestarter.internal.engine.handler.decode.RecordDecoder;
import io.queuestarter.internal.engine.journal.RecordJournal;
import io.queuestarter.internal.engine.limit.LaneLimits;
import io.queuestarter.internal.engine.waiting.ParkedRecords;
import io.queuestarter.internal.engine.waiting.Routes;
import io.queuestarter.internal.engine.waiting.SideTopics;
import io.queuestarter.test.ManualClock;
import io.queuestarter.test.ManualTimer;
import io.queuestarter.testkit.Environments;
import io.queuestarter.testkit.Records;
import io.queuestarter.testkit.Trust;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What is left of a batch when the engine itself fails.
 */
class BatchOutOfOrderTests {

	private final ManualClock clock = new ManualClock();

	private final ManualTimer timer = new ManualTimer(this.clock);

	/** Set before any record comes. */
	private @Nullable BatchHandlerRunner runner;

	private final Dispatcher<Delivery> dispatcher = new Dispatcher<>(2, 0, this::work, (task, slot) -> true, () -> {
	}, null, new Batching<>(2, 0, (batch) -> Objects.requireNonNull(this.runner).run(batch), Integer.MAX_VALUE), null);

	private final PartitionRange range = Records.range(this.dispatcher);

	private void work(Runnable worker) {
		try {
			worker.run();
		}
		catch (OutOfMemoryError ex) {
			// As a thread ends by it.
		}
	}

	/** Memory ends while the answer for the first record is carried out. */
	@Test
	void recordsOfABatchCanBeLetGoAfterItsAnswerCouldNotBeCarriedOut() {
		StuckHandlers stuckHandlers = new StuckHandlers(this.dispatcher, Duration.ofSeconds(5), 1, this.clock);
		Settler settler = new Settler("orders",
				new FailureRule(3, Duration.ofHours(1), new ExceptionTypes(List.of(), List.of()), Holding.OFF),
				new Backoff(Duration.ofMillis(100), 2, Duration.ofSeconds(1), 1, () -> 1),
				new Routes(new SideTopics(null, (topic) -> true), "{topic}-dlq"), (delivery, failure, destination) -> {
					throw new OutOfMemoryError("test");
				}, this.dispatcher, new ConcurrencyLimit(this.dispatcher, false, 0),
				new ParkedRecords(this.timer, this.dispatcher,
						new LaneLimits(this.dispatcher, Trust.circuits(), this.clock), this.clock),
				stuckHandlers, new Outcomes(List.of(), new RecordJournal()), this.clock,
				(error) -> this.dispatcher.stop());
		Duration timeout = Duration.ofSeconds(30);
		this.runner = new BatchHandlerRunner(
				new RecordDecoder(PartDecoder.single("key", new ByteArrayDeserializer()),
						PartDecoder.single("value", new ByteArrayDeserializer()), false, true),
				(records, acknowledgment, consumer) -> {
					throw new QueueBatchException(Map.of(0, new QueueRejectException("bad")));
				}, new MockConsumer<>("earliest"),
				new AttemptOpener(settler, this.clock, () -> timeout, timeout, Trust.startCondition(), (first) -> {
				}), Environments.PLAIN, new BatchOrder(null));
		Delivery first = this.range.admit(Records.record(Records.partition(0), 0, 10), RecordContext.DEFAULT, 0);
		Delivery second = this.range.admit(Records.record(Records.partition(0), 1, 10), RecordContext.DEFAULT, 0);
		this.range.queues().own().get(0).submit(List.of(first, second));
		assertThat(first.state()).isEqualTo(DeliveryState.RELEASED);
		assertThat(this.dispatcher.inFlight()).isZero();

		// The container stops, and the consumer thread gives the partition up.
		second.release();

		assertThat(this.dispatcher.inFlight()).isZero();
	}

}
