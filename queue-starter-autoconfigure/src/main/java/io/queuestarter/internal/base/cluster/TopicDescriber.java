package io.queuestarter.internal.base.cluster;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Supplier;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.internals.KafkaFutureImpl;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.repeatable.OrderedCopy;

/**
 * Describes topics with few requests, for checks that repeat. <em>Thread-safe.</em>
 * <p>
 * Kafka's client needs two requests to describe a topic by name, but one by id. So this
 * class remembers the ids, and asks by name only if an id is unknown or rejected. It also
 * caches the cluster's id, because a topic that still has its id is the same topic in the
 * same cluster.
 */
final class TopicDescriber {

	/** The last known id of each topic, by name. */
	private final Map<String, Uuid> ids = new ConcurrentHashMap<>();

	private final RequestBatcher<TopicDescription> batcher = new RequestBatcher<>();

	/**
	 * The cached id of the cluster. Volatile; cleared whenever a topic is described by
	 * name, because its id may be new.
	 */
	private volatile @Nullable KafkaFuture<String> clusterId;

	/** Requests descriptions, in one batch with those of other callers. Never blocks. */
	Map<String, KafkaFuture<TopicDescription>> describe(Admin admin, Collection<String> topics,
			DescribeTopicsOptions options) {
		return this.batcher.ask(topics, Objects.requireNonNullElse(options.timeoutMs(), 0),
				(all) -> request(admin, all, options));
	}

	private Map<String, KafkaFuture<TopicDescription>> request(Admin admin, Collection<String> topics,
			DescribeTopicsOptions options) {
		Map<Uuid, String> known = new HashMap<>();
		topics.forEach((topic) -> Optional.ofNullable(this.ids.get(topic)).ifPresent((id) -> known.put(id, topic)));
		Set<String> others = new HashSet<>(topics);
		others.removeAll(OrderedCopy.of(known.values()));
		Map<String, KafkaFuture<TopicDescription>> answers = byName(admin, others, options);
		if (!known.isEmpty()) {
			Map<Uuid, KafkaFuture<TopicDescription>> byId = admin
				.describeTopics(TopicCollection.ofTopicIds(known.keySet()), options)
				.topicIdValues();
			known.forEach(
					(id, topic) -> answers.put(topic, after(Objects.requireNonNull(byId.get(id)), (answer, error) -> {
						if (error == null || error instanceof TimeoutException) {
							return answer;
						}
						this.ids.remove(topic, id);
						return Objects.requireNonNull(byName(admin, Set.of(topic), options).get(topic));
					})));
		}
		return answers;
	}

	private Map<String, KafkaFuture<TopicDescription>> byName(Admin admin, Set<String> topics,
			DescribeTopicsOptions options) {
		Map<String, KafkaFuture<TopicDescription>> answers = new HashMap<>();
		if (!topics.isEmpty()) {
			admin.describeTopics(topics, options)
				.topicNameValues()
				.forEach((topic, answer) -> answers.put(topic,
						after(answer.thenApply(this::rememberId), (noted, error) -> answer)));
		}
		return answers;
	}

	private TopicDescription rememberId(TopicDescription topic) {
		this.clusterId = null;
		if (!Uuid.ZERO_UUID.equals(topic.topicId())) {
			this.ids.put(topic.name(), topic.topicId());
		}
		return topic;
	}

	/**
	 * Returns the id of the cluster, once the given descriptions have arrived. Never
	 * blocks.
	 * @param request asks for the id if none is cached
	 */
	KafkaFuture<String> clusterId(Collection<KafkaFuture<TopicDescription>> answers,
			Supplier<KafkaFuture<String>> request) {
		return after(KafkaFuture.allOf(answers.toArray(KafkaFuture<?>[]::new)), (all, error) -> {
			KafkaFuture<String> last = this.clusterId;
			KafkaFuture<String> current = (last != null && !last.isCompletedExceptionally()) ? last : request.get();
			this.clusterId = current;
			return current;
		});
	}

	/**
	 * Continues with a second future when the first has succeeded or failed. {@code
	 * KafkaFuture} has no such method.
	 */
	private static <F, T> KafkaFuture<T> after(KafkaFuture<F> first,
			BiFunction<KafkaFuture<F>, @Nullable Throwable, KafkaFuture<T>> next) {
		KafkaFutureImpl<T> result = new KafkaFutureImpl<>();
		KafkaFuture<F> unused = first.whenComplete((ignored, error) -> {
			KafkaFuture<T> unusedNext = next.apply(first, error).whenComplete((value, failure) -> {
				if (failure != null) {
					result.completeExceptionally(failure);
				}
				else {
					result.complete(value);
				}
			});
		});
		return result;
	}

}
