package io.queuestarter.sample.demo;

import java.time.Duration;
import java.util.Map;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.ActiveProfiles;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** Only counts are judged here; the story judges how many entries may wait. */
@Tag("slow")
@SpringBootTest(webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
		properties = { "demo.rate=200", "demo.tick=500ms", "demo.patience=2m" })
@ActiveProfiles({ "demo", "ledger" })
@DirtiesContext
class LedgerStoryTests {

	@Test
	void lockedAndImportingAccountsCatchUpInOrder(@Autowired LedgerStory story, @Autowired LedgerQueues queues)
			throws InterruptedException {
		story.tell();

		LedgerQueues.Book book = queues.of(LedgerQueues.DEFERRING);
		assertThat(book.waiting(Map.of(LedgerQueues.LOCKED, 5L, LedgerQueues.IMPORTING, 30_000L), (account) -> true))
			.isZero();
		assertThat(book.outOfOrder()).isZero();
		await().atMost(Duration.ofSeconds(30))
			.until(() -> queues.of(LedgerQueues.PLAIN)
				.waiting(Map.of(LedgerQueues.LOCKED, 5L), (account) -> true) == 0);
		assertThat(queues.of(LedgerQueues.PLAIN).outOfOrder()).isZero();
	}

}
