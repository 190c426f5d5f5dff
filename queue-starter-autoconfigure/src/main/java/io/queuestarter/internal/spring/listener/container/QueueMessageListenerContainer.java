package io.queuestarter.internal.spring.listener.container;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.ContainerProperties.AckMode;
import org.springframework.kafka.listener.ContainerProperties.AssignmentCommitOption;

import io.queuestarter.internal.control.topics.DelayCheck;
import io.queuestarter.internal.engine.consumer.IntakeListener;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.spring.listener.consumer.QueueConsumerFactory;

/**
 * Spring Kafka's container with the properties that a queue requires, regardless of any
 * customizer. It polls and passes records on, but does not commit.
 */
public class QueueMessageListenerContainer extends ConcurrentMessageListenerContainer<byte[], byte[]> {

	/** Time for the final commit and the consumer's close, in addition to the drain. */
	private static final Duration CLOSE_MARGIN = Duration.ofSeconds(20);

	/** Time between two attempts while the broker denies access. */
	private static final Duration AUTHORIZATION_PAUSE = Duration.ofSeconds(10);

	private final Queue queue;

	private final AtomicInteger createdThreads = new AtomicInteger();

	private final IntakeListener listener = new IntakeListener();

	/** Volatile; set before the container is registered. */
	private volatile @Nullable Runnable firstStartCheck;

	public QueueMessageListenerContainer(QueueConsumerFactory consumers, ContainerProperties properties) {
		super(consumers, properties);
		this.queue = consumers.queue();
	}

	/**
	 * The queues that start before this one must know its consumers, because all share
	 * one limit for heartbeats.
	 */
	@Override
	public void setConcurrency(int concurrency) {
		super.setConcurrency(concurrency);
		if (!isRunning()) {
			this.queue.lanes().heapShare().divideAmong(concurrency);
		}
	}

	/**
	 * Runs a check that may refuse the first start. With auto-startup it runs now, so
	 * that the application fails before any of its listeners has joined a group.
	 */
	void checkBeforeFirstStart(Runnable check) {
		if (isAutoStartup()) {
			check.run();
		}
		else {
			this.firstStartCheck = check;
		}
	}

	@Override
	protected void doStart() {
		if (this.queue.isClosed()) {
			throw new IllegalStateException("Queue '" + this.queue.id()
					+ "' was removed, or its application has closed. To run it again, register it again");
		}
		Runnable check = this.firstStartCheck;
		if (check != null && !this.queue.isStarted()) {
			check.run();
		}
		// Only now has Spring's KafkaAdmin applied the application's topic settings.
		DelayCheck.check(this.queue);
		// Creates the consumers on the calling thread.
		this.queue.cluster().threads().withClassLoader(() -> {
			if (!isRunning()) {
				enforceProperties();
				this.queue.lanes().heapShare().divideAmong(getConcurrency());
				this.queue.consumers().awaitApplicationWhile(mustAwaitApplication());
				this.queue.starting();
			}
			super.doStart();
			return this;
		});
	}

	/**
	 * Only the automatic start waits. If the application starts a queue itself, it wants
	 * the queue to run now.
	 */
	private BooleanSupplier mustAwaitApplication() {
		ApplicationContext context = getApplicationContext();
		if (context == null || !isAutoStartup() || this.queue.isStarted()) {
			return () -> false;
		}
		ApplicationReadiness readiness = context.getBeanProvider(ApplicationReadiness.class).getIfAvailable();
		return () -> readiness != null && readiness.holdsBack(this.queue);
	}

	@Override
	public void pause() {
		whileLocked(() -> {
			this.queue.pausesAndLimits().container().pauseAll(true);
			super.pause();
		});
	}

	@Override
	public void resume() {
		whileLocked(() -> {
			super.resume();
			this.queue.pausesAndLimits().container().pauseAll(false);
		});
	}

	/**
	 * Runs a change under the lifecycle lock, so that container and queue agree if a
	 * pause and a resume race.
	 */
	private void whileLocked(Runnable change) {
		this.lifecycleLock.lock();
		try {
			change.run();
		}
		finally {
			this.lifecycleLock.unlock();
		}
	}

	/**
	 * Creates a consumer thread with the name that Spring Kafka would give it. It is no
	 * daemon, so that it keeps an application without a web server alive.
	 */
	protected final Thread newConsumerThread(Runnable consumer) {
		int index = this.createdThreads.getAndIncrement() % getConcurrency();
		Thread thread = this.queue.cluster().threads().create(this.queue.id() + "-" + index + "-C-1", consumer);
		thread.setDaemon(false);
		return thread;
	}

	/**
	 * Makes the container only poll and pass records on. Its commits, transactions,
	 * interceptors and timers are switched off, because a record is not processed yet
	 * when the container's listener returns.
	 */
	private void enforceProperties() {
		ContainerProperties properties = getContainerProperties();
		this.queue.consumers().setHasRebalanceListener(properties.getConsumerRebalanceListener() != null);
		properties.setMessageListener(this.listener);
		properties.setAckMode(AckMode.MANUAL);
		properties.setAsyncAcks(false);
		properties.setAssignmentCommitOption(AssignmentCommitOption.NEVER);
		properties.setSubBatchPerPartition(false);
		properties.setIdleBetweenPolls(0);
		properties.setKafkaAwareTransactionManager(null);
		properties.setMicrometerEnabled(false);
		properties.setObservationEnabled(false);
		// An adopted @KafkaListener keeps its timeout, because it may stop its own
		// container, and must not wait for its own drain.
		if (this.queue.settings().adopted() == null) {
			properties.setShutdownTimeout(
					this.queue.settings().properties().shutdown().drainTimeout().plus(CLOSE_MARGIN).toMillis());
		}
		if (properties.getAuthExceptionRetryInterval() == null) {
			properties.setAuthExceptionRetryInterval(AUTHORIZATION_PAUSE);
		}
		if (properties.getListenerTaskExecutor() == null) {
			properties.setListenerTaskExecutor(new SimpleAsyncTaskExecutor(this::newConsumerThread));
		}
		super.setCommonErrorHandler(new QueueErrorHandler(this.queue));
		super.setRecordInterceptor(null);
		super.setBatchInterceptor(null);
	}

}
