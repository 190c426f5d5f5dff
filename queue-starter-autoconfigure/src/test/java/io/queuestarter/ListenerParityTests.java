package io.queuestarter;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.aopalliance.intercept.MethodInterceptor;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Deserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.annotation.Bean;
import org.springframework.core.PriorityOrdered;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.adapter.RecordFilterStrategy;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Hold;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What works with a {@code @KafkaListener} works with a queue. Both read one topic with
 * the same configuration.
 */
@Tag("slow")
class ListenerParityTests {

	private static final List<String> ODD = IntStream.range(0, 180)
		.filter((number) -> number % 2 == 1)
		.mapToObj(Integer::toString)
		.toList();

	private static QueueApp.Builder app(String topic, Class<?>... beans) {
		return QueueApp.of(beans).with("topic", topic).with("spring.kafka.consumer.auto-offset-reset", "earliest");
	}

	private static void awaitCommits(String topic, long end, String... groups) {
		QueueApp.eventually()
			.until(() -> Stream.of(groups).allMatch((group) -> Broker.committedSum(topic + group, topic) == end));
	}

	@Test
	void asyncMethodFailsItsRecordAndKeepsItsOtherAdvice() {
		String topic = Broker.newTopic("async", 1);
		Broker.sendNumbers(topic, 1, 5);
		try (QueueApp app = app(topic, AsyncBilling.class, Advice.class).start()) {
			assertThat(DeadLetter.await(topic, 5)).extracting(DeadLetter::reason).containsOnly("retries_exhausted");
			assertThat(app.bean(Advice.class).calls).hasValue(50);
		}
	}

	@Test
	void deserializerIsCreatedOnceGetsNoNullAndIsClosed() {
		String topic = Broker.newTopic("nulls", 1);
		Broker.sendAll(IntStream.range(0, 300)
			.mapToObj((number) -> new ProducerRecord<>(topic, Broker.bytes((number % 3 == 0) ? null : "key"),
					Broker.bytes((number % 3 == 1) ? null : "value"))));
		try (QueueApp app = app(topic, Both.class)
			.with("spring.kafka.consumer.key-deserializer", Registry.class.getName())
			.with("spring.kafka.consumer.value-deserializer", Registry.class.getName())
			.start()) {
			awaitCommits(topic, 300, "-plain", "-queue");

			Both both = app.bean(Both.class);
			assertThat(both.queue).hasSize(300).containsExactlyInAnyOrderElementsOf(both.plain);
			assertThat(Registry.OPEN).as("for keys and values of each").hasValue(4);
		}
		assertThat(Registry.OPEN).hasValue(0);
	}

	@Test
	void deserializerOfTheApplicationIsNotConfiguredIfItSaysSo() {
		String topic = Broker.newTopic("configured", 1);
		Broker.sendNumbers(topic, 1, 1);
		try (QueueApp app = app(topic, Both.class, OwnFactory.class).start()) {
			awaitCommits(topic, 1, "-plain", "-queue");

			assertThat(app.bean(Both.class).queue).isEqualTo(app.bean(Both.class).plain).containsExactly("own 0");
		}
	}

	@Test
	void interceptorSeesDecodedRecordsAndCommits() {
		String topic = Broker.newTopic("intercepted", 1);
		Broker.sendNumbers(topic, 1, 180);
		try (QueueApp app = app(topic, Both.class, Batches.class)
			.with("spring.kafka.consumer.properties.interceptor.classes", OddValues.class.getName())
			.start()) {
			awaitCommits(topic, 180, "-plain", "-queue", "-batches");

			Both both = app.bean(Both.class);
			assertThat(both.plain).containsExactlyElementsOf(ODD.stream().map("#"::concat).toList());
			assertThat(both.queue).containsExactlyInAnyOrderElementsOf(both.plain);
			assertThat(app.bean(Batches.class).values).containsExactlyInAnyOrderElementsOf(both.plain);
			QueueApp.eventually().until(() -> Long.valueOf(180).equals(OddValues.COMMITS.get(topic + "-queue")));
		}
	}

