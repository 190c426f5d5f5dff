package io.queuestarter.internal.spring.adopt;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.BeanUtils;
import org.springframework.boot.SpringBootVersion;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.util.Assert;
import org.springframework.util.backoff.FixedBackOff;

import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.queue.QueueState;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What an adopted listener does over time: acknowledgements, results, waits and
 * rebalances.
 */
@Tag("broker")
class AdoptedListenerTests {

	private final String topic = Broker.newTopic("adopted", 2);

	private final List<String> calls = new CopyOnWriteArrayList<>();

	private final Map<String, Acknowledgment> acknowledgments = new ConcurrentHashMap<>();

	private final CountDownLatch release = new CountDownLatch(1);

	private final List<Object> recovered = new CopyOnWriteArrayList<>();

	@Test
	void laterAcknowledgementCoversOnlyCallsThatHaveReturnedNormally() {
		Listeners.Base listener = listener(new Listeners.OfRecord());
		recoverAfter(listener, 600_000, 1);
		send("first", "hangs", "fails", "last");

		try (QueueApp app = app(listener).with(key("ordering"), "key").with(key("dispatch.max-in-flight"), 4).start()) {
			awaitProcessed(app, 2);
			awaitCommit(0);
			this.acknowledgments.get("last").acknowledge();
			awaitCommit(1);
			this.release.countDown();
			awaitProcessed(app, 3);
			container(app).stop();
			assertThat(committed()).isEqualTo(1);

			container(app).start();
			send("later");
			awaitProcessed(app, 5);
			this.acknowledgments.get("later").acknowledge();
		}
		assertThat(this.calls).containsOnlyOnce("first", "last");
		assertThat(committed()).isEqualTo(2);
	}

	@Test
	@Variant(of = "listenerThatStopsItsOwnContainerFinishesItsRecord")
	void listenerThatNeverAcknowledgesGetsMoreThanAWindowOfRecords() {
		Broker.sendNumbers(this.topic, 1, 40_000);

		try (QueueApp app = app(new Listeners.OfRecord().on(this.topic, this.topic, (values, acknowledgment) -> {
		})).start()) {
			awaitProcessed(app, 40_000);
		}
		assertThat(committed()).isZero();
	}

	@Test
	void asyncAcknowledgementCoversItsOwnRecordAlone() {
		Listeners.Base listener = listener(new Listeners.OfRecord());
		listener.factory.getContainerProperties().setAsyncAcks(true);
		send("a", "b", "c");

		try (QueueApp app = app(listener).start()) {
			awaitWaiting(app, WaitReason.RESULT, 3);
			this.acknowledgments.get("c").acknowledge();
			this.acknowledgments.get("a").acknowledge();
			awaitCommit(1);
			this.acknowledgments.get("b").acknowledge();
			awaitCommit(3);
		}
		assertThat(this.calls).containsExactly("a", "b", "c");
	}

	@Test
	void asManyFuturesAreOpenAsAPollHasRecords() {
		Listeners.OfFuture listener = new Listeners.OfFuture();
		listener(listener);
		listener.factory.getConsumerFactory().updateConfigs(Map.of("max.poll.records", 2));
		send("a", "b", "c");

		try (QueueApp app = app(listener).start()) {
			awaitWaiting(app, WaitReason.RESULT, 2);
			awaitCommit(0);
			assertThat(this.calls).containsExactly("a", "b");
			listener.results.get(1).complete(null);
			awaitCalls("a", "b", "c");
			listener.results.get(0).complete(null);
			awaitCommit(2);
			listener.results.get(2).complete(null);
		}
		assertThat(committed()).isEqualTo(3);
	}

	@Test
	void recordInALongBackOffStaysInItsTopicAlthoughMemoryIsFull() {
		Listeners.Base listener = listener(new Listeners.OfPayload());
		recoverAfter(listener, 3_000, 1);
		send("fails");
		Broker.send(QueueSchedule.at(Instant.now().plusSeconds(600),
				new ProducerRecord<>(this.topic, 0, null, Broker.bytes("scheduled"))));
		Broker.sendNumbers(this.topic, 1, 300);

		try (QueueApp app = app(listener).with("kafka-queue.defaults.buffer.max-size", "1KB").start()) {
			awaitCommit(302);
			assertThat(app.queue(this.topic).copyWriter().counts().published()).isZero();
		}
		assertThat(this.calls).hasSize(303).startsWith("fails", "fails", "scheduled");
		assertThat(DeadLetter.count(this.topic + "-" + this.topic + "-retry")).isZero();
	}

