package io.queuestarter.actuate;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Deserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An operator's request hangs in a deserializer of the consumer factory, and the handler
 * still gets the next record.
 */
@Tag("broker")
class HangingSearchTests {

	private final String topic = Broker.newTopic("hanging", 1);

	@ParameterizedTest
	@Cases(value = "queuesearch/orders?contains=BAD",
			variants = { "queuesearch/orders?key=KEY", "queuedlq/orders", "merge", "purge" })
	void handlerRunsWhileARequestHangs(String request) throws InterruptedException {
		Hanging deserializer = new Hanging();
		try (QueueApp app = Checkout.exposed(QueueApp.of(Orders.class, SecuredActionsTests.Users.class))
			.secured()
			.with("topic", this.topic)
			.with("kafka-queue.security.write-roles", "OPS")
			.with("kafka-queue.dlq.show-payloads", "always")
			.prepare((context) -> context.registerBean(ConsumerFactory.class,
					() -> new DefaultKafkaConsumerFactory<>(Map.of("bootstrap.servers", Broker.bootstrap()),
							deserializer::newInstance, deserializer::newInstance)))
			.start()) {
			Http ops = Http.actuator(app).as("ops");
			finish("bad");
			assertThat(ops.get("queuedlq/orders?key=KEY").at("/records/0/decoded/payload")).isEqualTo("BAD");
			deserializer.hangs.release();

			CompletableFuture<?> answer = CompletableFuture.supplyAsync(
					() -> request.contains("/") ? ops.get(request)
							: ops.post("queuedlq/orders", Map.of("action", request, "contains", "BAD")),
					(task) -> new Thread(task).start());
			assertThat(deserializer.entered.await(1, TimeUnit.MINUTES)).isTrue();
			finish("good");

			assertThat(app.bean(Orders.class).handled).containsExactly("GOOD");
			deserializer.release.release();
			assertThat(answer).succeedsWithin(Duration.ofMinutes(1));
		}
		finally {
			deserializer.release.release();
		}
	}

	@Test
	@Variant(of = "handlerRunsWhileARequestHangs")
	void searchSaysThatItHasNoDeserializerIfTheFactoryHasOneInstance() {
		Deserializer<String> only = new Hanging().newInstance();
		try (QueueApp app = Checkout.exposed(QueueApp.of(Orders.class, SecuredActionsTests.Users.class))
			.secured()
			.with("topic", this.topic)
			.with("kafka-queue.dlq.show-payloads", "always")
			.prepare((context) -> context.registerBean(ConsumerFactory.class,
					() -> new DefaultKafkaConsumerFactory<>(Map.of("bootstrap.servers", Broker.bootstrap()), only,
							only)))
			.start()) {
			Http ops = Http.actuator(app).as("ops");
			finish("bad");

			assertThat(ops.get("queuedlq/orders?contains=bad").at("/records/0/payload")).isEqualTo("bad");
			Http.Answer search = ops.get("queuesearch/orders?contains=BAD");
			assertThat(search.at("/complete")).isEqualTo("false");
			assertThat(search.at("/gaps/0")).contains("Give it a Supplier");
		}
	}

	private void finish(String value) {
		AvroShop.finish(new ProducerRecord<>(this.topic, Broker.bytes("key"), Broker.bytes(value)));
	}

	static class Orders {

		final List<String> handled = new CopyOnWriteArrayList<>();

		@QueueListener(id = "orders", topics = "${topic}", groupId = "${topic}")
		void handle(String order) {
			if (order.equals("BAD")) {
				throw new QueueRejectException("Declined");
			}
			this.handled.add(order);
		}

	}

	static class Hanging {

		/** One call hangs for each permit. */
		final Semaphore hangs = new Semaphore(0);

		final CountDownLatch entered = new CountDownLatch(1);

		final Semaphore release = new Semaphore(0);

		Deserializer<String> newInstance() {
			return (topic, data) -> deserialize(data);
		}

		private String deserialize(byte[] data) {
			if (this.hangs.tryAcquire()) {
				this.entered.countDown();
				this.release.acquireUninterruptibly();
			}
			return new String(data, StandardCharsets.UTF_8).toUpperCase(Locale.ROOT);
		}

	}

}
