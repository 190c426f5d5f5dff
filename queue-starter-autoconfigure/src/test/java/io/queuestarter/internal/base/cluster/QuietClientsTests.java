package io.queuestarter.internal.base.cluster;

import java.util.Map;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.config.ConfigException;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Fails if a new version of Kafka lacks a constructor that keeps clients quiet. */
class QuietClientsTests {

	private static final Map<String, Object> PROPERTIES = Map.of("bootstrap.servers", "localhost:1", "client.id",
			"quiet-client");

	@Test
	void thisVersionOfKafkaHasTheConstructors() {
		try (Admin admin = QuietClients.admin(PROPERTIES);
				Consumer<byte[], byte[]> consumer = QuietClients.consumer(PROPERTIES);
				Producer<byte[], byte[]> producer = QuietClients.producer(PROPERTIES)) {
			assertThat(admin).isNotNull();
			assertThat(consumer).isNotNull();
			assertThat(producer).isNotNull();

		}
	}

	@Test
	void badSettingFailsAsWithKafkasOwnConstructor() {
		Map<String, Object> bad = Map.of("bootstrap.servers", "localhost:1", "request.timeout.ms", "soon");

		assertThatExceptionOfType(ConfigException.class).isThrownBy(() -> QuietClients.admin(bad));
		assertThatExceptionOfType(ConfigException.class).isThrownBy(() -> QuietClients.consumer(bad));
		assertThatExceptionOfType(ConfigException.class).isThrownBy(() -> QuietClients.producer(bad));
	}

}
