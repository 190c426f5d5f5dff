package io.queuestarter.internal.spring.listener;

import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.kafka.clients.consumer.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.BatchAcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.listener.RecordInterceptor;
import org.springframework.kafka.support.converter.RecordMessageConverter;

import io.queuestarter.Ordering;
import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.base.cluster.Consumers;
import io.queuestarter.internal.engine.delivery.attempt.Diagnosis;
import io.queuestarter.internal.engine.delivery.attempt.IdentityRule;
import io.queuestarter.internal.engine.handler.AttemptObserver;
import io.queuestarter.internal.engine.handler.BatchHandlerRunner;
import io.queuestarter.internal.engine.handler.HandlerEnvironment;
import io.queuestarter.internal.engine.handler.HandlerRunner;
import io.queuestarter.internal.engine.handler.RecordFiltering;
import io.queuestarter.internal.engine.handler.RecordInterception;
import io.queuestarter.internal.engine.handler.decode.ContentDecoders;
import io.queuestarter.internal.engine.handler.decode.DeserializerCures;
import io.queuestarter.internal.engine.handler.decode.RecordDecoder;
import io.queuestarter.internal.engine.handler.decode.StrictJsonConverter;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.spring.inbox.Inbox;
import io.queuestarter.internal.spring.inbox.InboxHandler;
import io.queuestarter.internal.spring.inbox.InboxIds;
import io.queuestarter.internal.spring.inbox.InboxLookup;
import io.queuestarter.internal.spring.inbox.LaneInbox;
import io.queuestarter.internal.spring.listener.consumer.ApplicationBeans;
import io.queuestarter.internal.spring.listener.consumer.Interceptors;
import io.queuestarter.internal.spring.listener.consumer.QueueConsumerFactory;
import io.queuestarter.internal.spring.listener.definition.QueueDefinition;

/**
 * Connects each lane of one queue to its handler. It builds the chain that a worker
 * thread runs for a record or batch: deserializers, interceptors and filter, inbox, and
 * then the handler. Closing it closes the deserializers and interceptors.
 */
public final class QueueBinding implements AutoCloseable {

	private final QueueConsumerFactory consumers;

	private final MessageListenerContainer container;

	private final @Nullable RecordInterceptor<Object, Object> interceptor;

	private final ApplicationBeans application;

	/**
	 * Volatile; the handler of all lanes that have none of their own. An adopted
	 * {@code @KafkaListener} replaces it before each start.
	 */
	private volatile Handler ownHandler;

	/** The lanes that have a handler of their own. */
	private final Set<String> boundLanes = ConcurrentHashMap.newKeySet();

	/**
	 * Binds all lanes to the queue's own handler. Its filter also applies to lanes that
	 * later get another handler.
	 */
	public QueueBinding(QueueConsumerFactory consumers, MessageListenerContainer container, Handler handler,
			ApplicationBeans application, @Nullable RecordInterceptor<Object, Object> interceptor) {
		this.consumers = consumers;
		this.container = container;
		this.application = application;
		this.ownHandler = handler;
		consumers.wrapWith(handler::wrap);
		this.interceptor = interceptor;
		bindOwn(handler);
	}

	/**
	 * Binds all lanes that have no handler of their own. Any thread may call it while the
	 * queue is stopped.
	 */
	public void bindOwn(Handler handler) {
		queue().engines()
			.stream()
			.filter((engine) -> !this.boundLanes.contains(engine.lane()))
			.forEach((engine) -> bind(engine, handler));
		this.ownHandler = handler;
	}

	private RecordFiltering filteringFor(LaneEngine engine, Handler handler) {
		Interceptors ofConsumers = this.consumers.interceptors();
		if (engine.settings().properties().ordering() == Ordering.LATEST) {
			refuseWithLatest(this.ownHandler.filter() != null, "a filter",
					"Remove it, and let the method return for records that it ignores");
			refuseWithLatest(this.interceptor != null, "the RecordInterceptor of its containerFactory",
					"Set containerFactory to \"none\", or name one without an interceptor");
			refuseWithLatest(!ofConsumers.isEmpty(), "a ConsumerInterceptor for decoded records",
					"Declare it as ConsumerInterceptor<byte[], byte[]>, or add \"interceptor.classes=\" to the listener's properties");
		}
		return new RecordFiltering(ofConsumers.isEmpty() ? null : ofConsumers,
				new RecordInterception(
						handler.callsInterceptors() ? null : TracingAgent.aroundRecords(this.interceptor)),
				this.ownHandler.filter(), headersReadBeforeInterceptors(queue().settings().inbox()), engine.passes(),
				!handler.callsInterceptors());
	}

	private void refuseWithLatest(boolean isPresent, String what, String cure) {
		if (isPresent) {
			throw new QueueConfigurationException(
					"Queue '" + queue().id() + "' has the ordering latest and " + what
							+ ", which may drop the newest record of a key after it has superseded the others.",
					cure + ". Or set ordering to key.");
		}
	}

	/**
	 * The headers that interceptors must not set, because the queue reads them from the
	 * raw record.
	 */
	private static List<String> headersReadBeforeInterceptors(@Nullable String inbox) {
		return (inbox != null && inbox.startsWith(IdentityRule.HEADER))
				? List.of(QueueSchedule.HEADER, inbox.substring(IdentityRule.HEADER.length()))
				: List.of(QueueSchedule.HEADER);
	}

	public Queue queue() {
		return this.consumers.queue();
	}

