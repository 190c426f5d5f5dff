package io.queuestarter.internal.engine.deadletter;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.KafkaException;
import org.junit.jupiter.api.Test;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.setting.TooLarge;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/**
 * A producer that throws although it has taken the record, and calls back as well, as
 * Kafka's does when it is refused its id between the two. The letter must neither be
 * written twice because it failed twice, nor be counted twice.
 */
class KafkaCopyWriterTests {

	private final List<Callback> callbacks = new CopyOnWriteArrayList<>();

	private final Delivery delivery = Records.range(new Dispatcher<>(1, 0, Runnable::run, (task, slot) -> true, () -> {
	})).admit(Records.record(Records.partition(0), 0, 10), RecordContext.DEFAULT, 0);

	@Test
	void letterThatFailsTwiceIsSentOnceMore() {
		try (KafkaCopyWriter copyWriter = copyWriter()) {
			publish(copyWriter);
			this.callbacks.get(0).onCompletion(null, new KafkaException("aborted"));
			QueueApp.eventually().until(() -> this.callbacks.size() >= 2);
			this.callbacks.get(1).onCompletion(null, null);

			assertSettledOnce(copyWriter);
			assertThat(this.callbacks).hasSize(2);
			assertThat(copyWriter.counts().failures()).isOne();
		}
	}

	@Test
	void letterThatIsWrittenAfterAllIsCountedOnce() {
		try (KafkaCopyWriter copyWriter = copyWriter()) {
			publish(copyWriter);
			QueueApp.eventually().until(() -> this.callbacks.size() >= 2);
			this.callbacks.get(0).onCompletion(null, null);
			this.callbacks.get(1).onCompletion(null, null);

			assertSettledOnce(copyWriter);
		}
	}

	private void publish(KafkaCopyWriter copyWriter) {
		this.delivery.move(DeliveryState.QUEUED, DeliveryState.COPYING);
		copyWriter.publish(this.delivery,
				new Failure(DeadLetterReason.NACK, 1, new IllegalStateException("of the handler")),
				new Destination(Destination.Kind.DEAD_LETTER, "orders-dlq"));
		QueueApp.eventually().until(() -> copyWriter.counts().failures() > 0);
	}

	private void assertSettledOnce(KafkaCopyWriter copyWriter) {
		assertThat(this.delivery.state()).isEqualTo(DeliveryState.COPIED);
		assertThat(copyWriter.counts().waiting()).isZero();
		assertThat(copyWriter.counts().published(DeadLetterReason.NACK)).isOne();
	}

	private KafkaCopyWriter copyWriter() {
		Producer<byte[], byte[]> producer = mock();
		given(producer.send(any(), any())).willAnswer((call) -> {
			this.callbacks.add(call.getArgument(1));
			if (this.callbacks.size() == 1) {
				throw new KafkaException("refused");
			}
			return null;
		});
		CopySettings settings = new CopySettings("orders", "group", (delivery) -> null, (topic) -> {
		}, TooLarge.HOLD, true, Duration.ofMillis(10), Duration.ofMillis(20));
		return new KafkaCopyWriter(settings, (name, compression) -> producer, (source, topic, kind) -> {
		}, TimeSource.SYSTEM);
	}

}
