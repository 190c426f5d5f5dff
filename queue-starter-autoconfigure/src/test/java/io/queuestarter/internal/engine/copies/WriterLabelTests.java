package io.queuestarter.internal.engine.copies;

import java.nio.charset.StandardCharsets;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.kafka.support.KafkaHeaders;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Other queues skip a record that has a label. So a wrong label loses the record, and a
 * missing one repeats it.
 */
class WriterLabelTests {

	private final Headers headers = new RecordHeaders();

	@ParameterizedTest
	@CsvSource({ "trips-dlq, billing, trips", "trips-billing-retry, billing, ''", "trips-a_b-retry-scheduled, a#b, ''",
			"trips-billing-retry, , trips" })
	void defaultNameAndOriginImplyTheLabel(String topic, @Nullable String queue, String source) {
		addOrigin("trips", "group", queue);

		assertThat(WriterLabel.of(topic, this.headers)).isEqualTo(new WriterLabel("group", source));
	}

	@ParameterizedTest
	@CsvSource({ "rides-dlq, trips, group, billing", "trips-audit, trips, group, billing", "trips-dlq, trips, group,",
			"trips-dlq, trips, , billing", "-dlq, , group, billing", "trips-other-retry, trips, group, billing" })
	void otherNamesAndIncompleteOriginsImplyNoLabel(String topic, @Nullable String source, @Nullable String group,
			@Nullable String queue) {
		addOrigin(source, group, queue);

		assertThat(WriterLabel.of(topic, this.headers)).isNull();
	}

	@Test
	void copyBySpringKafkaHasNoLabel() {
		addOrigin("trips", "group", null);
		add(KafkaHeaders.DLT_EXCEPTION_FQCN, "java.io.IOException");

		assertThat(WriterLabel.of("trips-billing-retry", this.headers)).isNull();
	}

	@Test
	void labelCountsOnlyInTheTopicThatItNames() {
		WriterLabel label = new WriterLabel("team/group", "trips");

		Headers written = write(label, "failed");

		assertThat(WriterLabel.of("failed", written)).isEqualTo(label);
		assertThat(WriterLabel.of("audit", written)).isNull();
	}

	@Test
	void headerIsWrittenOnlyIfTheImpliedLabelIsNotEnough() {
		addOrigin("trips", "group", "billing");
		add(WriterLabel.HEADER, "earlier//group");
		WriterLabel other = new WriterLabel("group", "trips-billing-retry");

		assertThat(write(new WriterLabel("group", "trips"), "trips-dlq").headers(WriterLabel.HEADER)).isEmpty();
		assertThat(write(WriterLabel.internal("group"), "trips-billing-retry").headers(WriterLabel.HEADER)).isEmpty();
		assertThat(WriterLabel.of("trips-dlq", write(other, "trips-dlq"))).isEqualTo(other);
	}

	private Headers write(WriterLabel label, String topic) {
		return label.addTo(new ProducerRecord<>(topic, null, new byte[0], new byte[0], this.headers)).headers();
	}

	private void addOrigin(@Nullable String source, @Nullable String group, @Nullable String queue) {
		add(KafkaHeaders.DLT_ORIGINAL_TOPIC, source);
		add(KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP, group);
		add(DeadLetterHeaders.LISTENER, queue);
	}

	private void add(String name, @Nullable String value) {
		this.headers.add(name, (value != null) ? value.getBytes(StandardCharsets.UTF_8) : null);
	}

}
