package io.queuestarter.internal.engine.admission;

import java.nio.charset.StandardCharsets;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.kafka.support.KafkaHeaders;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Which records of matching topics the group "billing" skips. A wrong skip loses a
 * record.
 */
class NeighbourRuleTests {

	private final NeighbourRule rule = new NeighbourRule("billing", (topic) -> {
	});

	@ParameterizedTest(name = "{0}")
	@CsvSource(delimiter = '|',
			textBlock = """
							waiting copy           | o.eu-audit-retry           | o.eu | audit   |       |      |                       | true
							scheduled copy         | o.eu-audit-retry-scheduled | o.eu | audit   |       |      |                       | true
							failed copy            | o.eu-A_run-retry           | o.eu | audit   | A:run | Oops |                       | true
							copy of version 1      | o.eu-audit-retry-2         | o.eu | audit   | audit | Oops |                       | true
							copy of another source | o-audit-retry              | o    | audit   |       |      | o-audit-retry//audit  | true
					that copy sent on      | o-manual-retry             | o    | audit   |       |      | o-audit-retry//audit  | false
					source is hidden       | o.us-test                  |      |         |       |      | o.us-test/o.us/audit  | false
							dead letter            | o.eu-dlq                   | o.eu | audit   | audit | Oops |                       | true
							labelled dead letter   | o.dead                     | o.eu | a/b     | audit | Oops | o.dead/o.eu/a/b       | true
							report                 | o.reports                  |      |         |       |      | o.reports//audit      | true
							user's own topic       | o.eu-audit-retry           |      |         |       |      |                       | false
							Spring Kafka's letter  | o.eu-audit-retry           | o.eu | audit   |       | Oops |                       | false
							its letter in -dlq     | o.eu-dlq                   | o.eu | audit   |       | Oops |                       | false
							copy of an earlier id  | o.eu-old-retry             | o.eu | billing |       |      |                       | false
							letter of other source | o-dlq                      | o    | audit   | audit | Oops |                       | false
							sent on                | o.eu.shipped               | o.eu | audit   |       |      |                       | false
							sent on to -retry      | o.eu-retry                 | o.eu | audit   |       |      |                       | false
							letter sent on         | o.eu-manual-retry          | o.eu | audit   | audit | Oops |                       | false
							sent on with a label   | o.shipped                  | o.eu | audit   |       |      | o.eu.wait//audit      | false
							damaged label          | o.eu                       |      |         |       |      | o.eu/                 | false
							""")
	void onlyWhatAnotherQueueWroteThereIsSkipped(String name, String topic, String source, String group, String queue,
			String exception, String label, boolean isSkipped) {
		ConsumerRecord<byte[], byte[]> record = new ConsumerRecord<>(topic, 0, 0, null, null);
		add(record, KafkaHeaders.DLT_ORIGINAL_TOPIC, source);
		add(record, KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP, group);
		add(record, KafkaHeaders.DLT_EXCEPTION_FQCN, exception);
		add(record, "kafka_queue-listener", queue);
		add(record, "kafka_queue-writer", label);
		assertThat(this.rule.skips(record)).as("if the queue names the topic").isFalse();

		this.rule.enable("o.eu"::equals);

		assertThat(this.rule.skips(record)).isEqualTo(isSkipped);
	}

	private static void add(ConsumerRecord<?, ?> record, String name, String value) {
		if (value != null) {
			record.headers().add(name, value.getBytes(StandardCharsets.UTF_8));
		}
	}

}