	@Test
	void interruptedCallRunsAgainAndReachesNoRecoverer() {
		Listeners.Base listener = listener(new Listeners.OfPayload());
		recoverAfter(listener, 0, 0);
		send("hangs", "next");

		try (QueueApp app = app(listener).with(key("timeout"), "100ms").start()) {
			QueueApp.eventually().until(() -> this.calls.size() > 4);
			assertThat(this.calls).containsOnly("hangs");
			this.release.countDown();
			awaitProcessed(app, 2);
		}
		assertThat(this.recovered).isEmpty();
	}

	@Test
	void publishingRecovererFindsAPartitionOfItsNarrowerTopic() {
		Broker.createTopic(this.topic + "-dlt", 1, Map.of());
		var producers = new DefaultKafkaProducerFactory<>(Map.of("bootstrap.servers", Broker.bootstrap()),
				new StringSerializer(), new StringSerializer());
		Listeners.Base listener = listener(new Listeners.OfPayload());
		listener.factory.setCommonErrorHandler(new DefaultErrorHandler(
				new DeadLetterPublishingRecoverer(new KafkaTemplate<>(producers)), new FixedBackOff(0, 1)));
		Broker.send(new ProducerRecord<>(this.topic, 1, null, Broker.bytes("fails")));

		try (QueueApp app = app(listener).start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(this.topic, this.topic, 1) == 1);
			assertThat(app.queue(this.topic).copyWriter().counts().published()).isZero();
		}
		finally {
			producers.destroy();
		}
		assertThat(Broker.records(this.topic + "-dlt")).singleElement()
			.satisfies((
					letter) -> assertThat(letter.headers().lastHeader(KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP).value())
						.asString()
						.isEqualTo(this.topic));
	}

	@ParameterizedTest
	@CsvSource({ "error-handler,1", "queue,0" })
	@Variant(of = "defaultBackOffOutlastsAShortOutageOnAQuietTopic")
	void oneSettingSwitchesTheRuleForFailures(String rule, int errors) {
		send("fails");

		try (QueueApp app = app(listener(new Listeners.OfPayload())).with(key("retry.rule"), rule)
			.logging(ErrorHandlerRule.class.getName(), Level.ERROR)
			.start()) {
			awaitCommit(1);
			assertThat(app.log().stacks(Level.ERROR)).isEqualTo(errors);
			assertThat(app.queue(this.topic).copyWriter().counts().published()).isEqualTo(1);
		}
		assertThat(this.calls).hasSize(10);
	}

	@Test
	void newGroupStartsAtTheEndAsKafkaHasIt() {
		Listeners.Base listener = listener(new Listeners.OfPayload());
		listener.factory.getConsumerFactory().removeConfig("auto.offset.reset");
		send("old");

		try (QueueApp app = app(listener).start()) {
			awaitCommit(1);
			send("new");
			awaitProcessed(app, 1);
		}
		assertThat(this.calls).containsExactly("new");
	}

	@Test
	void secondBatchWaitsForTheFirstAlthoughSlotsAreFree() {
		send("hangs");

		try (QueueApp app = app(listener(new Listeners.OfList())).start()) {
			awaitCalls("hangs");
			Broker.send(new ProducerRecord<>(this.topic, 1, null, Broker.bytes("other")));
			QueueApp.eventually().until(() -> Broker.committedOffset(this.topic, this.topic, 1) >= 0);
			assertThat(this.calls).containsExactly("hangs");
			this.release.countDown();
			awaitProcessed(app, 2);
		}
	}

	@Test
	void backOffOfABatchOutlastsTheTimeoutAndEndsWithAStop() {
		Listeners.Base listener = listener(new Listeners.OfList());
		recoverAfter(listener, 1_500, 100);
		send("fine", "fails");

		try (QueueApp app = app(listener).with(key("timeout"), "4s").start()) {
			QueueApp.eventually().until(() -> this.calls.size() >= 8);
			container(app).stop();
			assertThat(app.queue(this.topic).outcomes().abandonedCount()).isZero();
			assertThat(app.queue(this.topic).outcomes().timedOutCount()).isZero();
		}
		assertThat(committed()).isZero();
		assertThat(this.recovered).isEmpty();
	}

	@Test
	void errorStopsTheQueueAsItStopsAContainer() {
		send("a", "b");

		try (QueueApp app = app(new Listeners.OfPayload().on(this.topic, this.topic, (values, acknowledgment) -> {
			this.calls.addAll(values);
			throw new NoClassDefFoundError();
		})).start()) {
			QueueApp.eventually().until(() -> app.queue(this.topic).state() == QueueState.FAILED);
		}
		assertThat(this.calls).containsExactly("a");
		assertThat(committed()).isNotPositive();
	}

	@ParameterizedTest
	@ValueSource(classes = { Listeners.OfMono.class, Listeners.OfStage.class })
	void failedResultEndsAsItDoesPlainWhateverItsDeclaredType(Class<Listeners.Base> style) {
		Listeners.Base listener = listener(BeanUtils.instantiateClass(style));
		recoverAfter(listener, 0, 1);
		send("fails", "fine");
		int recoveries = SpringBootVersion.getVersion().matches("3\\..*|4\\.0\\.0") ? 0 : 1;

		try (QueueApp app = app(listener).start()) {
			awaitCommit(2);
			assertThat(app.queue(this.topic).outcomes().recoveredCount()).isEqualTo(recoveries);
			assertThat(app.queue(this.topic).copyWriter().counts().published()).isEqualTo(1 - recoveries);
		}
		assertThat(this.calls).hasSize(2 + recoveries);
		assertThat(this.recovered).hasSize(recoveries);
	}

	@Test
	void defaultBackOffOutlastsAShortOutageOnAQuietTopic() {
		List<Long> starts = new CopyOnWriteArrayList<>();
		Listeners.Base listener = new Listeners.OfPayload().on(this.topic, this.topic, (values, none) -> {
			starts.add(System.nanoTime());
			Assert.state(System.nanoTime() - starts.get(0) > TimeUnit.SECONDS.toNanos(2), "down");
			this.calls.addAll(values);
		});
		listener.factory.getConsumerFactory().removeConfig("fetch.max.wait.ms");
		send("a", "b", "c");

		runUntilCommit(listener, 3);

		assertThat(this.calls).containsExactly("a", "b", "c");
	}

	@Test
	void interceptorThatNeedsTheConsumerStopsTheQueueBeforeARecordIsGivenUp() {
		Listeners.Base listener = listener(new Listeners.OfPayload());
		recoverAfter(listener, 0, 0);
		listener.factory.setRecordInterceptor((record, consumer) -> {
			consumer.position(new TopicPartition(record.topic(), record.partition()));
			if (record.offset() > 0) {
				consumer.commitSync();
			}
			return record;
		});
		send("a", "b", "c");

		try (QueueApp app = app(listener).start()) {
			QueueApp.eventually()
				.untilAsserted(() -> assertThat(app.queue(this.topic).failure()).hasMessageContainingAll("commitSync",
						"kafka-queue.adopt"));
			awaitCommit(1);
		}
		assertThat(this.recovered).isEmpty();
	}

	@Test
	void recovererPausesTheContainerOfItsCustomizer() {
		Listeners.Base listener = listener(new Listeners.OfPayload());
		AtomicReference<MessageListenerContainer> customized = new AtomicReference<>();
		listener.factory.setContainerCustomizer(customized::set);
		listener.factory.setCommonErrorHandler(
				new DefaultErrorHandler((record, error) -> customized.get().pause(), new FixedBackOff(0, 0)));
		send("fails", "next");

		try (QueueApp app = app(listener).start()) {
			awaitCommit(1);
			assertThat(this.calls).containsExactly("fails");
			customized.get().resume();
			awaitProcessed(app, 1);
		}
	}

	@Test
	void listenerThatStopsItsOwnContainerFinishesItsRecord() {
		CompletableFuture<QueueApp> own = new CompletableFuture<>();
		Listeners.Base listener = new Listeners.OfPayload().on(this.topic, this.topic,
				(values, none) -> container(own.get()).stop());
		listener.factory.getContainerProperties().setShutdownTimeout(500);
		send("end");

		try (QueueApp app = app(listener).start()) {
			own.complete(app);
			awaitCommit(1);
		}
	}

	@Test
	void batchThatSetsItsInterruptFlagIsRetriedAndRecovered() {
		Listeners.Base listener = new Listeners.OfList().on(this.topic, this.topic, (values, none) -> {
			this.calls.addAll(values);
			Thread.currentThread().interrupt();
			throw new IllegalStateException();
		});
		recoverAfter(listener, 10, 1);
		send("a");

		runUntilCommit(listener, 1);

		assertThat(this.calls).hasSize(2);
		assertThat(this.recovered).containsExactly("a");
	}

	@Test
	void patternKeepsTheApplicationsOwnDeadLetterTopic() {
		Broker.createTopic(this.topic + "-dlq", 1, Map.of());
		Broker.send(this.topic + "-dlq", null, "old letter");

		try (QueueApp app = app(listener(new Listeners.OfPattern())).start()) {
			awaitProcessed(app, 1);
		}
	}

	@Test
	void rebalanceWaitsLongerForACallThanAShutdown() {
		send("hangs");

		try (QueueApp app = app(listener(new Listeners.OfPayload()))
			.with("spring.lifecycle.timeout-per-shutdown-phase", "2s")
			.logging("io.queuestarter", Level.INFO)
			.start()) {
			awaitCalls("hangs");
			container(app).enforceRebalance();
			QueueApp.eventually().until(() -> app.log().texts(Level.INFO).toString().contains("Draining"));
			QueueApp.eventually()
				.during(Duration.ofSeconds(3))
				.until(() -> app.queue(this.topic).outcomes().abandonedCount() == 0);
			this.release.countDown();
			awaitCommit(1);
		}
		assertThat(this.calls).containsExactly("hangs");
	}

	@Test
	@Variant(of = "defaultBackOffOutlastsAShortOutageOnAQuietTopic")
	void twoInstancesAdoptAndGoBackUnderTraffic() throws Exception {
		List<Integer> seen = Collections.synchronizedList(new ArrayList<>());
		Function<String, QueueApp> start = (adopt) -> app(new Listeners.OfPayload().on(this.topic, this.topic,
				(values, none) -> seen.add(Integer.valueOf(values.get(0)))))
			.with("kafka-queue.adopt", adopt)
			.start();
		AtomicInteger sent = new AtomicInteger();
		ScheduledExecutorService sender = Executors.newSingleThreadScheduledExecutor();
		ArrayDeque<QueueApp> instances = new ArrayDeque<>();
		try {
			sender.scheduleWithFixedDelay(() -> Broker.send(
					new ProducerRecord<>(this.topic, sent.get() % 2, null, Broker.bytes("" + sent.getAndIncrement()))),
					0, 5, TimeUnit.MILLISECONDS);
			for (String adopt : List.of("", "", "*", "*", "", "")) {
				if (instances.size() == 2) {
					instances.remove().close();
				}
				instances.add(start.apply(adopt));
				QueueApp.eventually()
					.until(() -> instances.stream()
						.allMatch((app) -> container(app).getAssignedPartitions().size() == 2 / instances.size()));
				int before = sent.get();
				QueueApp.eventually().until(() -> seen.containsAll(List.of(before + 20, before + 21)));
			}
			sender.shutdown();
			assertThat(sender.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
			QueueApp.eventually().until(() -> Broker.committedSum(this.topic, this.topic) == sent.get());
		}
		finally {
			sender.shutdownNow();
			instances.forEach(QueueApp::close);
		}
		assertThat(seen.stream().distinct()).hasSize(sent.get());
		assertThat(seen.stream().distinct().filter((number) -> number % 2 == 0)).isSorted();
		assertThat(seen.stream().distinct().filter((number) -> number % 2 == 1)).isSorted();
	}

	private Listeners.Base listener(Listeners.Base style) {
		return style.on(this.topic, this.topic, (values, acknowledgment) -> {
			this.acknowledgments.compute(values.get(0), (same, before) -> acknowledgment);
			this.calls.addAll(values);
			Assert.state(!values.contains("hangs") || this.release.await(1, TimeUnit.MINUTES), "not released");
			Assert.state(!values.contains("fails"), "declined");
		});
	}

	private void recoverAfter(Listeners.Base listener, long millis, int retries) {
		listener.factory.setCommonErrorHandler(new DefaultErrorHandler(
				(record, error) -> this.recovered.add(record.value()), new FixedBackOff(millis, retries)));
	}

	private static QueueApp.Builder app(Listeners.Base listener) {
		return QueueApp.of().prepare(listener::register).with("kafka-queue.adopt", listener.id);
	}

	private MessageListenerContainer container(QueueApp app) {
		return app.bean(KafkaListenerEndpointRegistry.class).getListenerContainer(this.topic);
	}

	private String key(String name) {
		return "kafka-queue.listeners." + this.topic + "." + name;
	}

	private void send(String... values) {
		Broker.sendAll(
				Stream.of(values).map(Broker::bytes).map((value) -> new ProducerRecord<>(this.topic, 0, value, value)));
	}

	private long committed() {
		return Broker.committedOffset(this.topic, this.topic, 0);
	}

	private void awaitCommit(long offset) {
		QueueApp.eventually().untilAsserted(() -> assertThat(committed()).isEqualTo(offset));
	}

	private void awaitCalls(String... values) {
		QueueApp.eventually().untilAsserted(() -> assertThat(this.calls).containsExactly(values));
	}

	private void awaitProcessed(QueueApp app, int count) {
		RigService.patiently()
			.untilAsserted(() -> assertThat(app.queue(this.topic).outcomes().acknowledgedCount()).isEqualTo(count));
	}

	private void awaitWaiting(QueueApp app, WaitReason reason, int count) {
		QueueApp.eventually()
			.untilAsserted(() -> assertThat(app.queue(this.topic).figures().waiting()).containsEntry(reason, count));
	}

	private void runUntilCommit(Listeners.Base listener, long offset) {
		try (QueueApp app = app(listener).start()) {
			awaitCommit(offset);
			assertThat(app.queue(this.topic).copyWriter().counts().published()).isZero();
		}
	}

}
