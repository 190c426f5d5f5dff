package io.queuestarter.internal.engine.spread;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class SubscriptionDataTests {

	@Test
	void claimLooksAsInFormatVersion8() {
		SubscriptionData claim = new SubscriptionData("my billing", "one", true, "other");
		ByteBuffer released = StandardCharsets.UTF_8.encode("qp1 my+billing one true other");

		assertThat(SubscriptionData.of(released)).isEqualTo(claim);
		assertThat(claim.bytes()).isEqualTo(released);
	}

}
