package io.queuestarter.sample;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.regex.Pattern;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

import io.queuestarter.sample.trips.PaymentProvider;
import io.queuestarter.sample.trips.Trip;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Dashboard and alerts use only meters that the service has.
 */
@SpringBootTest(properties = { "management.prometheus.metrics.export.enabled=true",
		"spring.kafka.bootstrap-servers=${spring.embedded.kafka.brokers}",
		"spring.kafka.producer.value-serializer=org.springframework.kafka.support.serializer.JacksonJsonSerializer" })
@EmbeddedKafka(topics = "trips-queue")
@Tag("broker")
class DashboardTests {

	private static final Pattern METER = Pattern.compile("kafka_queue_[a-z_]+");

	private static final Pattern VALUE = Pattern.compile("(?:outcome|kind)=\\\\?\"[a-z_]+");

	@Autowired
	private KafkaTemplate<String, Trip> kafka;

	@Autowired
	private PrometheusMeterRegistry registry;

	@MockitoBean
	private PaymentProvider provider;

	@Test
	void dashboardHasTheQueryForRecoveredRecordsThatPromtoolTests() throws IOException {
		Path folder = Path.of("..", "src", "dashboards");
		String query = Files.readString(folder.resolve("alerts-test.yml"))
			.replaceFirst("(?s).*expr: (sum[^\n]*recovered_total[^\n]*).*", "$1");

		assertThat(Files.readString(folder.resolve("grafana.json"))
			.replace("\\", "")
			.replaceAll("\\$(job|queue)", ".*")
			.replace("$__rate_interval", "5m")).contains(query);
	}

	@ParameterizedTest
	@ValueSource(strings = { "grafana.json", "alerts.yml" })
	void allMetersExist(String file) throws IOException {
		this.kafka.send("trips-queue", new Trip(1, "visa", 12_50, Instant.EPOCH));
		String scrape = Awaitility.await()
			.atMost(Duration.ofSeconds(30))
			.until(this.registry::scrape, (text) -> text.contains("kafka_queue_process_seconds_sum"));
		String rules = Files.readString(Path.of("..", "src", "dashboards", file));

		// ProxyJarTests finds the meter of the proxy.
		assertThat(METER.matcher(rules).results())
			.filteredOn((meter) -> !meter.group().equals("kafka_queue_proxy_configuration_refused"))
			.isNotEmpty()
			.allSatisfy((meter) -> assertThat(scrape).contains("\n" + meter.group()));
		assertThat(VALUE.matcher(rules).results())
			.allSatisfy((value) -> assertThat(scrape).contains(value.group().replace("\\", "")));
	}

}
