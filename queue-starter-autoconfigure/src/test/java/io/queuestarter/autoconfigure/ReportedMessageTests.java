package io.queuestarter.autoconfigure;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

import io.queuestarter.QueueListener;
import io.queuestarter.QueuePayloadMask;
import io.queuestarter.QueueRegistry;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What the report topic gets of an exception's message, with an application's settings.
 */
@Tag("broker")
class ReportedMessageTests {

	@ParameterizedTest
	@Cases(value = { "queues, show-payloads=always, true", "health, show-payloads=always, false" },
			variants = { "queues, show-payloads=never, false", "queues, show-payloads=when-authorized, false",
					"queues, show-payloads=when-authorized roles=OPS, true", "health, messages=true, true",
					"queues, show-payloads=always messages=false, false" })
	void messageIsReportedOnlyIfItCanBeShownAndIsMasked(String exposed, String settings, boolean isReported) {
		String topic = Broker.newTopic("messages", 1);
		Broker.send(topic, null, "4111111111111111");
		QueueApp.Builder builder = QueueApp.of(Cards.class)
			.with("topic", topic)
			.with("management.endpoints.web.exposure.include", exposed)
			// Keeps the record waiting.
			.with("kafka-queue.defaults.dlq.enabled", false);
		Stream.of(settings.split(" "))
			.map((setting) -> setting.split("="))
			.forEach((setting) -> builder.with(setting[0].equals("messages")
					? "kafka-queue.defaults.reports.exception-messages" : "kafka-queue.dlq." + setting[0], setting[1]));

		try (QueueApp app = builder.start()) {
			// A report may count the failure before it describes the record.
			String awaited = isReported ? "is declined" : "IllegalStateException";
			QueueApp.eventually().until(() -> reports(topic).stream().anyMatch((report) -> report.contains(awaited)));
		}

		assertThat(reports(topic)).noneMatch((report) -> report.contains("4111111111111111"));
		assertThat(reports(topic).stream().anyMatch((report) -> report.contains("Card **** is declined")))
			.isEqualTo(isReported);
	}

	private static List<String> reports(String topic) {
		return Broker.records("queue-reports-" + topic)
			.stream()
			.flatMap((report) -> Stream.ofNullable(report.value()))
			.map((value) -> new String(value, StandardCharsets.UTF_8))
			.toList();
	}

	@Configuration(proxyBeanMethods = false)
	static class Cards {

		/** A mask may use the starter's beans. */
		@Bean
		QueuePayloadMask mask(QueueRegistry registry) {
			return (queue, part, text) -> text.replaceAll("\\d{16}", "****");
		}

		@QueueListener(id = "cards", topics = "${topic}", groupId = "${topic}")
		void charge(String card) {
			throw new IllegalStateException("Card " + card + " is declined");
		}

	}

}
