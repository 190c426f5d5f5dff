package io.queuestarter.sample.demo;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.KafkaAdmin;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.sample.trips.Trip;

/**
 * Reads offsets and records from the broker.
 */
@DemoComponent
final class Cluster implements DisposableBean {

	private final Admin admin;

	private final ConsumerFactory<String, String> consumers;

	private final JsonMapper json;

	Cluster(KafkaAdmin kafkaAdmin, ConsumerFactory<String, String> consumers, JsonMapper json) {
		this.consumers = consumers;
		this.json = json;
		this.admin = Admin.create(kafkaAdmin.getConfigurationProperties());
	}

	/** Moves a stopped listener's group to the end of its topic. */
	void skipToEnd(Design design) {
		skipToEnd(design.group(), design.topic());
	}

	/** Moves a stopped group to the end of a topic. */
	void skipToEnd(String group, String topic) {
		OffsetAndMetadata end = new OffsetAndMetadata(end(topic));
		await(this.admin.alterConsumerGroupOffsets(group, Map.of(partition(topic), end)).all());
	}

	/** Committed offset of a listener's group. */
	long committed(Design design) {
		return committed(design.group(), design.topic());
	}

	/** Committed offset of a group, 0 if none. */
	long committed(String group, String topic) {
		OffsetAndMetadata committed = await(this.admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata())
			.get(partition(topic));
		return (committed != null) ? committed.offset() : 0;
	}

	/** Offset after the last record of a topic. */
	long end(String topic) {
		TopicPartition partition = partition(topic);
		return await(this.admin.listOffsets(Map.of(partition, OffsetSpec.latest())).partitionResult(partition))
			.offset();
	}

	/** Ids of the trips in a topic, from an offset on. */
	List<Long> tripsFrom(String topic, long offset) {
		long end = end(topic);
		TopicPartition partition = partition(topic);
		List<Long> trips = new ArrayList<>();
		try (Consumer<String, String> consumer = this.consumers.createConsumer("dead-letter-reader", null)) {
			consumer.assign(List.of(partition));
			consumer.seek(partition, offset);
			while (consumer.position(partition) < end) {
				consumer.poll(Duration.ofSeconds(1))
					.forEach((letter) -> trips.add(this.json.readValue(letter.value(), Trip.class).id()));
			}
		}
		return trips;
	}

	/** Each topic of the demos has one partition. */
	private static TopicPartition partition(String topic) {
		return new TopicPartition(topic, 0);
	}

	private static <T> T await(KafkaFuture<T> answer) {
		try {
			return answer.get(30, TimeUnit.SECONDS);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new IllegalStateException("Interrupted", ex);
		}
		catch (ExecutionException | TimeoutException ex) {
			throw new IllegalStateException("The broker did not answer", ex);
		}
	}

	@Override
	public void destroy() {
		this.admin.close();
	}

}
