package io.queuestarter.internal.spring.adopt;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.BatchInterceptor;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ConsumerAwareRebalanceListener;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.RecordInterceptor;

import io.queuestarter.internal.base.reflect.PrivateField;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.spring.listener.Handler;
import io.queuestarter.internal.spring.listener.consumer.QueueConsumerFactory;
import io.queuestarter.internal.spring.listener.container.QueueMessageListenerContainer;

/**
 * The container that Spring Kafka's registry holds for an adopted listener, a
 * {@code @KafkaListener} that runs as a queue. It polls for the queue. But its getters
 * and setters delegate to the <em>plain container</em>, which the listener's own factory
 * has built and which never starts. So the application sees and changes its own settings,
 * not those that the queue needs for polling. As in Spring Kafka, a change applies from
 * the next start. <em>Thread-safe.</em>
 */
@SuppressWarnings("unchecked")
final class AdoptedContainer extends QueueMessageListenerContainer {

	private final PlainListener plain;

	private final ConcurrentMessageListenerContainer<byte[], byte[]> plainContainer;

	private final Queue queue;

	private final SettingChanges changes;

	private final AtomicReference<@Nullable WorkerContext> workerContext = new AtomicReference<>();

	/**
	 * Volatile; the thread that is building or starting this container. For that thread,
	 * the getters return the settings for polling, because the superclass reads them.
	 */
	private volatile @Nullable Thread configuringThread = Thread.currentThread();

	/** Volatile; replaces the queue's handler. Set once before the first start. */
	private volatile @Nullable Consumer<Handler> binder;

	AdoptedContainer(QueueConsumerFactory consumers, ContainerProperties properties, AdoptedHandler handler,
			List<String> obstaclesWithoutRecoverer, ApplicationContext context) {
		super(consumers, properties);
		this.plain = handler.plain();
		this.plainContainer = (ConcurrentMessageListenerContainer<byte[], byte[]>) this.plain.container();
		this.queue = consumers.queue();
		this.changes = new SettingChanges(handler, this.queue, obstaclesWithoutRecoverer, context);
		setApplicationContext(context);
		setBeanName(this.plainContainer.getListenerId());
		setPhase(this.plainContainer.getPhase());
		setAutoStartup(this.plainContainer.isAutoStartup());
		setChangeConsumerThreadName(this.plainContainer.isChangeConsumerThreadName());
		setThreadNameSupplier(this.plainContainer.getThreadNameSupplier());
		setAlwaysClientIdSuffix((Boolean) PrivateField.CLIENT_ID_SUFFIX.required(this.plainContainer));
		setTopicCheckTimeout((Integer) PrivateField.TOPIC_CHECK_TIMEOUT.required(this.plainContainer));
		Optional.ofNullable(this.plainContainer.getMainListenerId()).ifPresent(this::setMainListenerId);
		super.setApplicationEventPublisher(
				Objects.requireNonNullElse(this.plainContainer.getApplicationEventPublisher(), context));
		ContainerSettings.copy(this.plain.properties(), super.getContainerProperties());
		super.getContainerProperties().setGroupId(this.queue.group());
	}

	/**
	 * Finishes the adoption. It changes the plain container, so call it only when nothing
	 * can prevent the adoption any more.
	 * @param handlers replaces the queue's handler
	 */
	void complete(Consumer<Handler> handlers) {
		this.binder = handlers;
		this.configuringThread = null;
		this.plain.properties().setGroupId(this.queue.group());
		this.plain.properties().setKafkaConsumerProperties(this.plain.overrides());
		this.plainContainer.setApplicationEventPublisher(Objects.requireNonNull(super.getApplicationEventPublisher()));
		this.changes.log();
	}

	@Override
	protected void doStart() {
		AdoptedHandler handler = this.changes.read(this);
		Objects.requireNonNull(this.binder).accept(handler);
		applyPlainSettings(handler);
		this.configuringThread = Thread.currentThread();
		try {
			super.doStart();
		}
		finally {
			this.configuringThread = null;
		}
	}

