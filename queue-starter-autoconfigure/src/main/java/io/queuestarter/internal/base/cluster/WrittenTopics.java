package io.queuestarter.internal.base.cluster;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;

/**
 * Describes and creates the topics that queues write to. It acts as the Kafka user of the
 * application's consumers. If that user lacks a permission and the application's
 * producers have other credentials, it tries those. <em>Thread-safe.</em>
 */
public final class WrittenTopics {

	private static final Logger LOGGER = LoggerFactory.getLogger(WrittenTopics.class);

	/** Maximum wait until the brokers know a topic that the controller has created. */
	private static final Duration PROPAGATION_TIMEOUT = Duration.ofSeconds(5);

	private final KafkaUsers users;

	private final Function<KafkaUser, TopicAdmin> admin;

	WrittenTopics(KafkaUsers users, Function<KafkaUser, TopicAdmin> admin) {
		this.users = users;
		this.admin = admin;
	}

	/**
	 * Returns a view for background checks. It answers with a recent denial instead of
	 * repeating the request, because brokers log each denied request.
	 */
	public WrittenTopics withDenialBackoff() {
		return new WrittenTopics(this.users, (user) -> user.topics().withDenialBackoff());
	}

	/** Describes a topic. Its state allows writing if either user may write. */
	public TopicState state(String topic) {
		return Objects.requireNonNull(states(List.of(topic)).get(topic));
	}

	/** Describes topics. A state allows writing if either user may write. */
	public Map<String, TopicState> states(Collection<String> topics) {
		Map<String, TopicState> states = this.admin.apply(this.users.consumer()).states(topics);
		List<String> unwritable = states.values()
			.stream()
			.filter((topic) -> topic.isDenied() || (topic.exists() && !topic.allows(AclOperation.WRITE)))
			.map(TopicState::name)
			.toList();
		if (!unwritable.isEmpty()) {
			try {
				this.users.producer()
					.ifPresent((other) -> this.admin.apply(other)
						.states(unwritable)
						.forEach((name, seen) -> states.merge(name, seen, TopicState::with)));
			}
			catch (ClusterException ex) {
				// No warning here, because the caller reports the permission that the
				// consumers' user lacks.
				LOGGER.debug("Permissions of the application's producers are unknown", ex);
			}
		}
		return states;
	}

	/**
	 * Creates a topic with the first combination of settings that the cluster accepts,
	 * and waits until it can be described.
	 */
	public TopicState create(String topic, int partitions, TopicChoices choices) {
		return this.admin.apply(this.users.consumer())
			.unlessRefused(topic, () -> createAsAllowed(topic, partitions, choices));
	}

	private TopicState createAsAllowed(String topic, int partitions, TopicChoices choices) {
		ClusterException refusal = null;
		for (Map<String, String> choice : choices.all()) {
			Map<String, String> settings = new TreeMap<>(choice);
			Optional<Short> replicas = Optional.ofNullable(settings.remove(TopicChoices.REPLICAS)).map(Short::valueOf);
			try {
				if (create(new NewTopic(topic, Optional.of(partitions), replicas).configs(settings))) {
					LOGGER.info("Created topic '{}' with {} partitions, {} replicas and {}", topic, partitions,
							replicas.map(String::valueOf).orElse("the default number of"), settings);
					if (refusal != null) {
						Map<String, String> refused = new TreeMap<>(choices.best());
						choice.forEach(refused::remove);
						LOGGER.warn("Topic '{}' was created without {}: {}", topic, refused,
								String.valueOf(refusal.getCause()));
					}
				}
				return awaitVisible(topic);
			}
			catch (ClusterException ex) {
				if (!ex.isRefused()) {
					throw ex;
				}
				refusal = (refusal != null) ? refusal : ex;
			}
		}
		throw Objects.requireNonNull(refusal);
	}

	private boolean create(NewTopic topic) {
		try {
			return this.admin.apply(this.users.consumer()).create(topic);
		}
		catch (ClusterException ex) {
			if (!ex.isDenied()) {
				throw ex;
			}
			return this.admin.apply(this.users.producer().orElseThrow(() -> ex)).create(topic);
		}
	}

	private TopicState awaitVisible(String topic) {
		TimeSource time = this.users.consumer().clients().time();
		long deadlineNanos = time.nanoTime() + PROPAGATION_TIMEOUT.toNanos();
		TopicState state = state(topic);
		while (!state.exists()) {
			if (time.nanoTime() - deadlineNanos > 0) {
				throw new ClusterException("describe the new topic '" + topic + "'",
						new UnknownTopicOrPartitionException("The brokers do not know it yet"));
			}
			time.sleep(Duration.ofMillis(20));
			state = state(topic);
		}
		return state;
	}

}
