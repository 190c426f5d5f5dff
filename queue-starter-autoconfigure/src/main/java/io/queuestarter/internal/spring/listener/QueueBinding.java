package io.queuestarter.internal.spring.listener;

import java.lang.reflect.Proxy;
import java.util.List;

import org.apache.kafka.clients.consumer.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.AcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.BatchAcknowledgingConsumerAwareMessageListener;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.engine.delivery.attempt.IdentityRule;
import io.queuestarter.internal.engine.handler.AttemptObserver;
import io.queuestarter.internal.engine.handler.BatchHandlerRunner;
import io.queuestarter.internal.engine.handler.HandlerEnvironment;
import io.queuestarter.internal.engine.handler.HandlerRunner;
import io.queuestarter.internal.engine.handler.RecordFiltering;
import io.queuestarter.internal.engine.handler.decode.RecordDecoder;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.spring.inbox.Inbox;

/**
 * Connects the lanes of one queue to their handlers, and owns what runs before those.
 */
final class QueueBinding implements AutoCloseable {

	private final QueueConsumerFactory consumers;

	private final RecordFiltering screening;

	private final ApplicationBeans application;

	/** Whether the application has no converter that may expect text. */
	private final boolean isOwnConverter;

	/** Binds all lanes to the queue's own handler, whose filter stays with all. */
	QueueBinding(QueueConsumerFactory consumers, Handler handler, ApplicationBeans application,
			boolean isOwnConverter) {
		this.consumers = consumers;
		this.application = application;
		this.isOwnConverter = isOwnConverter;
		this.screening = new RecordFiltering(consumers.interceptors().isEmpty() ? null : consumers.interceptors(),
				handler.filter(), readBefore(queue().settings().inbox()));
		queue().engines().forEach((engine) -> bind(engine, handler));
	}

	private static List<String> readBefore(@Nullable String inbox) {
		return (inbox != null && inbox.startsWith(IdentityRule.HEADER))
				? List.of(QueueSchedule.HEADER, inbox.substring(IdentityRule.HEADER.length()))
				: List.of(QueueSchedule.HEADER);
	}

	Queue queue() {
		return this.consumers.queue();
	}

	void bindLane(String lane, Handler handler) {
		queue().engines()
			.stream()
			.filter((engine) -> engine.lane().equals(lane))
			.forEach((engine) -> bind(engine, handler));
	}

	@SuppressWarnings("unchecked")
	private void bind(LaneEngine engine, Handler handler) {
		Queue queue = queue();
		Object adapter = handler.adapter();
		RecordDecoder decoder = this.consumers.decoders()
			.of(engine.lane(), handler.types().areBinary() && this.isOwnConverter);
		String id = queue.id();
		AttemptObserver observer = this.application.observer();
		if (observer != null) {
			observer.prepare(adapter);
		}
		String part = queue.settings().inbox();
		IdentityRule identities = queue.identities(engine.lane());
		int isolation = QueueDefinition.isolationOf(handler.methods());
		Inbox own = (part != null) ? inbox(id) : null;
		HandlerEnvironment environment = new HandlerEnvironment(id, identities, this.application.hasMdc(), observer);
		if (adapter instanceof BatchAcknowledgingConsumerAwareMessageListener<?, ?>) {
			var batches = (BatchAcknowledgingConsumerAwareMessageListener<Object, Object>) adapter;
			engine.runners()
				.bind(new BatchHandlerRunner(decoder,
						this.screening.guard((own != null) ? own.guard(batches, identities, isolation) : batches),
						guard(id), engine.opener(), environment));
		}
		else {
			var records = (AcknowledgingConsumerAwareMessageListener<Object, Object>) adapter;
			engine.runners()
				.bind(new HandlerRunner(decoder,
						this.screening.guard((own != null) ? own.guard(records, identities, isolation) : records),
						guard(id), engine.opener(), environment));
		}
	}

	private Inbox inbox(String queue) {
		Inbox created = this.application.inbox().get();
		if (created == null) {
			throw new QueueConfigurationException(
					"Queue '" + queue + "' has an inbox, but the application has no database.",
					"Add spring-boot-starter-jdbc or spring-boot-starter-data-jpa and a DataSource, or define a "
							+ "QueueInbox bean and a transaction manager.");
		}
		return created;
	}

	private static Consumer<?, ?> guard(String id) {
		return (Consumer<?, ?>) Proxy.newProxyInstance(QueueBinding.class.getClassLoader(),
				new Class<?>[] { Consumer.class }, (proxy, method, args) -> {
					if (method.getDeclaringClass() == Object.class) {
						return switch (method.getName()) {
							case "equals" -> args != null && proxy == args[0];
							case "hashCode" -> System.identityHashCode(proxy);
							default -> "Consumer of queue '" + id + "', not available to handlers";
						};
					}
					throw new UnsupportedOperationException("Handlers of queue '" + id
							+ "' run outside the consumer thread and must not use the consumer");
				});
	}

	@Override
	public void close() {
		this.consumers.decoders().close();
		this.consumers.interceptors().close();
	}

}