	@Test
	void interceptorOfBytesMayLeaveAListEmpty() {
		String topic = Broker.newTopic("emptied", 2);
		Broker.sendNumbers(topic, 2, 180);
		try (QueueApp app = app(topic, Both.class).with("spring.kafka.consumer.max-poll-records", 7)
			.with("spring.kafka.consumer.properties.interceptor.classes", EveryTenth.class.getName())
			.start()) {
			Both both = app.bean(Both.class);
			QueueApp.eventually().until(() -> both.plain.size() == 18 && both.queue.size() == 18);
			awaitCommits(topic, 180, "-queue");

			assertThat(both.queue).containsExactlyInAnyOrderElementsOf(both.plain);
		}
	}

	@Test
	void filterDiscardsRecordsAlsoFromBatchesAndClasses() {
		String topic = Broker.newTopic("filtered", 1);
		Broker.sendNumbers(topic, 1, 180);
		try (QueueApp app = app(topic, Both.class, Batches.class, ByType.class, Filters.class).with("filter", "even")
			.with("fails", "77")
			.start()) {
			awaitCommits(topic, 180, "-plain", "-queue", "-batches", "-types");

			assertThat(app.bean(Both.class).queue).containsExactlyInAnyOrderElementsOf(app.bean(Both.class).plain)
				.containsExactlyInAnyOrderElementsOf(ODD);
			assertThat(app.bean(ByType.class).values).containsExactlyInAnyOrderElementsOf(ODD);
			assertThat(app.bean(Batches.class).values).hasSize(ODD.size() - 1).doesNotContain("77");
			assertThat(DeadLetter.awaitOne(topic).value()).isEqualTo("77");
		}
	}

	@Test
	void sendsOfAHandlerAreCommittedOnlyIfItSucceeds() {
		String topic = Broker.newTopic("sends", 1);
		Broker.createTopic(topic + "-out", 1, Map.of());
		Broker.sendNumbers(topic, 1, 3);
		try (QueueApp app = app(topic, Forwarding.class)
			.with("spring.kafka.producer.transaction-id-prefix", topic + "-")
			.with("spring.kafka.consumer.isolation-level", "read_committed")
			.start()) {
			awaitCommits(topic, 3, "-plain", "-queue", "-acks", "-early", "-elsewhere", "-silent", "-database");
			app.bean(QueueTemplate.class).send(topic + "-out", "end").join();

			List<String> sent = app.bean(Forwarding.class).sent;
			QueueApp.eventually().until(() -> sent.contains("end"));
			assertThat(sent).containsExactlyInAnyOrder("plain 0", "plain 1", "plain 2", "queue 0", "queue 1", "queue 2",
					"acks 0", "acks 1", "acks 2", "database 0", "database 1", "database 2", "early 0", "early 1",
					"early 2", "elsewhere 0", "elsewhere 1", "elsewhere 2", "silent 0", "silent 1", "silent 2", "end");
		}
	}

	@Test
	void withoutTheSendTransactionSendsStandAndAByteInterceptorUnwraps() {
		String topic = Broker.newTopic("earlier", 1);
		Broker.createTopic(topic + "-out", 1, Map.of());
		Stream.of("[slow]", "[rejected]").forEach((value) -> Broker.send(topic, null, value));
		try (QueueApp app = app(topic, Earlier.class).with("spring.kafka.producer.transaction-id-prefix", topic + "-")
			.with("spring.kafka.consumer.isolation-level", "read_committed")
			.with("kafka-queue.compatibility.send-transaction", false)
			.start()) {
			awaitCommits(topic, 2, "-queue");

			QueueApp.eventually()
				.untilAsserted(
						() -> assertThat(app.bean(Earlier.class).sent).containsExactlyInAnyOrder("slow", "rejected"));
			app.bean(Earlier.class).hold.release();
		}
	}

	static class Earlier {

		final List<String> sent = new CopyOnWriteArrayList<>();

		final Hold hold = new Hold();

		private final KafkaTemplate<String, String> kafka;

		Earlier(KafkaTemplate<String, String> kafka) {
			this.kafka = kafka;
			kafka.setAllowNonTransactional(true);
		}

		@QueueListener(topics = "${topic}", groupId = "${topic}-queue",
				properties = "interceptor.classes=io.queuestarter.ListenerParityTests$Unwrapping")
		void queue(ConsumerRecord<String, String> record, Acknowledgment acknowledgment) throws InterruptedException {
			this.kafka.send(record.topic() + "-out", record.value()).join();
			if (record.value().equals("rejected")) {
				throw new QueueRejectException("Declined");
			}
			acknowledgment.acknowledge();
			this.hold.await();
		}