	/**
	 * Copies the current settings of the plain container to the container that polls, and
	 * to the queue. Events pass through {@link ContainerEvents}, because polls no longer
	 * show whether the listener is idle or hangs.
	 */
	private void applyPlainSettings(AdoptedHandler handler) {
		ContainerProperties from = this.plain.properties();
		ContainerProperties to = super.getContainerProperties();
		ContainerSettings.copy(from, to);
		to.setKafkaConsumerProperties(this.plain.overrides());
		ConsumerRebalanceListener listener = from.getConsumerRebalanceListener();
		if (listener != null) {
			to.setConsumerRebalanceListener(expectsOneThread(listener) ? handler.calls()
				.betweenCalls(listener, Objects.requireNonNull(this.queue.settings().adopted()).rebalanceTimeout())
					: listener);
		}
		ExecutorDecorators decorators = handler.decorators();
		to.setListenerTaskExecutor(new SimpleAsyncTaskExecutor(
				(ThreadFactory) (consumer) -> newConsumerThread(decorators.decorate(consumer))));
		to.setNoPollThreshold(ContainerEvents.EACH_CHECK);
		super.setApplicationEventPublisher(new ContainerEvents(
				Objects.requireNonNull(this.plainContainer.getApplicationEventPublisher()), this.queue, handler.calls(),
				(long) (from.getPollTimeout() * (double) from.getNoPollThreshold())));
		super.setConcurrency(getConcurrency());
		WorkerContext context = new WorkerContext(decorators,
				this.queue.cluster().threads().named("queue-" + this.queue.id() + "-context"), this.queue::fail);
		this.queue.followContainer(getConcurrency(), context);
		Optional.ofNullable(this.workerContext.getAndSet(context)).ifPresent(WorkerContext::close);
	}

	@Override
	public void destroy() {
		super.destroy();
		Optional.ofNullable(this.workerContext.get()).ifPresent(WorkerContext::close);
	}

	/**
	 * Whether the rebalance listener may rely on never running during a call of the
	 * listener. That is so if the container's concurrency is 1, and the queue's slots are
	 * derived from it ({@code settings().concurrency()} is 0 if {@code max-in-flight} is
	 * configured instead). With more than one call at a time, the application's code is
	 * thread-safe already.
	 * <p>
	 * Two kinds of rebalance listener are left alone: Spring Kafka's default, which only
	 * logs, and those that take the consumer, because the wrapper would not pass it on.
	 */
	private boolean expectsOneThread(ConsumerRebalanceListener listener) {
		boolean onlyLogs = listener.getClass().getNestHost() == AbstractMessageListenerContainer.class;
		return getConcurrency() == 1 && this.queue.settings().concurrency() > 0 && !onlyLogs
				&& !(listener instanceof ConsumerAwareRebalanceListener);
	}

	@Override
	protected void doStop(Runnable callback, boolean normal) {
		super.getContainerProperties().setShutdownTimeout(this.plain.properties().getShutdownTimeout());
		super.doStop(callback, normal);
	}

	private boolean isConfiguringThread() {
		return Thread.currentThread().equals(this.configuringThread);
	}

	@Override
	public ContainerProperties getContainerProperties() {
		return isConfiguringThread() ? super.getContainerProperties() : this.plain.properties();
	}

	@Override
	public void setupMessageListener(Object listener) {
		this.plainContainer.setupMessageListener(listener);
	}

	@Override
	public @Nullable CommonErrorHandler getCommonErrorHandler() {
		return isConfiguringThread() ? super.getCommonErrorHandler() : this.plainContainer.getCommonErrorHandler();
	}

	@Override
	public void setCommonErrorHandler(@Nullable CommonErrorHandler handler) {
		this.plainContainer.setCommonErrorHandler(handler);
	}

	@Override
	public @Nullable RecordInterceptor<byte[], byte[]> getRecordInterceptor() {
		return isConfiguringThread() ? null
				: (RecordInterceptor<byte[], byte[]>) PrivateField.CONTAINER_INTERCEPTOR.of(this.plainContainer);
	}

	@Override
	public void setRecordInterceptor(@Nullable RecordInterceptor<byte[], byte[]> interceptor) {
		this.plainContainer.setRecordInterceptor(interceptor);
	}

	@Override
	public @Nullable BatchInterceptor<byte[], byte[]> getBatchInterceptor() {
		return isConfiguringThread() ? null
				: (BatchInterceptor<byte[], byte[]>) PrivateField.CONTAINER_BATCH_INTERCEPTOR.of(this.plainContainer);
	}

	@Override
	public void setBatchInterceptor(@Nullable BatchInterceptor<byte[], byte[]> interceptor) {
		this.plainContainer.setBatchInterceptor(interceptor);
	}

	@Override
	public void setApplicationEventPublisher(ApplicationEventPublisher publisher) {
		this.plainContainer.setApplicationEventPublisher(publisher);
	}

	@Override
	public int getConcurrency() {
		return this.plainContainer.getConcurrency();
	}

	@Override
	public void setConcurrency(int concurrency) {
		this.plainContainer.setConcurrency(concurrency);
	}

	@Override
	public byte @Nullable [] getListenerInfo() {
		return this.plainContainer.getListenerInfo();
	}

	@Override
	public void setListenerInfo(byte @Nullable [] info) {
		this.plainContainer.setListenerInfo(info);
	}

}
