package io.queuestarter.internal.engine.copies;

import java.lang.reflect.Proxy;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsResult;
import org.apache.kafka.clients.admin.DescribeConfigsResult;
import org.apache.kafka.clients.admin.DescribeTopicsResult;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.internals.KafkaFutureImpl;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.ClientFactory;
import io.queuestarter.internal.base.cluster.Clusters;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.internal.engine.copies.Destination.Kind;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Which topics are created or rejected, with a fake admin client.
 * {@link TargetTopicTests} checks their settings on a broker.
 */
class TargetTopicCheckTests {

	private final FakeTopics topics = new FakeTopics();

	private final KafkaCluster cluster = new Clusters(Map::of, Map::of, this.topics).of(Map.of());

	@ParameterizedTest
	@CsvSource({ "DEAD_LETTER, 3", "SIDE, 3", "FORWARD, 3", "SCHEDULED, 8" })
	void newTopicHasThePartitionsOfItsLargestSourceUnlessItIsASchedule(Kind kind, int partitions) {
		assertThat(ensure("other", kind, true).partitions()).hasSize(partitions);
	}

	@Test
	void existingTopicIsUsedAsItIs() {
		this.topics.partitions.put("other", 1);

		assertThat(ensure("other", Kind.DEAD_LETTER, false).partitions()).hasSize(1);
	}

	@Test
	void scheduleTopicNeedsEightPartitions() {
		this.topics.partitions.put("other", 7);

		assertThatExceptionOfType(QueueException.class).isThrownBy(() -> ensure("other", Kind.SCHEDULED, true))
			.withMessageStartingWith("Schedule topic 'other' has too few partitions")
			.withMessageEndingWith("--alter --topic other --partitions 8");
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', value = { "DEAD_LETTER | Dead-letter topic | dlq.topic, or set dlq.enabled=false.",
			"SIDE | Side topic | retry.side-topic." })
	void missingTopicIsNamedByWhatItIsFor(Kind kind, String name, String advice) {
		assertThatExceptionOfType(QueueException.class).isThrownBy(() -> ensure("other", kind, false))
			.withMessageStartingWith(
					name + " 'other' does not exist, and dlq.create is false. Set another topic with " + advice)
			.withMessageContaining(
					"--create --topic other --partitions 3 --replication-factor 1 --config cleanup.policy=delete");
	}

	@Test
	void topicIsNotCreatedWithoutASource() {
		this.topics.partitions.clear();

		assertThatExceptionOfType(QueueException.class).isThrownBy(() -> ensure("other", Kind.SIDE, true))
			.withMessageContaining("neither does its source");
	}

	@Test
	void deniedCreationNamesThePermission() {
		this.topics.mayCreate = false;

		assertThatExceptionOfType(QueueException.class).isThrownBy(() -> ensure("other", Kind.SIDE, true))
			.withMessageContaining("could not be created: grant this application CREATE on the topic");
	}

	@Test
	void nameMayBeAsLongAsKafkaAllows() {
		assertThat(ensure("x".repeat(249), Kind.SIDE, true).exists()).isTrue();
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> ensure("x".repeat(250), Kind.SIDE, false))
			.withMessageContaining("its name has 250 characters, and Kafka allows 249");
	}

	private TopicState ensure(String name, Kind kind, boolean creates) {
		return new TargetTopic(name, kind, List.of("orders", "trips", "deleted"))
			.ensure(this.cluster.topics().state(name), this.cluster, creates ? this.cluster.writtenTopics() : null);
	}

	private static final class FakeTopics extends ClientFactory {

		private final Map<String, Integer> partitions = new HashMap<>(Map.of("orders", 2, "trips", 3));

		private boolean mayCreate = true;

		FakeTopics() {
			super(QueueThreads.SHARED, TimeSource.SYSTEM);
		}

		@Override
		protected Admin admin(Map<String, Object> properties) {
			return (Admin) Proxy.newProxyInstance(Admin.class.getClassLoader(), new Class<?>[] { Admin.class },
					(proxy, method, args) -> answer(method.getName(), (Collection<?>) args[0]));
		}

		private Object answer(String request, Collection<?> topics) {
			return switch (request) {
				case "describeTopics" -> describe(topics);
				case "createTopics" -> create((NewTopic) topics.iterator().next());
				case "describeConfigs" -> noSettings();
				default -> throw new UnsupportedOperationException(request);
			};
		}

		private DescribeTopicsResult describe(Collection<?> names) {
			Map<String, KafkaFuture<TopicDescription>> answers = names.stream()
				.map(String.class::cast)
				.collect(Collectors.toMap(Function.identity(), this::description));
			return new DescribeTopicsResult(null, answers) {
			};
		}

		private KafkaFuture<TopicDescription> description(String name) {
			if (!this.partitions.containsKey(name)) {
				return failed(new UnknownTopicOrPartitionException(name));
			}
			List<Node> replicas = List.of(Node.noNode());
			return KafkaFuture.completedFuture(new TopicDescription(name, false,
					IntStream.range(0, this.partitions.get(name))
						.mapToObj((number) -> new TopicPartitionInfo(number, Node.noNode(), replicas, replicas))
						.toList()));
		}

		private DescribeConfigsResult noSettings() {
			return new DescribeConfigsResult(Map.of()) {
			};
		}

		private CreateTopicsResult create(NewTopic topic) {
			if (this.mayCreate) {
				this.partitions.put(topic.name(), topic.numPartitions());
			}
			KafkaFuture<CreateTopicsResult.TopicMetadataAndConfig> answer = this.mayCreate
					? KafkaFuture.completedFuture(null) : failed(new TopicAuthorizationException("Denied"));
			return new CreateTopicsResult(Map.of(topic.name(), answer)) {
			};
		}

		private static <T> KafkaFuture<T> failed(Exception error) {
			KafkaFutureImpl<T> answer = new KafkaFutureImpl<>();
			answer.completeExceptionally(error);
			return answer;
		}

	}

}
