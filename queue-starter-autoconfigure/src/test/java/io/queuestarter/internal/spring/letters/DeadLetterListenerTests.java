package io.queuestarter.internal.spring.letters;

import java.io.IOException;
import java.lang.reflect.Type;
import java.net.ConnectException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.kafka.support.converter.MessagingMessageConverter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.Assert;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueLaneListener;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueOutbox;
import io.queuestarter.QueueRejectException;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.internal.engine.copies.DeadLetterReason;
import io.queuestarter.internal.view.observe.Doctor;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.ProcessTrial;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyMap;
import static org.mockito.BDDMockito.then;
import static org.mockito.BDDMockito.willThrow;
import static org.mockito.Mockito.mock;

/** Which letters a dead-letter listener gets, on a broker. */
@Tag("slow")
class DeadLetterListenerTests {

	private final String topic = Broker.newTopic("letters", 1);

	private final String letters = this.topic + "-dlq";

	@Test
	@Variant(of = "attributeIncludesOldLettersAndTheListenerStartsWithItsQueue")
	void firstDeploymentSkipsOldLettersAndNoLaterOneDoes() {
		failWithoutListener("old", 1);
		try (QueueApp app = app(Failures.class).start()) {
			Broker.send(this.topic, null, "new");
			assertThat(callsOf(app, 2)).containsExactly("nack new 0");
		}

		failWithoutListener("during a rollback", 3);
		try (QueueApp app = app(Failures.class).start()) {
			assertThat(callsOf(app, 3)).containsExactly("nack during a rollback 0");
		}

		Broker.await(Broker.admin().deleteConsumerGroups(List.of(this.topic + ".letters")).all());
		try (QueueApp app = app(Failures.class).start()) {
			assertThat(callsOf(app, 3)).as("after the offsets have expired")
				.containsExactlyInAnyOrder("nack new 0", "nack during a rollback 0");
		}
	}

	@Test
	void startThatWasNotCommittedDoesNotOutliveItsTopic() {
		failWithoutListener("old", 1);
		TopicPartition partition = new TopicPartition(this.letters, 0);
		Consumer<?, ?> consumer = mock(Consumer.class);
		willThrow(new TimeoutException()).willDoNothing().given(consumer).commitSync(anyMap(), any());
		try (QueueApp app = app().with("starts", "false").start()) {
			FirstOffsets offsets = new FirstOffsets(app.queue(Charges.ID), Instant.now());
			assertThatExceptionOfType(TimeoutException.class)
				.isThrownBy(() -> offsets.committed(consumer, Set.of(partition)));
			then(consumer).should().seek(partition, new OffsetAndMetadata(1));

			Broker.deleteTopic(this.letters);
			Broker.createTopic(this.letters, 1, Map.of());

			assertThat(offsets.committed(consumer, Set.of(partition)).get(partition).offset()).isZero();
		}
	}

	@Test
	void attributeIncludesOldLettersAndTheListenerStartsWithItsQueue() {
		failWithoutListener("old", 1);
		try (QueueApp app = app(AllFailures.class).with("starts", "false").start()) {
			assertThat(app.queue(Charges.ID + "-letters").isStarted()).isFalse();
			app.bean(KafkaListenerEndpointRegistry.class).getListenerContainer(Charges.ID).start();

			assertThat(callsOf(app, 1)).containsExactly("nack old 0");
		}
	}

