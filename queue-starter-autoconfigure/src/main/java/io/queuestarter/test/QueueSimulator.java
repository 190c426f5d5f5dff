package io.queuestarter.test;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetResetStrategy;
import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.support.GenericApplicationContext;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.consumer.IntakeListener;
import io.queuestarter.internal.engine.handler.AttemptObserver;
import io.queuestarter.internal.engine.handler.decode.JsonPayloads;
import io.queuestarter.internal.engine.queue.Directives;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.runtime.ManualRuntime;
import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.engine.waiting.Readers;
import io.queuestarter.internal.spring.inbox.Inbox;
import io.queuestarter.internal.spring.listener.QueueListenerContainerFactory;
import io.queuestarter.internal.spring.listener.QueueSettingsSource;
import io.queuestarter.internal.spring.send.Payloads;

/**
 * Runs the queues of some beans without a broker, on the thread of the test. Time stands
 * still between two calls; only {@link #advance} and the {@code await} methods of
 * {@link TestRecord} move it. So a test of an hour of retries takes milliseconds.
 * <p>
 * The settings are those of the test's {@code application.yml}. Not thread-safe. A
 * handler must return: one that blocks, blocks the test.
 *
 * @since 0.1.0
 */
public final class QueueSimulator implements AutoCloseable {

	/** Longest time that a record is waited for, on the simulated clock. */
	private static final Duration PATIENCE = Duration.ofDays(1);

	private static final Duration STEP = Duration.ofMillis(100);

	private final ManualClock clock = new ManualClock(TimeSource.SYSTEM.now().truncatedTo(ChronoUnit.MILLIS));

	private final ManualTimer timer = new ManualTimer(this.clock);

	private final ArrayDeque<Runnable> workers = new ArrayDeque<>();

	private final AttemptJournal journal = new AttemptJournal();

	/** Kafka 3 and 4 have only this constructor in common. */
	private final MockProducer<byte[], byte[]> deadLetters = new MockProducer<>(Cluster.empty(), true, null,
			new ByteArraySerializer(), new ByteArraySerializer());

	private final TestBed bed = new SimulatedBed();

	private final Map<String, Running> running = new HashMap<>();

	private final ConfigurableApplicationContext context;

	private final Payloads payloads;

	private QueueSimulator(Object... beans) {
		this.context = new SpringApplicationBuilder(Basics.class).web(WebApplicationType.NONE)
			.lazyInitialization(true)
			.properties("spring.main.banner-mode=off", "spring.main.log-startup-info=false")
			.initializers((created) -> register((GenericApplicationContext) created, beans))
			.run();
		this.payloads = new Payloads(this.context.getBeanProvider(JsonPayloads.class).getIfUnique(), true);
	}

	/**
	 * Starts the queues of some beans.
	 * @param beans objects with {@code @QueueListener} methods
	 * @return a simulator of their queues
	 */
	public static QueueSimulator of(Object... beans) {
		return new QueueSimulator(beans);
	}

	private void register(GenericApplicationContext created, Object... beans) {
		created.registerBean(AttemptObserver.class, () -> this.journal);
		created.registerBean(QueueRuntime.class, () -> ManualRuntime.withoutCluster(this.clock, this.timer,
				this.workers::add, (topic, compression) -> this.deadLetters));
		created.registerBean(BeanPostProcessor.class, WithoutBroker::new);
		// The settings of the application's other queues are no mistake here.
		created.addBeanFactoryPostProcessor((factory) -> created.removeBeanDefinition("queueStarterPropertiesCheck"));
		created.addBeanFactoryPostProcessor((factory) -> created.removeBeanDefinition("queueStarterBackgroundTasks"));
		created.registerBean(Inbox.class, () -> {
			SimulatedInbox inbox = new SimulatedInbox();
			return new Inbox(inbox, inbox, PATIENCE, this.clock);
		});
		for (Object bean : beans) {
			register(created, bean);
		}
	}

	@SuppressWarnings("unchecked")
	private static <T> void register(GenericApplicationContext created, T bean) {
		created.registerBean((Class<T>) bean.getClass(), () -> bean, (definition) -> definition.setLazyInit(false));
	}

	/**
	 * Gives a record to a queue, which processes it at once.
	 * @param queue id of the queue
	 * @param payload text, bytes, or an object to send as JSON
	 * @return the record
	 */
	public TestRecord send(String queue, Object payload) {
		return send(queue, null, payload);
	}

	/**
	 * Gives a record with a key to a queue.
	 * @param queue id of the queue
	 * @param key the key, or {@code null}
	 * @param payload text, bytes, or an object to send as JSON
	 * @return the record
	 */
	public TestRecord send(String queue, @Nullable String key, Object payload) {
		Running target = this.running.computeIfAbsent(queue, this::start);
		return send(target, QueueTester.recordOf(this.payloads, target.partition.topic(), key, payload));
	}

	/**
	 * Gives a record with headers or a schedule to a queue.
	 * @param record a record of the first topic of a queue; count its schedule from
	 * {@link #now()}
	 * @return the record
	 */
	public TestRecord send(ProducerRecord<byte[], byte[]> record) {
		Queue queue = this.context.getBean(Queues.class)
			.all()
			.stream()
			.filter((candidate) -> candidate.topics().subscription().get(0).equals(record.topic()))
			.findFirst()
			.orElseThrow(
					() -> new IllegalArgumentException("'" + record.topic() + "' is not the first topic of any queue"));
		return send(this.running.computeIfAbsent(queue.id(), this::start), record);
	}