		@KafkaListener(topics = "${topic}-out", groupId = "${topic}-out")
		void read(String value) {
			this.sent.add(value);
		}

	}

	public static class Unwrapping extends Rebuilding<byte[], byte[]> {

		@Override
		Stream<ConsumerRecord<byte[], byte[]>> change(ConsumerRecord<byte[], byte[]> record) {
			return Stream.of(new ConsumerRecord<>(record.topic(), record.partition(), record.offset(), record.key(),
					Arrays.copyOfRange(record.value(), 1, record.value().length - 1)));
		}

	}

	static class Both {

		final List<String> plain = new CopyOnWriteArrayList<>();

		final List<String> queue = new CopyOnWriteArrayList<>();

		@KafkaListener(topics = "${topic}", groupId = "${topic}-plain", filter = "${filter:}")
		void plain(ConsumerRecord<String, String> record) {
			this.plain.add(record.value());
		}

		@QueueListener(topics = "${topic}", groupId = "${topic}-queue", filter = "${filter:}")
		void queue(ConsumerRecord<String, String> record) {
			this.queue.add(record.value());
		}

	}

	static class Batches {

		final List<String> values = new CopyOnWriteArrayList<>();

		@Value("${fails:}")
		String fails;

		@QueueListener(topics = "${topic}", groupId = "${topic}-batches", filter = "${filter:}")
		void batch(List<String> batch) {
			batch.stream().filter((value) -> !value.equals(this.fails)).forEach(this.values::add);
			if (batch.contains(this.fails)) {
				throw new QueueBatchException(Map.of(batch.indexOf(this.fails), new QueueRejectException("bad")));
			}
		}

	}

	@QueueListener(topics = "${topic}", groupId = "${topic}-types", filter = "#{@even}")
	static class ByType {

		final List<String> values = new CopyOnWriteArrayList<>();

		@KafkaHandler
		void text(String value) {
			this.values.add(value);
		}

		@KafkaHandler(isDefault = true)
		void other(Object value) {
			throw new AssertionError(value);
		}

	}

	static class Filters {

		@Bean
		static RecordFilterStrategy<String, String> even() {
			return (record) -> Integer.parseInt(record.value()) % 2 == 0;
		}

	}

	@EnableAsync
	static class Advice implements BeanPostProcessor, PriorityOrdered {

		final AtomicInteger calls = new AtomicInteger();

		@Override
		public int getOrder() {
			return 0;
		}

		@Override
		public Object postProcessAfterInitialization(Object bean, String name) {
			if (!(bean instanceof AsyncBilling)) {
				return bean;
			}
			ProxyFactory proxy = new ProxyFactory(bean);
			proxy.addAdvice((MethodInterceptor) (call) -> {
				this.calls.incrementAndGet();
				return call.proceed();
			});
			return proxy.getProxy();
		}

	}

	static class AsyncBilling {

		@Async
		@QueueListener(topics = "${topic}", groupId = "${topic}")
		void charge(String trip) {
			throw new IllegalStateException("Declined");
		}

	}

	/** Its first call is slow, as with a schema registry. */
	public static class Registry implements Deserializer<String> {

		static final AtomicInteger OPEN = new AtomicInteger();

		private boolean hasSchema;

		@Override
		public void configure(Map<String, ?> properties, boolean isKey) {
			OPEN.incrementAndGet();
		}

		@Override
		public String deserialize(String topic, byte[] data) {
			if (!this.hasSchema) {
				LockSupport.parkNanos(200_000_000);
				this.hasSchema = true;
			}
			return new String(data, StandardCharsets.UTF_8);
		}

		@Override
		public void close() {
			OPEN.decrementAndGet();
		}

	}

	static class OwnFactory {

		@Bean
		static DefaultKafkaConsumerFactory<Object, Object> consumers() {
			Deserializer<Object> own = new Deserializer<>() {

				private String prefix = "own ";

				@Override
				public void configure(Map<String, ?> properties, boolean isKey) {
					this.prefix = "overwritten ";
				}

				@Override
				public Object deserialize(String topic, byte[] data) {
					return this.prefix + new String(data, StandardCharsets.UTF_8);
				}

			};
			return new DefaultKafkaConsumerFactory<>(Map.of("bootstrap.servers", Broker.bootstrap(),
					"auto.offset.reset", "earliest", "fetch.max.wait.ms", 50), own, own, false);
		}

	}

