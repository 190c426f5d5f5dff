package io.queuestarter.test;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.support.GenericApplicationContext;

import io.queuestarter.QueueRegistry;
import io.queuestarter.QueueTenantRate;
import io.queuestarter.autoconfigure.KafkaQueueProperties;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.handler.AttemptObserver;
import io.queuestarter.internal.engine.queue.Directives;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.runtime.ManualRuntime;
import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.spring.inbox.Inbox;
import io.queuestarter.internal.spring.listener.container.QueueListenerContainerFactory;
import io.queuestarter.internal.spring.listener.definition.QueueSettingsSource;
import io.queuestarter.internal.spring.outbox.Outbox;
import io.queuestarter.internal.spring.send.LaneHeaders;
import io.queuestarter.internal.spring.send.RecordSerializers;
import io.queuestarter.setting.QueueProperties;

/**
 * Runs the queues of some beans without a broker, on the thread of the test. Time is
 * simulated: only {@link #advance} and the {@code await} methods of {@link TestRecord}
 * move it. So a test of an hour of retries takes milliseconds.
 * <p>
 * The settings are those of the test's {@code application.yml}. Not thread-safe. A
 * handler that blocks also blocks the test.
 *
 * @since 0.1.0
 */
public final class QueueSimulator implements AutoCloseable {

	/** Longest time that a record is waited for, on the simulated clock. */
	private static final Duration MAX_WAIT = Duration.ofDays(1);

	private static final Duration STEP = Duration.ofMillis(100);

	/**
	 * The step of a long wait. It must be shorter than a pause that counts as a freeze.
	 */
	private static final Duration LONG_STEP = Duration.ofSeconds(1);

	/** Time without work after which a wait takes long steps. */
	private static final Duration LONG_WAIT = Duration.ofSeconds(100);

	/** Longest time between two polls while a record is waited for. */
	private static final Duration MAX_POLL_PAUSE = Duration.ofSeconds(10);

	/** Most rounds of handlers that may follow each other while no time passes. */
	private static final int MAX_ROUNDS = 100_000;

	/** Longest real time for which a busy common pool holds the simulator up. */
	private static final int MAX_POOL_SECONDS = 30;

	private final ManualClock clock = new ManualClock(TimeSource.SYSTEM.now().truncatedTo(ChronoUnit.MILLIS));

	private final ManualTimer timer = new ManualTimer(this.clock);

	/**
	 * The tasks that the queues would run on worker threads. The test's thread runs them.
	 */
	private final ArrayDeque<Runnable> workers = new ArrayDeque<>();

	private final AttemptJournal journal = new AttemptJournal();

	/** Kafka 3 and 4 have only this constructor in common. */
	private final MockProducer<byte[], byte[]> deadLetters = new MockProducer<>(Cluster.empty(), true, null,
			new ByteArraySerializer(), new ByteArraySerializer());

	private final TestBed testBed;

	private final Map<String, SimulatedConsumer> consumers = new HashMap<>();

	/**
	 * The number of records that wait for their batch to fill, and are not yet polled.
	 */
	private final Map<SimulatedConsumer, Integer> lingering = new HashMap<>();

	/** The end offsets of removed queues, so that no two records get the same offset. */
	private final Map<TopicPartition, Long> usedOffsets = new LinkedHashMap<>();

	private final ConfigurableApplicationContext context;

	private final Queues queues;

	private final RecordSerializers serializers;

	private final SimulatedRows rows = new SimulatedRows(this.clock, this.journal);

	private final SimulatedOutbox outbox;

	/**
	 * Number of dead letters that have already been passed to the dead-letter listeners.
	 */
	private int forwarded;

	/** For how long the simulator has waited since the common pool was last idle. */
	private int poolSeconds;

	private QueueSimulator(Object... beans) {
		this.outbox = Stream.of(beans)
			.filter(SimulatedOutbox.class::isInstance)
			.map(SimulatedOutbox.class::cast)
			.findFirst()
			.orElseGet(SimulatedOutbox::new);
		this.context = new SpringApplicationBuilder(Basics.class).web(WebApplicationType.NONE)
			.lazyInitialization(true)
			.properties("spring.main.banner-mode=off", "spring.main.log-startup-info=false")
			.initializers((created) -> register((GenericApplicationContext) created, beans))
			.run();
		this.serializers = QueueTester.serializersOf(this.context);
		this.queues = this.context.getBean(Queues.class);
		this.queues.onRemoval(this::forget);
		this.testBed = new TestBed(this.journal, this.queues, "a simulated day",
				() -> this.deadLetters.history().stream().map(ProducerRecord::headers).toList(), this::advanceUntil);
		KafkaQueueProperties properties = this.context.getBean(KafkaQueueProperties.class);
		QueueProperties defaults = properties.defaults();
		this.outbox.connect(new Outbox(this.rows, this.serializers,
				new LaneHeaders(this.queues, (defaults != null) ? defaults.lanes() : null),
				properties.propagation().enabled(), (record) -> {
				}, this.context.getEnvironment()
					.getProperty("spring.kafka.producer.properties.max.request.size", Long.class, 1024L * 1024)));
	}

