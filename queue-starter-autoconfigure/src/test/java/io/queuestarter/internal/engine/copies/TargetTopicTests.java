package io.queuestarter.internal.engine.copies;

import java.util.List;
import java.util.Map;
import java.util.Objects;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.engine.copies.Destination.Kind;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

@Tag("broker")
class TargetTopicTests {

	@ParameterizedTest
	@CsvSource(delimiter = '|',
			value = { "DEAD_LETTER | Dead-letter topic | Set another topic with dlq.topic, or set dlq.enabled=false.",
					"SIDE | Side topic | Set another topic with retry.side-topic." })
	@Variant(of = "TargetTopicCheckTests#missingTopicIsNamedByWhatItIsFor")
	void missingTopicIsNamedByWhatItIsFor(Kind kind, String name, String advice) {
		String source = Broker.newTopic("named", 1);

		assertThatExceptionOfType(QueueException.class)
			.isThrownBy(() -> topics(false).ensure(source, source + "-other", kind))
			.withMessageStartingWith(
					name + " '" + source + "-other' does not exist, and dlq.create is false. " + advice)
			.withMessageContaining("--create --topic " + source
					+ "-other --partitions 1 --replication-factor 1 --config cleanup.policy=delete");
	}

	/*
	 * The broker refuses a name that differs from another only by point and underscore.
	 */
	@Test
	void topicThatCannotBeCreatedIsNamedByWhatItIsFor() {
		String source = Broker.newTopic("refused.name", 1);
		String topic = source.replace('.', '_');

		assertThatExceptionOfType(QueueException.class).isThrownBy(() -> topics(true).ensure(source, topic, Kind.SIDE))
			.withMessageStartingWith("Side topic '" + topic + "' does not exist and could not be created: ");
	}

	/*
	 * The topic says so itself, so what the broker says for topics that say nothing does
	 * not matter: in a compacted one records of the same key vanish without being
	 * handled.
	 */
	@ParameterizedTest
	@EnumSource
	void createdTopicIsNotCompactedWhateverTheBrokerSays(Kind kind) throws Exception {
		String source = Broker.newTopic("policy", 1, Map.of(TopicConfig.CLEANUP_POLICY_CONFIG, "compact"));
		String topic = source + "-other";

		topics(true).ensure(source, topic, kind);

		Broker.awaitLeaders(topic, 1);
		ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
		Config config = Objects
			.requireNonNull(Broker.await(Broker.admin().describeConfigs(List.of(resource)).all()).get(resource));
		ConfigEntry policy = config.get(TopicConfig.CLEANUP_POLICY_CONFIG);
		assertThat(policy.value()).isEqualTo("delete");
		assertThat(policy.source()).isEqualTo(ConfigSource.DYNAMIC_TOPIC_CONFIG);
	}

	@Test
	void createdTopicTakesLargerRecordsThanItsSource() throws Exception {
		String source = Broker.newTopic("large", 1);
		String topic = source + "-dlq";

		topics(true).ensure(source, topic, Kind.DEAD_LETTER);

		Broker.awaitLeaders(topic, 1);
		assertThat(maxBytes(topic)).isGreaterThan(maxBytes(source) + 10_000);
	}

	private static long maxBytes(String topic) {
		ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
		Config config = Objects
			.requireNonNull(Broker.await(Broker.admin().describeConfigs(List.of(resource)).all()).get(resource));
		return Long.parseLong(config.get(TopicConfig.MAX_MESSAGE_BYTES_CONFIG).value());
	}

	@ParameterizedTest
	@CsvSource({ "-1, -1", "8640000000, 8640000000", "1000, 604800000" })
	void sideTopicKeepsRecordsAsLongAsTheirSourceAndAtLeastAWeek(String source, String expected) throws Exception {
		String topic = Broker.newTopic("kept", 1, Map.of(TopicConfig.RETENTION_MS_CONFIG, source));

		topics(true).ensure(topic, topic + "-retry", Kind.SIDE);

		Broker.awaitLeaders(topic + "-retry", 1);
		ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic + "-retry");
		ConfigEntry retention = Objects
			.requireNonNull(Broker.await(Broker.admin().describeConfigs(List.of(resource)).all()).get(resource))
			.get(TopicConfig.RETENTION_MS_CONFIG);
		assertThat(retention.value()).isEqualTo(expected);
	}

	/* This broker has no remote storage. */
	@Test
	void topicIsCreatedIfTheBrokerRefusesTheTieringOfItsSource() {
		KafkaCluster cluster = Broker.cluster(Map.of());
		String source = Broker.newTopic("tiered", 1);
		Config tiered = new Config(List.of(new ConfigEntry("remote.storage.enable", "true"),
				new ConfigEntry("local.retention.ms", "3600000"), new ConfigEntry("retention.ms", "-1")));
		TargetTopic side = new TargetTopic(source + "-retry", Kind.SIDE, List.of(source));

		TopicState created = cluster.writtenTopics()
			.create(side.name(), 1,
					side.safety(List.of(cluster.topics().state(source)), Map.of(source, tiered)).choices());

		Config config = cluster.topics().configs(List.of(created)).get(side.name());
		assertThat(List.of("remote.storage.enable", "retention.ms")).map((name) -> config.get(name).value())
			.containsExactly("false", "-1");
	}

	private static CopyTopics topics(boolean create) {
		KafkaCluster cluster = Broker.cluster(Map.of());
		return (source, topic, kind) -> new TargetTopic(topic, kind, List.of(source))
			.ensure(cluster.topics().state(topic), cluster, create ? cluster.writtenTopics() : null);
	}

}