	/**
	 * Collects the parts with which a dead-letter listener reads this queue's records.
	 * For an adopted listener, the beans are looked up again, because its own have only a
	 * placeholder as their converter.
	 * @param converter replaces the queue's converter, or {@code null}
	 */
	public BoundQueue describe(@Nullable RecordMessageConverter converter, ApplicationBeans.Source source) {
		ApplicationBeans beans = (queue().settings().adopted() != null)
				? source.with(this.application.consumers(), null) : this.application;
		return new BoundQueue(queue(), this.container, beans,
				(converter != null) ? StrictJsonConverter.around(converter, beans.allowsTrailingText())
						: Objects.requireNonNullElse(this.ownHandler.converter(), beans.converter()),
				this.consumers::typeSettings, this.consumers.decoders()::of, this.consumers.interceptors(),
				Set.copyOf(this.boundLanes), this.ownHandler.hasRecoverer(), this.ownHandler.methods());
	}

	public QueueConsumerFactory consumers() {
		return this.consumers;
	}

	public MessageListenerContainer container() {
		return this.container;
	}

	public void bindLane(String lane, Handler handler) {
		this.boundLanes.add(lane);
		queue().engines()
			.stream()
			.filter((engine) -> engine.lane().equals(lane))
			.forEach((engine) -> bind(engine, handler));
	}

	/**
	 * Builds the chain of one lane. A handler with its own error handler, and a
	 * dead-letter listener, get the {@code plain()} decoder, which fails only where
	 * Kafka's consumer would. The "content decoders" show records to operators.
	 */
	private void bind(LaneEngine engine, Handler handler) {
		Queue queue = queue();
		Object adapter = handler.adapter();
		RecordDecoder strict = this.consumers.decoders().of(engine.lane(), handler.needsBytes());
		RecordDecoder decoder = (handler.decidesFailures() || queue.settings().readsLetters()) ? strict.plain()
				: strict;
		engine.decisions().decidesFailures(handler.decidesFailures());
		String id = queue.id();
		engine.setContentDecoders(
				ContentDecoders.of(strict, () -> this.consumers.decoders().ofOperators(handler.needsBytes()),
						handler.methods(), queue.cluster().threads().named("queue-" + id + "-decoder")));
		AttemptObserver observer = handler.observer(this.application.observer());
		if (observer != null) {
			observer.prepare(adapter);
		}
		IdentityRule identities = queue.identities(engine.lane());
		LaneInbox inbox = (queue.settings().inbox() != null) ? inboxOf(engine, handler, identities) : null;
		Diagnosis diagnosis = (handler instanceof AnnotatedHandler) ? new Diagnosis(
				new DeserializerCures(decoder, handler.methods(), queue.settings().properties().batch() != null)::find)
				: Diagnosis.NONE;
		HandlerEnvironment environment = new HandlerEnvironment(id, identities, this.application.hasMdc(), observer,
				engine.poolUser(), diagnosis);
		RecordFiltering filtering = filteringFor(engine, handler);
		Consumer<?, ?> consumer = Consumers.proxy(new WorkerConsumer(queue));
		if (inbox != null) {
			engine.askBeforeExpiry(
					new InboxLookup(inbox.inbox(), inbox.ids(), tenantContext(engine, handler, decoder, consumer)));
		}
		if (adapter instanceof BatchAcknowledgingConsumerAwareMessageListener<?, ?>) {
			var batches = handler.batchListener(engine, environment,
					(inner) -> (inbox != null) ? inbox.guard(inner) : inner);
			var filtered = filtering.wrap(batches);
			var runner = new BatchHandlerRunner(decoder,
					handler.callsInterceptors() ? filtered : TracingAgent.trace(filtered), consumer, engine.opener(),
					environment, engine.newBatchOrder());
			engine.bind((batch) -> runner.run(handler.arrange(batch)));
		}
		else {
			var records = handler.recordListener(engine, inbox);
			engine.bind(new HandlerRunner(decoder, filtering.wrap(records), consumer, engine.opener(), environment));
		}
	}

	/** Null unless an interceptor may choose the inbox's table for each record. */
	@SuppressWarnings("unchecked")
	private @Nullable InterceptedLookup tenantContext(LaneEngine engine, Handler handler, RecordDecoder decoder,
			Consumer<?, ?> consumer) {
		RecordInterceptor<Object, Object> own = handler.interceptor(this.interceptor);
		return (own != null && engine.settings().properties().batch() == null)
				? new InterceptedLookup(decoder, new RecordInterception(own), (Consumer<Object, Object>) consumer,
						engine.settings().retry().rule().classifier())
				: null;
	}

	private LaneInbox inboxOf(LaneEngine engine, Handler handler, IdentityRule identities) {
		Queue queue = queue();
		return new LaneInbox(requireInbox(queue.id()),
				new InboxIds(identities, () -> queue.copyWriter().listenerGroup() != null),
				new InboxHandler(QueueDefinition.isolationOf(handler.methods())),
				engine.decisions()::rejectPartlyCommitted);
	}

	private Inbox requireInbox(String queue) {
		Inbox created = this.application.inbox().get();
		if (created == null) {
			throw new QueueConfigurationException(
					"Queue '" + queue + "' has an inbox, but the application has no database.",
					"Add spring-boot-starter-jdbc or spring-boot-starter-data-jpa and a DataSource, or define a "
							+ "QueueInbox bean and a transaction manager.");
		}
		return created;
	}

	@Override
	public void close() {
		this.consumers.decoders().close();
		this.consumers.interceptors().close();
	}

}
