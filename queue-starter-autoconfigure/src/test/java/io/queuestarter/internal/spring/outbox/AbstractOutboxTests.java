package io.queuestarter.internal.spring.outbox;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Phaser;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.ProcessTrial;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/** What the outbox promises on each database, with two instances. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class AbstractOutboxTests {

	private static final Duration DAYS = Duration.ofDays(90);

	private final ExecutorService threads = Executors.newCachedThreadPool();

	/** The answer to the record "silent" comes when this completes. */
	private final CompletableFuture<Void> answer = new CompletableFuture<>();

	private OutboxApp one;

	private OutboxApp other;

	private String topic;

	abstract String newDatabase();

	@BeforeAll
	void start() {
		String url = newDatabase();
		this.one = new OutboxApp(OutboxApp.on(url).prepare(this::delayAnswers).start());
		this.other = new OutboxApp(OutboxApp.on(url).prepare(this::delayAnswers).start());
	}

	@BeforeEach
	void createTopic() {
		this.topic = Broker.newTopic("outbox", 1, Map.of("max.message.bytes", "50000"));
	}

	@AfterAll
	void stop() {
		this.threads.shutdownNow();
		this.other.close();
		this.one.close();
	}

	@Test
	void onlyCommittedRecordsAreSentAndAnOpenTransactionHoldsNoOthers() {
		this.one.rollBack((outbox) -> outbox.send(this.topic, "rolled back"));
		this.one.commit((outbox) -> {
			outbox.send(this.topic, "slow");
			inParallel(1, (thread) -> {
				this.other.commit((quick) -> quick.send(this.topic, "quick"));
				assertThat(this.other.sentTo(this.topic)).containsExactly("quick");
			});
		});

		assertThat(this.one.sentTo(this.topic)).containsExactly("quick", "slow");
	}

	@Test
	void keysHeadersAndTombstonesArriveAsTheyWereGiven() {
		String text = "'; DROP TABLE x; -- \u0000 ü€\uD83D\uDE00=%\n";

		this.one.commit((outbox) -> outbox.to(this.topic)
			.key(text)
			.header(text, text)
			.header("empty", "")
			.at(Instant.EPOCH)
			.send(null));

		QueueApp.eventually().until(() -> this.one.rowsOf(this.topic) == 0);
		assertThat(Broker.records(this.topic)).singleElement().satisfies((record) -> {
			assertThat(record.key()).isEqualTo(Broker.bytes(text)).isEqualTo(record.headers().lastHeader(text).value());
			assertThat(record.headers().lastHeader("empty").value()).isEmpty();
			assertThat(record.value()).isNull();
			assertThat(record.timestamp()).isGreaterThan(System.currentTimeMillis() - 600_000);
		});
	}

	@Test
	void recordsOfAKeyKeepTheirOrderOverInstances() {
		inParallel(4, (key) -> IntStream.range(0, 40)
			.forEach((number) -> ((number % 2 != 0) ? this.one : this.other).commit((outbox) -> {
				outbox.send(this.topic, "key" + key, key + ":" + (2 * number));
				outbox.send(this.topic, "key" + key, key + ":" + (2 * number + 1));
			})));

		assertThat(this.one.sentTo(this.topic)
			.stream()
			.collect(Collectors.groupingBy((value) -> value.charAt(0),
					Collectors.mapping((value) -> Integer.valueOf(value.substring(2)), Collectors.toList())))
			.values()).hasSize(4).containsOnly(IntStream.range(0, 80).boxed().toList());
	}

	@Test
	void otherKeysGetPastABusyOne() {
		List<String> busy = IntStream.range(0, 510).mapToObj(Integer::toString).toList();

		this.one.commit((outbox) -> {
			busy.forEach((value) -> outbox.send(this.topic, "busy", value));
			outbox.send(this.topic, "quiet", "quiet");
		});

		ProcessTrial.eventually().until(() -> this.one.rowsOf(this.topic) == 0);
		assertThat(OutboxApp.valuesOf(this.topic)).hasSize(511).startsWith("0", "quiet").containsSubsequence(busy);
	}

	@Test
	void nameReplacesAndCancelsExactlyItsRecord() {
		Stream.of("a", "A", "a ", "ä")
			.forEach((name) -> this.one.commit((outbox) -> outbox.to(this.topic).name(name).after(DAYS).send(name)));
		this.other.commit((outbox) -> outbox.to(this.topic).name("A").after(DAYS.multipliedBy(2)).send("replaced"));
		this.other.rollBack((outbox) -> assertThat(outbox.cancel(this.topic, "ä")).isTrue());

		assertThat(List.of(this.other.cancel(this.topic, "a"), this.other.cancel(this.topic, "a"),
				this.other.cancel("other", "A")))
			.containsExactly(true, false, false);
		this.one.advance(DAYS);
		QueueApp.eventually().until(() -> this.one.rowsOf(this.topic) == 1);
		assertThat(OutboxApp.valuesOf(this.topic)).containsExactlyInAnyOrder("a ", "ä");
		this.one.advance(DAYS);
		assertThat(this.one.sentTo(this.topic)).hasSize(3).endsWith("replaced");
		assertThat(this.one.cancel(this.topic, "A")).isFalse();
	}

	@Test
	void recordIsSentExactlyIfItsCancelCameTooLate() {
		Set<String> tooLate = ConcurrentHashMap.newKeySet();

		inParallel(6, (thread) -> IntStream.range(0, Effort.of(40, 1_000)).forEach((number) -> {
			String name = thread + "-" + number;
			this.one
				.commit((outbox) -> outbox.to(this.topic).name(name).after(Duration.ofMillis(number % 3)).send(name));
			LockSupport.parkNanos(number % 20 * 1_000_000);
			if (!this.other.cancel(this.topic, name)) {
				tooLate.add(name);
			}
		}));

		assertThat(this.one.sentTo(this.topic)).containsExactlyInAnyOrderElementsOf(tooLate);
	}

	/**
	 * A cancel that has waited for the claim of its row locks the gap that the row has
	 * left, if InnoDB purges the row before the cancel continues. Here, a locking read of
	 * the row's former id takes that lock.
	 */
	@Test
	void cancelsThatWaitedForOneClaimDoNotDeadlock() {
		// The broker refuses these records, so their rows stay after the claim.
		this.one.commit((outbox) -> IntStream.range(0, 4)
			.forEach((number) -> outbox.to(this.topic).name("name" + number).after(DAYS).send("x".repeat(60_000))));
		Map<String, String> ids = this.one.jdbc()
			.queryForList("SELECT name, id FROM kafka_queue_outbox WHERE topic = ?", this.topic)
			.stream()
			.collect(Collectors.toMap((row) -> (String) row.get("name"), (row) -> (String) row.get("id")));
		this.one.advance(DAYS);
		Phaser together = new Phaser(4);
		try {
			QueueApp.eventually()
				.until(() -> this.one.jdbc()
					.queryForObject("SELECT COUNT(*) FROM kafka_queue_outbox WHERE topic = ? AND attempts > 0",
							Integer.class, this.topic) == 4);

			inParallel(4, (thread) -> this.one.commit((outbox) -> {
				String name = "name" + thread;
				this.one.jdbc()
					.queryForList("SELECT id FROM kafka_queue_outbox WHERE id = ? FOR UPDATE", ids.get(name));
				together.arriveAndAwaitAdvance();
				assertThat(outbox.cancel(this.topic, name)).isFalse();
			}));
		}
		finally {
			this.one.jdbc()
				.queryForList("SELECT id FROM kafka_queue_outbox WHERE topic = ?", String.class, this.topic)
				.forEach((id) -> this.one.jdbc().update("DELETE FROM kafka_queue_outbox WHERE id = ?", id));
		}
	}

	@Test
	void cancelsOfMissingNamesDoNotDeadlockWithSends() {
		Phaser together = new Phaser(4);

		inParallel(4, (thread) -> this.one.commit((outbox) -> {
			assertThat(outbox.cancel(this.topic, "name" + thread)).isFalse();
			together.arriveAndAwaitAdvance();
			outbox.to(this.topic).name("name" + thread).send("named");
			outbox.send(this.topic, "plain");
		}));

		assertThat(this.one.sentTo(this.topic)).hasSize(8);
	}

	@Test
	void refusedRowHoldsOnlyItsKeyUntilTheBrokerTakesIt() {
		String large = "x".repeat(60_000);
		List<String> later = IntStream.range(0, 520).mapToObj(Integer::toString).toList();
		this.one.commit((outbox) -> {
			outbox.send(this.topic, "held", large);
			later.forEach((value) -> outbox.send(this.topic, "held", value));
			outbox.send(this.topic, "free", "free");
		});

		QueueApp.eventually().until(() -> heldRows() == later.size());
		QueueApp.eventually().untilAsserted(() -> {
			OutboxStatus status = this.other.status();
			assertThat(status.due()).isEqualTo(521);
			assertThat(status.refused()).isEqualTo(1);
			assertThat(status.text()).contains(this.topic, "RecordTooLargeException");
		});
		assertThat(OutboxApp.valuesOf(this.topic)).containsExactly("free");

		Broker.await(Broker.admin()
			.incrementalAlterConfigs(Broker.topicConfig(this.topic, Map.of("max.message.bytes", "100000")))
			.all());
		this.one.advance(Duration.ofMinutes(1));

		ProcessTrial.eventually().until(() -> this.one.rowsOf(this.topic) == 0);
		assertThat(OutboxApp.valuesOf(this.topic))
			.containsExactlyElementsOf(Stream.concat(Stream.of("free", large), later.stream()).toList());
	}

	private int heldRows() {
		return this.one.jdbc()
			.queryForObject("SELECT COUNT(*) FROM kafka_queue_outbox WHERE topic = ? AND send_at < 0", Integer.class,
					this.topic);
	}

	@Test
	void unansweredSendHoldsOnlyItsKeyAndNotTheLease() {
		this.one
			.commit((outbox) -> Stream.of("silent", "held").forEach((value) -> outbox.send(this.topic, "key", value)));
		QueueApp.eventually().until(() -> !OutboxApp.valuesOf(this.topic).isEmpty());
		try {
			this.other.commit((outbox) -> outbox.send(this.topic, "other", "free"));

			QueueApp.eventually().until(() -> this.one.rowsOf(this.topic) == 2);
			QueueApp.eventually().until(() -> leaseEnd() == 0);
		}
		finally {
			this.answer.complete(null);
		}
		assertThat(this.one.sentTo(this.topic)).containsExactly("silent", "free", "held");
	}

	private long leaseEnd() {
		return this.one.jdbc().queryForObject("SELECT due_at FROM kafka_queue_outbox WHERE topic IS NULL", Long.class);
	}

	@SuppressWarnings("unchecked")
	private void delayAnswers(GenericApplicationContext context) {
		context.getBeanFactory().addBeanPostProcessor(new BeanPostProcessor() {
			@Override
			public Object postProcessAfterInitialization(Object bean, String name) {
				if (bean instanceof ProducerFactory) {
					((ProducerFactory<Object, Object>) bean)
						.addPostProcessor((producer) -> (Producer<Object, Object>) withLateAnswer(producer));
				}
				return bean;
			}
		});
	}

	private Object withLateAnswer(Producer<?, ?> producer) {
		return Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] { Producer.class },
				(proxy, method, arguments) -> {
					if (method.getName().equals("send") && Objects
						.deepEquals(((ProducerRecord<?, ?>) arguments[0]).value(), Broker.bytes("silent"))) {
						Callback callback = (Callback) arguments[1];
						arguments[1] = (Callback) (written, error) -> this.answer
							.thenRun(() -> callback.onCompletion(written, error));
					}
					return ReflectionUtils.invokeMethod(method, producer, arguments);
				});
	}

	private void inParallel(int count, IntConsumer work) {
		IntStream.range(0, count)
			.mapToObj((thread) -> this.threads.submit(() -> work.accept(thread)))
			.toList()
			.forEach(Broker::await);
	}

}
