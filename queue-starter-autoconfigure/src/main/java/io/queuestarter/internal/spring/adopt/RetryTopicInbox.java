package io.queuestarter.internal.spring.adopt;

import java.util.List;
import java.util.Objects;
import java.util.function.Function;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.AcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.DelegatingMessageListener;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.listener.adapter.KafkaBackoffAwareMessageListenerAdapter;
import org.springframework.kafka.support.Acknowledgment;

import io.queuestarter.internal.base.reflect.PrivateField;
import io.queuestarter.internal.spring.inbox.Inbox;
import io.queuestarter.internal.spring.inbox.InboxHandler;
import io.queuestarter.internal.spring.listener.definition.QueueDefinition;

/**
 * Gives the inbox of an adopted listener to the listeners of its retry topics, which stay
 * plain. They call the same method, so their failed calls must roll back, too.
 * <em>Thread-safe.</em>
 *
 * @param adapter calls the method
 * @param group the group of the queue
 * @param known what is known about the method's transactions
 */
record RetryTopicInbox(AcknowledgingConsumerAwareMessageListener<Object, Object> adapter, Inbox inbox, String group,
		InboxHandler known)
		implements
			AcknowledgingConsumerAwareMessageListener<Object, Object>,
			DelegatingMessageListener<MessageListener<Object, Object>> {

	/** Puts the inbox behind the back-off, so that an early record needs no database. */
	@SuppressWarnings("unchecked")
	static void install(Registration retries, MessageListenerContainer container, Inbox inbox, String group) {
		Object listener = PrivateField
			.targetOf(Objects.requireNonNull(container.getContainerProperties().getMessageListener()));
		ReplyTemplate.install(listener, retries);
		Function<Object, MessageListener<?, ?>> guard = (inner) -> new RetryTopicInbox(
				(AcknowledgingConsumerAwareMessageListener<Object, Object>) inner, inbox, group,
				new InboxHandler(QueueDefinition.isolationOf(retries.methods())));
		container.setupMessageListener((listener instanceof KafkaBackoffAwareMessageListenerAdapter<?, ?> backOff)
				? WatchedAdapter.withBackOffOf(backOff, guard.apply(backOff.getDelegate())) : guard.apply(listener));
	}

	@Override
	public MessageListener<Object, Object> getDelegate() {
		return this.adapter;
	}

	@Override
	public void onMessage(ConsumerRecord<Object, Object> record, @Nullable Acknowledgment acknowledgment,
			@Nullable Consumer<?, ?> consumer) {
		ForwardedRecord forwarded = ForwardedRecord.takeFrom(record, this.group);
		try {
			this.inbox.run(List.of(forwarded), this.known, () -> {
				this.adapter.onMessage(record, acknowledgment, consumer);
				return true;
			});
		}
		catch (RuntimeException ex) {
			ForwardedRecord.addHeader(record, forwarded, this.group);
			throw ex;
		}
	}

}
