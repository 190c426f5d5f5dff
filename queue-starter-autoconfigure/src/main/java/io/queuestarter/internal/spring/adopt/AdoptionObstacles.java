package io.queuestarter.internal.spring.adopt;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ConsumerAwareListenerErrorHandler;
import org.springframework.kafka.listener.ConsumerAwareRebalanceListener;
import org.springframework.kafka.listener.ConsumerSeekAware;
import org.springframework.util.ObjectUtils;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.reflect.PrivateField;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.setting.QueueProperties;

/**
 * Finds the obstacles to adopting a {@code @KafkaListener}: the reasons why it would give
 * other results if it ran as a queue. Each obstacle is a sentence for the user. A
 * listener with an obstacle stays plain, which means that Spring Kafka runs it.
 */
final class AdoptionObstacles {

	private final List<String> found = new ArrayList<>();

	private AdoptionObstacles() {
	}

	private AdoptionObstacles add(boolean applies, String text) {
		if (applies) {
			this.found.add(text);
		}
		return this;
	}

	private AdoptionObstacles addAll(List<String> texts) {
		this.found.addAll(texts);
		return this;
	}

	/**
	 * The obstacles that are known before the listener has a container.
	 * @param hasOwnId whether no other listener or queue has the same id
	 */
	static List<String> ofMethod(Registration listener, boolean hasOwnId) {
		Object errorHandler = PrivateField.LISTENER_ERROR_HANDLER.of(listener.endpoint());
		return new AdoptionObstacles()
			.add(!(listener.ownFactory() instanceof ConcurrentKafkaListenerContainerFactory),
					"Its factory is no ConcurrentKafkaListenerContainerFactory.")
			.add(listener.takes(Consumer.class),
					"It has a Consumer parameter, which only works on the consumer's thread.")
			.add(listener.methodEndpoint().getBean() instanceof ConsumerSeekAware,
					"Its class is a ConsumerSeekAware, and queues do not seek.")
			.add(!ObjectUtils.isEmpty(listener.endpoint().getTopicPartitionsToAssign()),
					"It has 'topicPartitions', and queues get their partitions from the group.")
			.add(listener.methodEndpoint()
				.getTopics()
				.stream()
				.anyMatch((topic) -> !TopicState.toLegalName(topic).equals(topic)),
					"One of its topics has an invalid name.")

			.add(errorHandler instanceof ConsumerAwareListenerErrorHandler,
					"Its 'errorHandler' takes the Consumer, so it may seek.")
			.add(errorHandler != null && listener.isAsync(), "It has an 'errorHandler' and an asynchronous result.")
			.add(!hasOwnId, "Another listener would get the same id; give it an 'id'.").found;
	}

	/**
	 * The obstacles for a listener that only {@code "*"} selects. Listeners with retry
	 * topics or {@code @SendTo} can run as queues, but {@code "*"} leaves them plain in
	 * released versions, and an upgrade must not change that.
	 */
	static List<String> unlessNamed(String id, Registration listener) {
		String how = " To adopt it, name its id: kafka-queue.adopt: \"*, " + id + "\".";
		return new AdoptionObstacles()
			.add(listener.hasRetryTopics(),
					"It has retry topics, by @RetryableTopic or a RetryTopicConfiguration." + how)
			.add(listener.hasSendTo() && !listener.hasRetryTopics(), "It has @SendTo." + how).found;
	}

	/** Ends the adoption of a listener that has obstacles. */
	static void refuse(List<String> obstacles) {
		if (!obstacles.isEmpty()) {
			throw new Refusal(obstacles);
		}
	}

	/** The reason to show for an exception that has ended an adoption. */
	static String ofFailure(Throwable error) {
		if (error instanceof Refusal) {
			return String.valueOf(error.getMessage());
		}
		return (NestedExceptionUtils.getMostSpecificCause(error) instanceof QueueConfigurationException known)
				? known.getDescription() + " " + known.getAction() : "Its set-up could not be read: " + error + ".";
	}

	/**
	 * The obstacles in settings that the application can also change after the adoption.
	 */
	static List<String> ofSettings(PlainListener plain, ConcurrentMessageListenerContainer<?, ?> container) {
		return new AdoptionObstacles().addAll(ContainerSettings.texts(ContainerSettings.Treatment.OBSTACLE, plain))
			.addAll(UnknownSettings.OF_TABLE.obstacles(plain, container))
			.add(plain.properties().getConsumerRebalanceListener() instanceof ConsumerAwareRebalanceListener,
					"Its rebalance listener takes the Consumer, so it may seek or commit.")
			.add(plain.takesBatch() && plain.acknowledgesEach(),
					"It takes batches, and has asyncAcks or an asynchronous result.")
			.add(plain.hasManualMode() && plain.registration().isAsync() && !plain.registration().declaresAsync(),
					"It acknowledges by hand, and may return a future under another type; declare void, CompletableFuture or Mono.").found;
	}

	/**
	 * All obstacles that are known once the listener has its container.
	 * @param all the listeners that are being adopted
	 */
	static List<String> ofContainer(PlainListener plain, boolean followsErrorHandler, List<PlainListener> all) {

		String errorHandler = followsErrorHandler ? ErrorHandlerSettings.obstacleOf(plain.errorHandler()) : null;
		List<String> competitors = all.stream()
			.filter((other) -> !other.equals(plain) && compete(plain, other))
			.map(PlainListener::id)
			.toList();
		return new AdoptionObstacles().addAll(ofSettings(plain, plain.container()))
			.add(errorHandler != null,
					"A queue cannot follow its error handler: " + errorHandler
							+ ". To replace that by the queue's rule for failures, set "
							+ AdoptionReport.prefixOf(plain.id()) + ".retry.rule to queue.")

			.add(plain.container().getClass() != ConcurrentMessageListenerContainer.class,
					"Its factory builds a container of another class.")
			.add(!plain.hasUsableAdapter(), "Its container calls another kind of listener.")
			.add(!competitors.isEmpty(), "It shares its group and a topic with " + competitors
					+ ", so their dead letters and pauses would mix.").found;
	}

	/**
	 * Finds a default dead-letter topic that the application already consumes, because
	 * that listener would unexpectedly get the dead letters.
	 */
	static List<String> ofDeadLetters(PlainListener plain, QueueSettings settings, List<Registration> all) {
		QueueProperties.Dlq dlq = settings.properties().dlq();
		Set<String> taken = plain.topics()
			.stream()
			.map((topic) -> dlq.topic().replace("{topic}", topic))
			.filter((topic) -> all.stream().anyMatch((other) -> other.consumes(topic)))
			.collect(Collectors.toCollection(TreeSet::new));
		return new AdoptionObstacles().add(dlq.enabled() && settings.isDefault("dlq.topic") && !taken.isEmpty(),
				"Its dead letters would go to " + taken + ", which the application consumes. Set "
						+ AdoptionReport.prefixOf(plain.id()) + ".dlq.topic, to that name or another.").found;
	}

	private static boolean compete(PlainListener one, PlainListener other) {
		String servers = ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG;
		return Objects.equals(one.container().getGroupId(), other.container().getGroupId())
				&& !Collections.disjoint(one.topics(), other.topics())
				&& one.property(servers).equals(other.property(servers));
	}

	private static final class Refusal extends RuntimeException {

		Refusal(List<String> obstacles) {
			super(String.join(" ", obstacles));
		}

	}

}
