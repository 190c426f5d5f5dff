package io.queuestarter.internal.spring.registry;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.kafka.support.KafkaUtils;
import org.springframework.scheduling.annotation.Async;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueRegistry;
import io.queuestarter.test.QueueSimulator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Queues from code in the test kit, and what the registry refuses. */
class SimulatedRegistryTests {

	private static final QueueSimulator SIMULATOR = QueueSimulator.of(new Billing());

	private static final Consumer<QueueRegistry.Options> ACME = (queue) -> queue.topics("trips-acme").groupId("acme");

	private final QueueRegistry queues = SIMULATOR.registry();

	private final List<Object> handled = new ArrayList<>();

	@AfterEach
	void removeQueues() {
		this.queues.ids().forEach(this.queues::remove);
	}

	@AfterAll
	static void close() {
		SIMULATOR.close();
	}

	@Test
	void replacementGetsItsOwnTypeAndSettings() {
		this.queues.put("acme", Trip.class, this.handled::add, ACME);
		SIMULATOR.send("acme", new Trip("visa")).awaitProcessed();
		this.queues.put("acme", byte[].class, (bytes) -> {
			this.handled.add(bytes.length);
			throw new Exception("Checked");
		}, ACME.andThen((queue) -> queue.set("retry.max-attempts", 2)
			.set("timeout", Duration.ofSeconds(5))
			.set("retry.outage-for", List.of(InterruptedException.class))));

		assertThat(SIMULATOR.send("acme", new byte[3]).awaitDeadLettered().exception())
			.isEqualTo("java.lang.Exception");
		assertThat(this.handled).containsExactly(new Trip("visa"), 3, 3);
		assertThat(this.queues.ids()).containsExactly("acme");
	}

	@Test
	void testKitShowsThatARecordIsTooOld() {
		this.queues.put("acme", String.class, this.handled::add, ACME.andThen((queue) -> queue.set("max-age", "1m")));
		long yesterday = SIMULATOR.now().minus(Duration.ofDays(1)).toEpochMilli();

		assertThat(SIMULATOR.send(new ProducerRecord<>("trips-acme", null, yesterday, null, new byte[1]))
			.awaitDeadLettered()
			.reason()).isEqualTo("too_old");
		assertThat(this.handled).isEmpty();
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			timout                 | 5s   | Did you mean 'timeout'
			timeout                | soon | Queue 'acme': timeout is 'soon'
			dispatch.max-in-flight | 0    | set by QueueRegistry.put
			batch.size             | 5    | takes single records
			dlq.topic              | trips-acme | consumes 'trips-acme', but also writes
			""")
	void badSettingIsNamed(String key, String value, String message) {
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> this.queues.put("acme", Trip.class, this.handled::add,
					ACME.andThen((queue) -> queue.set(key, value))))
			.withMessageContaining(message)
			.withMessageNotContaining("@QueueListener");
		assertThat(this.queues.ids()).isEmpty();
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			acme | trips-Acme Corp | 'trips-Acme Corp'
			acme | trips,more      | 'trips,more'
			acme | ${user.name}    | '${user.name}'
			a/b  | trips-acme      | 'a/b'
			""")
	void badNameIsRefused(String id, String topic, String message) {
		assertThatExceptionOfType(QueueConfigurationException.class).isThrownBy(
				() -> this.queues.put(id, Trip.class, this.handled::add, ACME.andThen((queue) -> queue.topics(topic))))
			.withMessageContaining(message);
	}

	@Test
	void idAndGroupAreNoExpressions() {
		this.queues.put("#{1+1}", String.class, (text) -> this.handled.add(KafkaUtils.getConsumerGroupId()),
				ACME.andThen((queue) -> queue.groupId("#{2+2}${user.name}")));

		SIMULATOR.send("#{1+1}", "one").awaitProcessed();

		assertThat(this.handled).containsExactly("#{2+2}${user.name}");
	}

	@Test
	void annotatedQueueIsNotTouched() {
		assertThat(this.queues.remove("billing")).isFalse();
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> this.queues.put("billing", Trip.class, this.handled::add, ACME))
			.withMessageContaining("used twice: by Billing.charge");
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> this.queues.put("twin", Trip.class, this.handled::add,
					(queue) -> queue.topics("trips").groupId("billing")))
			.withMessageContaining("both consume");
		SIMULATOR.send("billing", new Trip("visa")).awaitProcessed();
	}

	@Test
	void referenceToAnAsynchronousMethodIsRefused() {
		Billing billing = new Billing();
		for (QueueRegistry.Handler<Trip> handler : List.<QueueRegistry.Handler<Trip>>of(billing::chargeLater,
				billing::chargeElsewhere)) {
			assertThatExceptionOfType(QueueConfigurationException.class)
				.isThrownBy(() -> this.queues.put("acme", Trip.class, handler, ACME))
				.withMessageContaining("is asynchronous");
		}
		this.queues.put("acme", Trip.class, (trip) -> billing.chargeLater(trip).join(), ACME);
		SIMULATOR.send("acme", new Trip("visa")).awaitProcessed();
	}

	record Trip(String card) {
	}

	static class Billing {

		@QueueListener(id = "billing", topics = "trips", groupId = "billing")
		void charge(Trip trip) {
		}

		CompletableFuture<Trip> chargeLater(Trip trip) {
			return CompletableFuture.completedFuture(trip);
		}

		@Async
		void chargeElsewhere(Trip trip) {
		}

	}

}
