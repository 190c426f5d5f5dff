package io.queuestarter.sample.demo;

import java.time.Duration;
import java.time.Instant;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.ActiveProfiles;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Visa has four times the trips that the slots can take. Only counts are judged here; the
 * story judges the times.
 */
@Tag("slow")
@SpringBootTest(webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
		properties = { "demo.rate=200", "demo.slow=1s", "kafka-queue.defaults.dispatch.max-in-flight=25" })
@ActiveProfiles({ "demo", "rush" })
@DirtiesContext
class RushStoryTests {

	private static final int TRIPS_PER_CARD = 1_200;

	@Test
	void onlyTheQueueWithTheHeaderChargesMastercardBeforeVisa(@Autowired RushStory story, @Autowired RushQueues queues)
			throws InterruptedException {
		story.tell();

		Awaitility.await()
			.atMost(Duration.ofMinutes(1))
			.until(() -> charges(queues, RushQueues.FAIR, Card.MASTERCARD) >= TRIPS_PER_CARD);
		assertThat(charges(queues, RushQueues.FAIR, Card.VISA)).isBetween(1, TRIPS_PER_CARD * 3 / 4);
		assertThat(charges(queues, RushQueues.PLAIN, Card.MASTERCARD))
			.isLessThan(charges(queues, RushQueues.PLAIN, Card.VISA) + 50);
	}

	private static int charges(RushQueues queues, String queue, Card card) {
		return queues.waits(queue, card, Instant.EPOCH, Instant.now()).sorted().size();
	}

}
