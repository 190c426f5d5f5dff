package io.queuestarter.internal.spring.outbox;

import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;

import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.junit.jupiter.api.Test;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Seeds;

import static org.assertj.core.api.Assertions.assertThat;

class HeaderBytesTests {

	@Test
	void anyHeadersAreReadAsTheyWereWritten() {
		SplittableRandom random = Seeds.random("outbox headers");
		for (int round = 0; round < 2_000; round++) {
			Headers headers = new RecordHeaders();
			for (int count = random.nextInt(4); count > 0; count--) {
				byte[] value = new byte[random.nextInt(6)];
				random.nextBytes(value);
				headers.add(new String(value, StandardCharsets.ISO_8859_1), random.nextBoolean() ? value : null);
			}

			assertThat(HeaderBytes.read(HeaderBytes.write(headers))).containsExactlyElementsOf(headers);
		}
	}

	@Test
	void storedFormStaysReadable() {
		assertThat(HeaderBytes.read(Broker.bytes("a+b=%FF%0A\nnone\n")))
			.containsExactly(new RecordHeader("a b", new byte[] { -1, 10 }), new RecordHeader("none", (byte[]) null));
	}

}