	/** Rebuilds the records with the constructor that all versions have. */
	abstract static class Rebuilding<K, V> implements ConsumerInterceptor<K, V> {

		abstract Stream<ConsumerRecord<K, V>> change(ConsumerRecord<K, V> record);

		@Override
		@SuppressWarnings({ "deprecation", "removal" })
		public ConsumerRecords<K, V> onConsume(ConsumerRecords<K, V> records) {
			return new ConsumerRecords<>(records.partitions()
				.stream()
				.collect(Collectors.toMap(Function.identity(),
						(partition) -> records.records(partition).stream().flatMap(this::change).toList())));
		}

		@Override
		public void onCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {
		}

		@Override
		public void configure(Map<String, ?> properties) {
		}

		@Override
		public void close() {
		}

	}

	public static class OddValues extends Rebuilding<Object, Object> {

		static final Map<Object, Long> COMMITS = new ConcurrentHashMap<>();

		private Object group;

		@Override
		public void configure(Map<String, ?> properties) {
			this.group = properties.get("group.id");
		}

		@Override
		Stream<ConsumerRecord<Object, Object>> change(ConsumerRecord<Object, Object> record) {
			return ODD.contains(record.value()) ? Stream.of(new ConsumerRecord<>(record.topic(), record.partition(),
					record.offset(), record.key(), "#" + record.value())) : Stream.empty();
		}

		@Override
		public void onCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {
			offsets.values().forEach((offset) -> COMMITS.put(this.group, offset.offset()));
		}

	}

	public static class EveryTenth extends Rebuilding<byte[], byte[]> {

		@Override
		Stream<ConsumerRecord<byte[], byte[]>> change(ConsumerRecord<byte[], byte[]> record) {
			return (record.offset() % 10 == 0) ? Stream.of(record) : Stream.empty();
		}

	}

	static class Forwarding {

		final List<String> sent = new CopyOnWriteArrayList<>();

		private final Set<String> failed = ConcurrentHashMap.newKeySet();

		@Autowired
		KafkaTemplate<String, String> kafka;

		@Autowired
		DataSourceTransactionManager database;

		@Value("${topic}-out")
		String out;

		private void forward(String value, Runnable then) {
			this.kafka.send(this.out, value).join();
			then.run();
			if (value.endsWith("1") && this.failed.add(value)) {
				throw new IllegalStateException("Fails once");
			}
		}

		@KafkaListener(topics = "${topic}", groupId = "${topic}-plain")
		void plain(String value) {
			forward("plain " + value, this.kafka::flush);
		}

		@QueueListener(topics = "${topic}", groupId = "${topic}-queue")
		void queue(String value) {
			forward("queue " + value, this.kafka::flush);
		}

		@QueueListener(topics = "${topic}", groupId = "${topic}-acks")
		void acknowledging(String value, Acknowledgment acknowledgment) {
			forward("acks " + value, acknowledgment::acknowledge);
		}

		@QueueListener(topics = "${topic}", groupId = "${topic}-early")
		void acknowledgingFirst(String value, Acknowledgment acknowledgment) {
			acknowledgment.acknowledge();
			forward("early " + value, this.kafka::flush);
		}

		@QueueListener(topics = "${topic}", groupId = "${topic}-elsewhere")
		void acknowledgingOnAnotherThread(List<String> values, Acknowledgment acknowledgment) {
			values.forEach((value) -> forward("elsewhere " + value,
					() -> CompletableFuture.runAsync(acknowledgment::acknowledge).join()));
		}

		@QueueListener(topics = "${topic}", groupId = "${topic}-silent")
		void acknowledgingWithoutASend(String value, Acknowledgment acknowledgment) {
			this.sent.add("silent " + value);
			acknowledgment.acknowledge();
			throw new IllegalStateException("Fails after its acknowledgment");
		}

		@QueueListener(topics = "${topic}", groupId = "${topic}-database")
		void afterARollback(String value) {
			new TransactionTemplate(this.database).executeWithoutResult((transaction) -> {
				this.kafka.send(this.out, "rolled back").join();
				transaction.setRollbackOnly();
			});
			forward("database " + value, this.kafka::flush);
		}

		@Bean
		static DataSourceTransactionManager database() {
			return new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:forwarding"));
		}

		@KafkaListener(topics = "${topic}-out", groupId = "${topic}-out")
		void read(String value) {
			this.sent.add(value);
		}

	}

}
