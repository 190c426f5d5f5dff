package io.queuestarter.internal.engine.deferred;

import java.nio.charset.StandardCharsets;
import java.util.List;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.engine.delivery.headers.HeaderHistory;

import static org.assertj.core.api.Assertions.assertThat;

class PartyRuleTests {

	private final PartyRule rule = new PartyRule(List.of("lane", "tenant"));

	@Test
	void digestIsTheStoredOne() {
		assertThat(digestOf("tenant", "acme")).isEqualTo(4583944402798536973L);
	}

	@Test
	void spellingAndOtherHeadersChangeNothing() {
		assertThat(digestOf("Tenant", "\"acme\"", "trace", "1", HeaderHistory.ATTEMPTS, "0"))
			.isEqualTo(digestOf("tenant", "acme"));
	}

	@Test
	void recordsThatWaitForSomethingElseHaveAnotherParty() {
		assertThat(List.of(digestOf("tenant", "acme"), digestOf("tenant", "acme2"), digestOf("lane", "acme"),
				digestOf("tenant", "acme", HeaderHistory.ATTEMPTS, "1"),
				digestOf("tenant", "acme", KafkaHeaders.DLT_ORIGINAL_PARTITION, "\0\0\0\1")))
			.doesNotHaveDuplicates();
		assertThat(List.of(digestOf("tenant", "acme", QueueSchedule.HEADER, "1"),
				digestOf("tenant", "acme", HeaderHistory.MERGES, "1")))
			.containsOnly(digestOf("tenant", "acme", HeaderHistory.ATTEMPTS, "1"));
	}

	private long digestOf(String... headers) {
		ConsumerRecord<byte[], byte[]> record = new ConsumerRecord<>("trips-billing-retry", 0, 0, null, null);
		for (int index = 0; index < headers.length; index += 2) {
			record.headers().add(headers[index], headers[index + 1].getBytes(StandardCharsets.UTF_8));
		}
		return this.rule.digestOf(record);
	}

}