	@Test
	void eachOwnLetterCallsItOnceWithAnInboxAndNoLetterOfOthers() {
		try (QueueApp app = app(Failures.class, Database.Beans.class).with("url", Database.h2())
			.with("kafka-queue.defaults.inbox", "record")
			.start(); QueueApp neighbour = app(Failures.class).with("group", this.topic + "-mail").start()) {
			assertThat(Stream.of(Charges.ID, Charges.ID + "-letters")
				.map((id) -> app.queue(id).settings().properties().dispatch().maxInFlight()))
				.as("one of ten connections stays free for REQUIRES_NEW")
				.containsExactly(7, 2);
			Broker.send(this.topic, null, "trip");
			assertThat(callsOf(app, 2)).containsExactly("nack trip 0");
			assertThat(Charges.runJob(app, JobAction.MERGE, JobTarget.HANDLER)).isEqualTo(1);
			DeadLetter.await(this.topic, 3).forEach((letter) -> Broker.send(copyOf(letter)));
			Broker.send(this.letters, null, "of an unknown program");
			int end = (int) DeadLetter.count(this.letters);

			assertThat(callsOf(app, end)).containsExactly("nack trip 0", "nack trip 1");
			assertThat(callsOf(neighbour, end)).as("without an inbox").containsExactly("nack trip 0", "nack trip 0");
		}
	}

	/**
	 * The failing letters are larger than the buffer, and more than would pause a queue.
	 */
	@ParameterizedTest
	@Cases(value = "bug", variants = "outage")
	void lettersThatAlwaysFailHoldNoOthersAndRunOnceTheMethodIsRepaired(String failure) {
		int count = Effort.of(300, 3_000, 30_000);
		try (QueueApp app = app(Broken.class).start()) {
			Broken listener = app.bean(Broken.class);
			Broker.sendAll(Stream
				.generate(() -> new ProducerRecord<>(this.topic, Broker.bytes(failure), new byte[12_000_000 / count]))
				.limit(count));
			ProcessTrial.eventually().until(() -> DeadLetter.count(this.letters) == count);

			Broker.sendNumbers(this.topic, 1, 50);
			ProcessTrial.eventually().untilAsserted(() -> assertThat(listener.calls).hasValue(50));
			assertThat(Broker.committedSum(this.topic + ".letters", this.letters)).isZero();
			listener.isRepaired = true;

			ProcessTrial.eventually()
				.until(() -> Broker.committedSum(this.topic + ".letters", this.letters) == count + 50);
			assertThat(listener.calls).hasValue(count + 50);
		}
	}

	@Test
	void eachReasonCallsItAndNoDefaultDelaysIt() {
		try (QueueApp app = app(Failures.class).with("kafka-queue.defaults.delay", "1h")
			.with("kafka-queue.listeners.charges.delay", "0s")
			.start()) {
			Broker.send(this.topic, null, "trip");
			DeadLetter first = DeadLetter.awaitOne(this.topic);
			List<String> expected = new ArrayList<>(List.of("nack trip 0"));
			for (DeadLetterReason reason : DeadLetterReason.values()) {
				ProducerRecord<byte[], byte[]> copy = copyOf(first);
				copy.headers()
					.remove(DeadLetterHeaders.REASON)
					.add(DeadLetterHeaders.REASON, Broker.bytes(reason.tag()));
				Broker.send(copy);
				expected.add(reason.tag() + ((reason != DeadLetterReason.CRASH) ? " trip 0" : " null 0"));
			}

			assertThat(callsOf(app, expected.size())).containsExactlyInAnyOrderElementsOf(expected);
		}
	}

	@Test
	void lettersOfAForeignLaneOrOfOneWithItsOwnHandlerStayAway() {
		QueueApp.Builder builder = app(Failures.class, Lanes.class).with("kafka-queue.defaults.lanes.header", "lane")
			.with("kafka-queue.defaults.lanes.serve", "default,test,canary")
			.with("kafka-queue.defaults.lanes.on-foreign", "dead-letter")
			.with("kafka-queue.defaults.dlq.topic", this.letters);
		Stream.of("test", "canary", "foreign")
			.forEach((lane) -> builder.with("kafka-queue.defaults.lanes.named." + lane + ".values", lane));
		try (QueueApp app = builder.start()) {
			Stream.of("test", "canary", "foreign")
				.forEach((lane) -> Broker.send(new ProducerRecord<>(this.topic, 0, null, null, Broker.bytes(lane),
						List.of(new RecordHeader("lane", Broker.bytes(lane))))));
			Broker.send(this.topic, null, "live");

			assertThat(callsOf(app, 4)).containsExactly("nack live 0");
			assertThat(app.bean(Lanes.class).seen).containsExactly("canary canary");
		}
	}