	/**
	 * Starts the queues of some beans.
	 * @param beans objects with {@code @QueueListener} or
	 * {@code @QueueDeadLetterListener} methods, and any {@link SimulatedOutbox} or
	 * {@link QueueTenantRate}
	 * @return a simulator of their queues
	 */
	public static QueueSimulator of(Object... beans) {
		return new QueueSimulator(beans);
	}

	private void register(GenericApplicationContext created, Object... beans) {
		created.registerBean(AttemptObserver.class, () -> this.journal);
		created.registerBean(QueueRuntime.class, () -> {
			QueueRuntime runtime = ManualRuntime.withoutCluster(this.clock, this.timer, this.workers::add,
					(topic, compression) -> this.deadLetters);
			runtime.setTenantRate(created.getBeanProvider(QueueTenantRate.class)::getIfAvailable);
			return runtime;
		});
		created.registerBean(BeanPostProcessor.class, WithoutBroker::new);
		// The check would reject the settings of the application's queues that are not
		// simulated.
		created.addBeanFactoryPostProcessor((factory) -> created.removeBeanDefinition("queueStarterPropertiesCheck"));
		created.addBeanFactoryPostProcessor(
				(factory) -> Stream.of("queueStarterBackgroundTasks", "queueStarterMessagePolicy")
					.forEach(created::removeBeanDefinition));
		created.registerBean(Inbox.class, () -> {
			SimulatedInbox inbox = new SimulatedInbox();
			return new Inbox(inbox, inbox, List::of, this.clock);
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
	 * Gives a record to a queue, which processes it at once. If its handler takes
	 * batches, the record waits until its batch is full, or until the test calls
	 * {@link #advance} or an {@code await} method.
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
		SimulatedConsumer target = this.consumers.computeIfAbsent(queue, this::start);
		return send(target, QueueTester.recordOf(this.serializers, target.firstPartition().topic(), key, payload));
	}

	/**
	 * Gives a record with headers or a schedule to a queue. Its timestamp counts only if
	 * the queue has a {@code max-age}.
	 * @param record a record of the first topic of a queue; count its schedule from
	 * {@link #now()}
	 * @return the record
	 */
	public TestRecord send(ProducerRecord<byte[], byte[]> record) {
		Queue queue = this.queues.all()
			.stream()
			.filter((candidate) -> candidate.topics().subscription().get(0).equals(record.topic()))
			.findFirst()
			.orElseThrow(
					() -> new IllegalArgumentException("'" + record.topic() + "' is not the first topic of any queue"));
		return send(this.consumers.computeIfAbsent(queue.id(), this::start), record);
	}

	private TestRecord send(SimulatedConsumer target, ProducerRecord<byte[], byte[]> record) {
		long offset = target.send(record);
		if (this.lingering.merge(target, 1, Integer::sum) >= target.batchSize()) {
			this.lingering.remove(target);
		}
		runUntilIdle();
		return new TestRecord(this.testBed, target.firstPartition(), offset);
	}

	/**
	 * The simulated time. It starts at the real time.
	 * @return the current time of the queues
	 */
	public Instant now() {
		return this.clock.now();
	}

	/**
	 * The registry, to add queues from code.
	 * @return the registry of the simulated application
	 */
	public QueueRegistry registry() {
		return this.context.getBean(QueueRegistry.class);
	}

	private void forget(Queue removed) {
		SimulatedConsumer consumer = this.consumers.remove(removed.id());
		if (consumer != null) {
			this.usedOffsets.putAll(consumer.endOffsets());
		}
	}

	private SimulatedConsumer start(String id) {
		Queue queue = this.testBed.queue(id);
		queue.pausesAndLimits().applyDirectives(Directives.NONE);
		queue.starting();
		return new SimulatedConsumer(queue, this.clock, this.usedOffsets);
	}

	/**
	 * Moves the clock. Retries, timeouts and pauses that become due happen in their
	 * order.
	 * @param duration how far to move it
	 */
	public void advance(Duration duration) {
		this.lingering.clear();
		runUntilIdle();
		Duration left = duration;
		while (left.compareTo(Duration.ZERO) > 0) {
			Duration step = (left.compareTo(STEP) < 0) ? left : STEP;
			pass(step);
			left = left.minus(step);
			runUntilIdle();
		}
	}

	/** A handler may have sent records, which wait for their batch no longer. */
	private void pass(Duration step) {
		this.clock.advance(step);
		this.lingering.clear();
	}

	/**
	 * Polls, and runs timers and workers, until nothing is left to do at the current
	 * simulated time. Returns whether there was any work.
	 */
	private boolean runUntilIdle() {
		for (int round = 0; round < MAX_ROUNDS; round++) {
			this.consumers.values()
				.stream()
				.filter((consumer) -> !this.lingering.containsKey(consumer))
				.forEach(SimulatedConsumer::poll);
			if (!runDueWork()) {
				return round > 0;
			}
		}
		throw new AssertionError("The queues are not idle after " + MAX_ROUNDS
				+ " rounds without any simulated time, so their handlers seem to send records in a circle. The last call was for "
				+ this.journal.latest());
	}

	/** Runs timers and workers once, and returns whether more work may follow. */
	private boolean runDueWork() {
		this.timer.runDue();
		boolean hasWorked = !this.workers.isEmpty();
		while (!this.workers.isEmpty()) {
			this.workers.remove().run();
		}
		awaitCommonPool();
		return forward() || hasWorked;
	}

	/**
	 * Observers of attempts that timed out run in this pool. The test may also have tasks
	 * there that never end.
	 */
	private void awaitCommonPool() {
		boolean isIdle = ForkJoinPool.commonPool()
			.awaitQuiescence((this.poolSeconds < MAX_POOL_SECONDS) ? 1 : 0, TimeUnit.SECONDS);
		this.poolSeconds = isIdle ? 0 : Math.min(MAX_POOL_SECONDS, this.poolSeconds + 1);
	}

	/**
	 * Moves the clock until a condition holds, for at most a day. Polls take most of the
	 * real time, so they become rare while nothing happens: after a minute without work,
	 * there is one every six seconds. Timers and the outbox still run in each step, so
	 * the steps become longer, too.
	 */
	private void advanceUntil(BooleanSupplier condition) {
		if (!condition.getAsBoolean()) {
			this.lingering.clear();
			runUntilIdle();
		}
		Instant end = now().plus(MAX_WAIT);
		Instant idleSince = now();
		Instant nextPoll = now();
		Instant nextDue = end;
		while (!condition.getAsBoolean() && now().isBefore(end)) {
			boolean isLong = now().isAfter(idleSince.plus(LONG_WAIT)) && now().plus(LONG_STEP).isBefore(nextDue)
					&& now().plus(LONG_STEP).isBefore(end);
			pass(isLong ? LONG_STEP : STEP);
			boolean isDue = !now().isBefore(nextDue);
			boolean isIdlePoll = !isDue && !now().isBefore(nextPoll);
			if (isDue || isIdlePoll || runDueWork()) {
				idleSince = (runUntilIdle() || !isIdlePoll) ? now() : idleSince;
				Duration pause = Duration.between(idleSince, now()).dividedBy(10);
				nextPoll = now().plus((pause.compareTo(MAX_POLL_PAUSE) < 0) ? pause : MAX_POLL_PAUSE);
				nextDue = endOfNextDelay().orElse(end);
			}
		}
	}

	/** A queue with a delay notices only in a poll that a record is due. */
	private Optional<Instant> endOfNextDelay() {
		return this.queues.all()
			.stream()
			.flatMap((queue) -> queue.partitions().stream())
			.flatMap((partition) -> Stream.ofNullable(partition.delayedUntil()))
			.min(Comparator.naturalOrder());
	}

	/**
	 * Passes due outbox records to their queues, and new dead letters to their listeners.
	 * Returns whether there were any.
	 */
	private boolean forward() {
		List<ProducerRecord<byte[], byte[]>> due = this.rows.takeDue();
		due.forEach(this.outbox::addSent);
		due.forEach((record) -> forward(record, (queue) -> true));
		List<ProducerRecord<byte[], byte[]>> written = this.deadLetters.history();
		List<ProducerRecord<byte[], byte[]>> letters = written.subList(this.forwarded, written.size());
		this.forwarded = written.size();
		letters.forEach((letter) -> forward(letter, (queue) -> queue.settings().readsLetters()));
		return !due.isEmpty() || !letters.isEmpty();
	}

	private void forward(ProducerRecord<byte[], byte[]> record, Predicate<Queue> readers) {
		for (Queue queue : this.queues.all()) {
			if (readers.test(queue) && queue.topics().subscription().contains(record.topic())) {
				this.consumers.computeIfAbsent(queue.id(), this::start).send(record);
			}
		}
	}

	@Override
	public void close() {
		this.context.close();
	}

	/**
	 * Keeps the listener containers from starting, and turns side topics off by setting
	 * their name in the retry settings to {@code null}, so that records wait in memory.
	 */
	private static final class WithoutBroker implements BeanPostProcessor {

		@Override
		public Object postProcessAfterInitialization(Object bean, String beanName) {
			if (bean instanceof QueueListenerContainerFactory factory) {
				factory.setAutoStartup(false);
				// An annotation overrides the factory's setting, but not its customizer.
				factory.setContainerCustomizer((container) -> container.setAutoStartup(false));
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
