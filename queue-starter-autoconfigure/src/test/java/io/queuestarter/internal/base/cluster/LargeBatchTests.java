package io.queuestarter.internal.base.cluster;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.testkit.Broker;

import static org.assertj.core.api.Assertions.assertThat;

/** Copies share large requests, but only where the topic and the heap allow that. */
@Tag("broker")
class LargeBatchTests {

	private static final int KAFKAS_BATCH_BYTES = 16 * 1024;

	@Test
	void copiesShareLargeBatches() throws Exception {
		assertThat(largestBatch("large", Map.of(), Map.of())).isGreaterThan(4 * KAFKAS_BATCH_BYTES);
	}

	@Test
	void topicWithALowLimitGetsSmallOnes() throws Exception {
		assertThat(largestBatch("low", Map.of("max.message.bytes", "20000"), Map.of())).isLessThan(KAFKAS_BATCH_BYTES);
	}

	@Test
	void sizeOfTheApplicationApplies() throws Exception {
		assertThat(largestBatch("own", Map.of(), Map.of("batch.size", "10000"))).isLessThan(10_000);
	}

	/** The request timeout gives each test producers of its own. */
	private static double largestBatch(String name, Map<String, String> topicSettings, Map<String, String> properties)
			throws Exception {
		String topic = Broker.newTopic(name, 1, topicSettings);
		Map<String, String> own = new HashMap<>(properties);
		own.put("request.timeout.ms", Integer.toString(20_000 + topicSettings.size()));
		Producer<byte[], byte[]> producer = Broker.cluster(own).producers().of(topic, Compression.CONFIGURED);
		List<Future<RecordMetadata>> writes = Stream
			.generate(() -> producer.send(new ProducerRecord<>(topic, new byte[3_000])))
			.limit(1_000)
			.toList();
		for (Future<RecordMetadata> write : writes) {
			write.get(1, TimeUnit.MINUTES);
		}
		return producer.metrics()
			.entrySet()
			.stream()
			.filter((metric) -> metric.getKey().name().equals("batch-size-max"))
			.mapToDouble((metric) -> (Double) metric.getValue().metricValue())
			.max()
			.orElseThrow();
	}

}
