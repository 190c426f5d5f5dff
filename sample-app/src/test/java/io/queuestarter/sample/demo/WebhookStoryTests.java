package io.queuestarter.sample.demo;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.ActiveProfiles;

import static org.assertj.core.api.Assertions.assertThat;

/** The promises of this story are counts, so they hold on a busy machine. */
@Tag("slow")
@SpringBootTest(webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
		properties = { "demo.tick=1s", "demo.patience=2m" })
@ActiveProfiles({ "demo", "webhooks" })
@DirtiesContext
class WebhookStoryTests {

	@Test
	void operatorFindsPausesAndResumesTheCustomerThatIsDown(@Autowired WebhookStory story) throws InterruptedException {
		assertThat(story.tell()).isTrue();
	}

}