	@Test
	void letterForAnotherListenerInItsGroupIsHeldUntilItHasItsOwn() {
		try (QueueApp app = app(Failures.class).logging("io.queuestarter", Level.ERROR).start()) {
			Broker.send(this.topic, null, "trip");
			ProducerRecord<byte[], byte[]> foreign = copyOf(DeadLetter.awaitOne(this.topic));
			foreign.headers()
				.add(DeadLetterHeaders.LISTENER, Broker.bytes("mail"))
				.add(KafkaHeaders.DLT_ORIGINAL_TOPIC, Broker.bytes("mails"));
			Broker.send(foreign);

			QueueApp.eventually()
				.untilAsserted(() -> assertThat(app.log().texts(Level.ERROR))
					.anyMatch((line) -> line.contains("kafka-queue.listeners.charges-letters.group")
							&& line.contains("If you renamed this queue's group")));
			assertThat(callsOf(app, 1)).containsExactly("nack trip 0");
		}
		try (QueueApp app = app(Failures.class).with("kafka-queue.listeners.charges-letters.group", this.topic + "-own")
			.start()) {
			QueueApp.eventually().until(() -> Broker.committedSum(this.topic + "-own", this.letters) == 2);
			assertThat(app.bean(Failures.class).calls).containsExactly("nack trip 0");
			assertThat(Broker.committedSum(this.topic + ".letters", this.letters)).isEqualTo(1);
		}
	}

	@Test
	void adoptedListenerLendsItsConverterEvenOneThatHangs() {
		try (QueueApp app = QueueApp.of(Plain.class, Shouting.class, Failures.class)
			.with("topic", this.topic)
			.with("kafka-queue.adopt", Charges.ID)
			.with("spring.kafka.consumer.auto-offset-reset", "earliest")
			.with("kafka-queue.listeners.charges.retry.rule", "queue")
			.with("kafka-queue.listeners.charges.retry.max-attempts", "1")
			.with("kafka-queue.listeners.charges.retry.give-up-after", "0s")
			.with("kafka-queue.listeners.charges.timeout", "10s")
			.with("kafka-queue.listeners.charges-letters.timeout", "10s")
			.start()) {
			Stream.of("trip", "hangs").forEach((value) -> Broker.send(this.topic, null, value));

			assertThat(callsOf(app, 2)).containsExactlyInAnyOrder("nack TRIP 0", "timeout null 0");
		}
	}

	@ParameterizedTest
	@CsvSource({ ", shop.test.letters", "own, own.test" })
	void instancesOfOneLaneHaveAGroupOfTheirOwn(String setting, String group) {
		QueueApp.Builder builder = app(Failures.class).with("starts", "false")
			.with("group", "shop")
			.with("kafka-queue.defaults.lanes.header", "lane")
			.with("kafka-queue.defaults.lanes.named.test.values", "test")
			.with("kafka-queue.defaults.lanes.serve", "test")
			.with("kafka-queue.defaults.lanes.on-foreign", "skip");
		try (QueueApp app = ((setting != null) ? builder.with("kafka-queue.listeners.charges-letters.group", setting)
				: builder)
			.start()) {
			assertThat(app.queue(Charges.ID + "-letters").group()).isEqualTo(group);
		}
	}

	private QueueApp.Builder app(Class<?>... beans) {
		return QueueApp.of(Stream.concat(Stream.of(beans), Stream.of(Declining.class)).toArray(Class<?>[]::new))
			.with("topic", this.topic);
	}

	private void failWithoutListener(String value, int count) {
		try (QueueApp app = app().start()) {
			Broker.send(this.topic, null, value);
			QueueApp.eventually()
				.until(() -> Broker.committedOffset(app.queue(Charges.ID).group(), this.topic, 0) == count);
		}
	}

