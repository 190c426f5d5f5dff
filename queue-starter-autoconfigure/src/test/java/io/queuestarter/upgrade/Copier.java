package io.queuestarter.upgrade;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArraySerializer;

import io.queuestarter.testkit.Broker;

/**
 * Stands in for MirrorMaker 2 with its identity policy. Like it, it keeps partitions,
 * retention, timestamps, headers and commit metadata, drops leader epochs, and never
 * lowers or repeats a commit. It rounds commits far down: to the third record, or to the
 * start of a schedule topic.
 */
final class Copier implements AutoCloseable {

	/** The mirror's offsets begin here, so that they differ. */
	private static final int SHIFT = 3;

	private final Admin admin;

	private final KafkaProducer<byte[], byte[]> producer;

	private final Set<String> copied = new HashSet<>();

	Copier(String mirror) {
		Map<String, Object> connection = Map.of("bootstrap.servers", mirror, "max.in.flight.requests.per.connection",
				1);
		this.admin = Admin.create(connection);
		this.producer = new KafkaProducer<>(connection, new ByteArraySerializer(), new ByteArraySerializer());
	}

	/** Copies the matching topics of the shared broker, each only once. */
	void copyTopics(Predicate<String> names) {
		for (String topic : Broker.await(Broker.admin().listTopics().names())) {
			if (names.test(topic) && this.copied.add(topic)) {
				if (!Broker.await(this.admin.listTopics().names()).contains(topic)) {
					create(topic, Broker.partitionsOf(topic));
				}
				Broker.records(topic)
					.forEach((record) -> Broker.await(this.producer.send(new ProducerRecord<>(topic, record.partition(),
							record.timestamp(), record.key(), record.value(), record.headers()))));
			}
		}
	}

	private void create(String topic, int partitions) {
		ConfigResource original = new ConfigResource(ConfigResource.Type.TOPIC, topic);
		Map<String, String> retention = Broker.await(Broker.admin().describeConfigs(List.of(original)).all())
			.get(original)
			.entries()
			.stream()
			.filter((entry) -> entry.source() == ConfigSource.DYNAMIC_TOPIC_CONFIG
					&& entry.name().contains("retention"))
			.collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
		Broker.await(
				this.admin.createTopics(List.of(new NewTopic(topic, partitions, (short) 1).configs(retention))).all());
		if (shiftOf(topic) > 0) {
			for (int filler = 0; filler < SHIFT; filler++) {
				Broker.await(this.producer.send(new ProducerRecord<>(topic, new byte[0])));
			}
			Broker.await(
					this.admin.deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(SHIFT)))
						.all());
		}
	}

	/** A running queue would read the fillers of a side topic. */
	private static int shiftOf(String topic) {
		return topic.contains("-retry") ? 0 : SHIFT;
	}

	void copyGroups(Predicate<String> names) {
		for (String group : Broker.groups("").stream().filter(names).toList()) {
			Map<TopicPartition, OffsetAndMetadata> before = commits(this.admin, group);
			commits(Broker.admin(), group).forEach((partition, commit) -> {
				long offset = shiftOf(partition.topic())
						+ Math.min(partition.topic().endsWith("-scheduled") ? 0 : 2, commit.offset());
				if (this.copied.contains(partition.topic()) && Broker.end(partition) > 0
						&& (!before.containsKey(partition) || before.get(partition).offset() < offset)) {
					Broker.await(
							this.admin
								.alterConsumerGroupOffsets(group,
										Map.of(partition, new OffsetAndMetadata(offset, commit.metadata())))
								.all());
				}
			});
		}
	}

	private static Map<TopicPartition, OffsetAndMetadata> commits(Admin cluster, String group) {
		return Broker.await(cluster.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata());
	}

	@Override
	public void close() {
		this.producer.close();
		this.admin.close();
	}

}
