package io.queuestarter;

import java.util.ArrayList;
import java.util.List;

import ch.qos.logback.classic.Level;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Value;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.LogLines;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * However many records fail, the log says so in a handful of lines.
 */
@Tag("broker")
class LogVolumeTests {

	@Test
	void thousandFailuresThatAreTriedAgainLogNothing() {
		String topic = Broker.newTopic("log-retries", 1);

		try (QueueApp app = QueueApp.of(Failing.class).with("topic", topic).with("attempts", "1").start();
				LogLines lines = LogLines.of("io.queuestarter", Level.INFO)) {
			Broker.sendNumbers(topic, 1, 2000);
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 2000);

			assertThat(app.queue("failing").outcomes().retriedCount()).isEqualTo(1000);
			assertThat(lines.textsFrom(Level.WARN)).hasSizeBetween(1, 2)
				.allSatisfy((line) -> assertThat(line).contains("Queue 'failing': " + topic + "-0@",
						" attempt 1 failed with java.lang.IllegalStateException at ", "; next attempt in "));
			assertThat(lines.textsFrom(Level.INFO))
				.filteredOn((line) -> line.contains(" io.queuestarter.") && !line.contains("Created topic"))
				.hasSizeLessThan(4);
		}
	}

	@Test
	@Variant(of = "thousandFailuresThatAreTriedAgainLogNothing")
	void thousandDeadLettersLogAHandfulOfLines() {
		String topic = Broker.newTopic("log-letters", 1);

		try (QueueApp app = QueueApp.of(Failing.class).with("topic", topic).with("attempts", "10").start();
				LogLines lines = LogLines.of("io.queuestarter", Level.INFO)) {
			Broker.sendNumbers(topic, 1, 2000);
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 2000);

			assertThat(app.queue("failing").copyWriter().counts().published()).isEqualTo(1000);
			assertThat(lines.textsFrom(Level.WARN)).hasSizeBetween(2, 7)
				.filteredOn((line) -> !line.contains("RECORDS_FAILING of queue 'failing'"))
				.allSatisfy(
						(line) -> assertThat(line).contains("Queue 'failing': ", "java.lang.IllegalStateException at "))
				.anySatisfy((line) -> assertThat(line).contains("moved to '" + topic + "-dlq' after 10 attempts"));
			assertThat(lines.stacks(Level.WARN)).isZero();
		}
	}

	@Test
	void eachClientLogsItsSettingsOnceAndWithoutPasswords() {
		String topic = Broker.newTopic("log-start", 1);
		Broker.send(topic, null, "1");
		List<LogLines> opened = new ArrayList<>();

		try (QueueApp app = QueueApp.of(Quiet.class)
			.with("topic", topic)
			.with("spring.kafka.ssl.key-password", "key-secret")
			.with("spring.kafka.properties.basic.auth.user.info", "registry-secret")
			.prepare((context) -> opened.add(LogLines.of("org.apache.kafka", Level.INFO)))
			.start(); LogLines lines = opened.get(0)) {
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 1);
			Broker.awaitLeaders(topic + "-dlq", 1);
			QueueApp.eventually()
				.until(() -> lines.textsFrom(Level.INFO)
					.stream()
					.anyMatch((line) -> line.contains("clientId=queue-reports")));
			app.close();

			// Each has a hundred lines. Readers of reports and notices start when needed.
			assertThat(lines.textsFrom(Level.INFO)).filteredOn((line) -> line.contains("Config values:"))
				.hasSizeLessThanOrEqualTo(5)
				.allSatisfy((line) -> assertThat(line).contains("ssl.key.password = [hidden]"))
				.filteredOn((line) -> !line.contains("client.id = queue-dead-letter-reader"))
				.satisfiesExactlyInAnyOrder((line) -> assertThat(line).contains("group.id = " + topic),
						(line) -> assertThat(line).contains("client.id = queue-topics"),
						(line) -> assertThat(line).contains("client.id = queue-reports"));
			assertThat(lines.textsFrom(Level.INFO)).noneMatch((line) -> line.contains("-secret"));
		}
	}

	static class Quiet {

		@QueueListener(topics = "${topic}", groupId = "${topic}")
		void handle(String value) {
		}

	}

	static class Failing {

		@Value("${attempts}")
		int attempts;

		@QueueListener(id = "failing", topics = "${topic}", groupId = "${topic}")
		void handle(String value, QueueContext context) {
			if (Integer.parseInt(value) % 2 == 0 && context.attempt() <= this.attempts) {
				throw new IllegalStateException("down");
			}
		}

	}

}