	private ProducerRecord<byte[], byte[]> copyOf(DeadLetter letter) {
		return new ProducerRecord<>(this.letters, 0, letter.record().key(), letter.record().value(),
				letter.record().headers());
	}

	private List<String> callsOf(QueueApp app, int committed) {
		QueueApp.eventually()
			.untilAsserted(
					() -> assertThat(Broker.committedSum(app.queue(Charges.ID).group() + ".letters", this.letters))
						.isEqualTo(committed));
		return app.bean(Failures.class).calls;
	}

	@Test
	void outboxAndListenerNeedOnlyThePermissionsOfTheGuideAndAMissingOneIsNamed() {
		RigService service = RigService.on(CompanyRig.standard())
			.grant((resource, operation) -> !resource.endsWith(".letters"));
		QueueApp.Builder builder = app(Failures.class, Database.Beans.class).with("url", Database.h2())
			.with("kafka-queue.outbox.enabled", "true");
		service.properties().forEach(builder::with);
		try (QueueApp app = builder.start()) {
			new TransactionTemplate(app.bean(PlatformTransactionManager.class))
				.executeWithoutResult((status) -> app.bean(QueueOutbox.class).send(service.name(), "trip"));
			service.awaitCommitted(1);
			RigService.patiently()
				.untilAsserted(() -> assertThat(app.bean(Doctor.class).findings(app.queue(Charges.ID + "-letters")))
					.anyMatch((finding) -> finding.kind() == Finding.Kind.PERMISSION_MISSING
							&& finding.text().contains(service.name() + ".letters")));

			service.grantAll();

			RigService.patiently()
				.untilAsserted(() -> assertThat(app.bean(Failures.class).calls).containsExactly("nack trip 0"));
		}
	}

	static class Plain {

		@KafkaListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}")
		void charge(String trip) {
			throw new QueueRejectException("Declined");
		}

	}

	static class Shouting extends MessagingMessageConverter {

		@Override
		protected Object extractAndConvertValue(ConsumerRecord<?, ?> record, Type type) {
			if (record.value().equals("hangs")) {
				Broker.await(new CompletableFuture<>());
			}
			return record.value().toString().toUpperCase(Locale.ROOT);
		}

	}

	static class Declining {

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${group:${topic}}",
				autoStartup = "${starts:true}")
		void charge(String trip) {
			throw new QueueRejectException("Declined");
		}

	}

	static class Failures {

		final List<String> calls = new CopyOnWriteArrayList<>();

		@QueueDeadLetterListener(queue = Charges.ID)
		void failed(QueueDeadLetter letter, @Nullable String trip) {
			this.calls.add(letter.reason() + " " + trip + " " + letter.mergeCount());
		}

	}

	static class Broken {

		final AtomicInteger calls = new AtomicInteger();

		volatile boolean isRepaired;

		@QueueDeadLetterListener(queue = Charges.ID)
		void failed(QueueDeadLetter letter) throws IOException {
			Assert.state(this.isRepaired || !"bug".equals(letter.key()), "No such order");
			if (!this.isRepaired && "outage".equals(letter.key())) {
				throw new ConnectException("The tenant's service is down");
			}
			this.calls.incrementAndGet();
		}

	}

	static class AllFailures extends Failures {

		@Override
		@QueueDeadLetterListener(queue = Charges.ID, includeOld = true)
		void failed(QueueDeadLetter letter, @Nullable String trip) {
			super.failed(letter, trip);
		}

	}

	static class Lanes {

		final List<String> seen = new CopyOnWriteArrayList<>();

		@QueueLaneListener(queue = Charges.ID, lane = "test")
		void pretend(String trip) {
			throw new QueueRejectException("Declined");
		}

		@QueueDeadLetterListener(queue = Charges.ID, lane = "canary")
		void failed(QueueDeadLetter letter, QueueContext context) {
			this.seen.add(letter.lane() + " " + context.lane());
		}

	}

}
