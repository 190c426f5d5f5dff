package io.queuestarter.internal.base.cluster;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.thread.QueueThreads;

import static org.assertj.core.api.Assertions.assertThat;

class ClientPropertiesTests {

	@Test
	void sizeOfACopyIsLeftToTheBrokerByDefault() {
		assertThat(producer(Map.of())).containsEntry("max.request.size", Integer.MAX_VALUE)
			.containsEntry("buffer.memory", 64L * 1024 * 1024);
	}

	@ParameterizedTest
	@CsvSource({ "max.request.size, 1000", "buffer.memory, 1000000", "buffer.memory, 100000000",
			"request.timeout.ms, 60000", "connections.max.idle.ms, 180000", "enable.idempotence, false" })
	void limitsOfTheApplicationApply(String name, String value) {
		assertThat(producer(Map.of(name, value))).containsEntry(name, value);
	}

	@Test
	void deliveryMayTakeLongerThanARequest() {
		assertThat(producer(Map.of("request.timeout.ms", "60000"))).containsEntry("delivery.timeout.ms", 70_000);
	}

	@Test
	void settingsThatEndangerCopiesDoNotApply() {
		Map<String, Object> application = Map.of("acks", "0", "retries", 0, "transactional.id", "tx",
				"interceptor.classes", "Mine", "partitioner.class", "Mine");

		assertThat(ClientProperties.producer(application, application, "test")).containsEntry("acks", "all")
			.doesNotContainKeys("retries", "transactional.id", "interceptor.classes", "partitioner.class");
	}

	@Test
	void propertiesOfPlugInsReachEveryClient() {
		Map<String, Object> consumer = Map.of("config.providers.vault.class", "Vault", "group.id", "billing");

		assertThat(List.of(ClientProperties.admin(consumer), ClientProperties.reader(consumer),
				ClientProperties.producer(consumer, Map.of(), "test")))
			.allSatisfy((client) -> assertThat(client).containsKey("config.providers.vault.class")
				.doesNotContainKey("group.id"));
	}

	@Test
	void readersFetchNoMoreThanTheApplication() {
		assertThat(ClientProperties.reader(Map.of("max.poll.records", "5", "fetch.max.bytes", 1000)))
			.containsEntry("max.poll.records", 5)
			.containsEntry("fetch.max.bytes", 1000);
	}

	@Test
	void queuesShareClientsUnlessTheyConnectDifferently() {
		try (Clusters clusters = new Clusters(() -> Map.of("bootstrap.servers", List.of("b:1", "a:1")), Map::of,
				new ClientFactory(QueueThreads.SHARED, TimeSource.SYSTEM))) {
			KafkaCluster common = clusters.of(Map.of());

			assertThat(clusters.of(Map.of("max.poll.records", "5", "client.id", "mine"))).isSameAs(common);
			assertThat(clusters.of(Map.of("sasl.jaas.config", "other"))).isNotSameAs(common);
			assertThat(clusters.of(Map.of("bootstrap.servers", "a:1, b:1")).address()).isEqualTo(common.address());
		}
	}

	@Test
	void limitOfAListenerOverridesThatOfTheProducers() {
		assertThat(producer(
				ClientProperties.withListenerTuning(Map.of("max.request.size", "1"), Map.of("max.request.size", "2"))))
			.containsEntry("max.request.size", "2");
	}

	@ParameterizedTest
	@CsvSource({ "a:1, , false", "a:1, SASL_PLAINTEXT, false", "b:1, , false", "a:1, SASL_SSL, true" })
	void producerIsASecondUserOnlyIfItsProtocolFits(String address, String protocol, boolean expected) {
		Map<String, Object> consumer = Map.of("bootstrap.servers", "a:1", "security.protocol", "SASL_SSL",
				"sasl.jaas.config", "reader");
		Map<String, Object> producer = new HashMap<>(Map.of("bootstrap.servers", address));
		producer.computeIfAbsent("security.protocol", (name) -> protocol);

		assertThat(new KafkaUsers(
				new KafkaUser(consumer, () -> consumer, new ClientFactory(QueueThreads.SHARED, TimeSource.SYSTEM)),
				() -> producer, false)
			.producer()
			.isPresent()).isEqualTo(expected);
	}

	private static Map<String, Object> producer(Map<String, Object> application) {
		return ClientProperties.producer(Map.of(), application, "test");
	}

}