	private TestRecord send(Running target, ProducerRecord<byte[], byte[]> record) {
		long offset = target.send(record);
		settle();
		return new TestRecord(this.bed, target.partition, offset);
	}

	/**
	 * The simulated time. It starts at the real time.
	 * @return the current time of the queues
	 */
	public Instant now() {
		return this.clock.now();
	}

	private Running start(String id) {
		Queue queue = this.context.getBean(Queues.class)
			.find(id)
			.orElseThrow(() -> new IllegalArgumentException("There is no queue '" + id + "'; the ids are "
					+ this.context.getBean(Queues.class).all().stream().map(Queue::id).toList()));
		queue.follow(Directives.NONE);
		queue.starting();
		return new Running(queue, this.clock);
	}

	/**
	 * Moves the clock. Retries, timeouts and pauses that become due happen in their
	 * order.
	 * @param duration how far to move it
	 */
	public void advance(Duration duration) {
		Duration left = duration;
		while (left.compareTo(Duration.ZERO) > 0) {
			Duration step = (left.compareTo(STEP) < 0) ? left : STEP;
			this.clock.advance(step);
			left = left.minus(step);
			settle();
		}
	}

	/** Does all that is due now. */
	private void settle() {
		boolean goesOn = true;
		while (goesOn) {
			this.running.values().forEach(Running::poll);
			this.timer.runDue();
			goesOn = !this.workers.isEmpty();
			while (!this.workers.isEmpty()) {
				this.workers.remove().run();
			}
			// Observers of attempts that timed out run in this pool.
			ForkJoinPool.commonPool().awaitQuiescence(1, TimeUnit.SECONDS);
		}
	}

	@Override
	public void close() {
		this.context.close();
	}

	private final class SimulatedBed implements TestBed {

		@Override
		public AttemptJournal journal() {
			return QueueSimulator.this.journal;
		}

		@Override
		public List<Headers> deadLetters() {
			return QueueSimulator.this.deadLetters.history().stream().map(ProducerRecord::headers).toList();
		}

		@Override
		public void await(BooleanSupplier condition) {
			Duration waited = Duration.ZERO;
			while (!condition.getAsBoolean() && waited.compareTo(PATIENCE) < 0) {
				advance(STEP);
				waited = waited.plus(STEP);
			}
		}

	}

	/** A queue with one partition of its first topic. */
	private static final class Running {

		private final TopicPartition partition;

		/** The other constructor requires Kafka 4. */
		@SuppressWarnings("deprecation")
		private final MockConsumer<byte[], byte[]> kafka = new MockConsumer<>(OffsetResetStrategy.EARLIEST);

		private final Consumer<byte[], byte[]> consumer;

		private final IntakeListener listener = new IntakeListener();

		private final TimeSource clock;

		private long next;

		Running(Queue queue, TimeSource clock) {
			this.clock = clock;
			this.partition = new TopicPartition(queue.topics().subscription().get(0), 0);
			this.consumer = queue.gate(this.kafka, Readers.NONE, false);
			this.consumer.subscribe(List.of(this.partition.topic()), new ConsumerRebalanceListener() {

				@Override
				public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
					// Does not happen here.
				}

				@Override
				public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
					// The queue's consumer has taken note.
				}

			});
			this.kafka.rebalance(List.of(this.partition));
			this.kafka.updateBeginningOffsets(Map.of(this.partition, 0L));
		}

		long send(ProducerRecord<byte[], byte[]> record) {
			this.kafka.addRecord(new ConsumerRecord<>(this.partition.topic(), 0, this.next,
					this.clock.now().toEpochMilli(), TimestampType.CREATE_TIME, sizeOf(record.key()),
					sizeOf(record.value()), record.key(), record.value(), record.headers(), Optional.empty()));
			return this.next++;
		}

		private static int sizeOf(byte @Nullable [] bytes) {
			return (bytes != null) ? bytes.length : -1;
		}

		void poll() {
			ConsumerRecords<byte[], byte[]> polled = this.consumer.poll(Duration.ZERO);
			if (!polled.isEmpty()) {
				this.listener.onMessage(polled, null, this.consumer);
				// The first record waits for a commit: one poll sends it, and the next
				// goes on.
				poll();
				poll();
			}
		}

	}

	/** No container polls, and records wait in memory instead of a side topic. */
	private static final class WithoutBroker implements BeanPostProcessor {

		@Override
		public Object postProcessAfterInitialization(Object bean, String beanName) {
			if (bean instanceof QueueListenerContainerFactory factory) {
				factory.setAutoStartup(false);
			}
			if (bean instanceof QueueSettingsSource source) {
				return (QueueSettingsSource) (definition) -> {
					QueueSettings settings = source.settingsOf(definition);
					return settings.with(settings.outage(),
							new QueueSettings.Retry(settings.retry().rule(), settings.retry().backoff(), null));
				};
			}
			return bean;
		}

	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration
	static class Basics {

	}

}
