package io.queuestarter.internal.base.cluster;

import java.util.HashMap;
import java.util.Map;

import org.junit.jupiter.api.Test;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.ProducerFactory;

import static org.assertj.core.api.Assertions.assertThat;

class LoginWatchTests {

	private static final String JAAS = "sasl.jaas.config";

	private final Map<String, Object> application = new HashMap<>(
			Map.of("bootstrap.servers", "first:9092", JAAS, "old", "ssl.key.password", "old"));

	private final LoginWatch watch = new LoginWatch(this.application, () -> this.application);

	@Test
	void copyGetsChangedAndRemovedCredentialsButKeepsItsTuning() {
		ProducerFactory<?, ?> copy = new DefaultKafkaProducerFactory<>(this.application);
		this.application.put("acks", "0");
		assertThat(this.watch.hasChanged()).isFalse();
		this.application.putAll(Map.of(JAAS, "new", "vault.path", "kafka"));
		this.application.remove("ssl.key.password");

		assertThat(this.watch.hasChanged()).isTrue();
		this.watch.applyTo(copy);

		assertThat(this.watch.hasChanged()).isFalse();
		assertThat(copy.getConfigurationProperties())
			.isEqualTo(Map.of("bootstrap.servers", "first:9092", JAAS, "new", "vault.path", "kafka"));
	}

	@Test
	void credentialsForOtherServersAreIgnored() {
		this.application.putAll(Map.of("bootstrap.servers", "second:9092", JAAS, "new"));

		assertThat(this.watch.hasChanged()).isFalse();
	}

	@Test
	void newTokenInEachReadReplacesNoClient() {
		assertThat(new LoginWatch(Map.of(), () -> Map.of(JAAS, new Object())).hasChanged()).isFalse();
	}

}
