package io.queuestarter.sample.demo;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserType;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Playwright;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.ColorScheme;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.SpringBootTest.WebEnvironment;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.ActiveProfiles;

/**
 * Takes the README's pictures of the page, from the ledger of the demo. It is no test:
 * <code>mvn -pl sample-app -am test -Dtest=LedgerPictures -Dsurefire.failIfNoSpecifiedTests=false</code>.
 * The pictures are in {@code sample-app/target/story}.
 */
@SpringBootTest(webEnvironment = WebEnvironment.RANDOM_PORT,
		properties = { "kafka-queue.dlq.show-payloads=always", "spring.application.version=1.4.0",
				"management.endpoint.queues.access=unrestricted", "kafka-queue.security.write-roles=*",
				"management.endpoints.web.exposure.include=queues,queueui" })
@ActiveProfiles({ "demo", "ledger" })
@DirtiesContext
class LedgerPictures {

	private static final int SECONDS = 180;

	private final Map<String, Long> sent = new HashMap<>();

	@Autowired
	private KafkaTemplate<String, LedgerQueues.Entry> kafka;

	@Test
	void take(@Autowired KafkaListenerEndpointRegistry listeners, @LocalServerPort int port)
			throws InterruptedException {
		listeners.getListenerContainer(LedgerQueues.DEFERRING).start();
		for (int second = 0; second < SECONDS; second++) {
			IntStream.range(0, (int) (160 + 40 * Math.sin(second / 15.0)))
				.forEach((account) -> send("account-" + account));
			if (second >= 85 && second % 3 == 0) {
				send(LedgerQueues.LOCKED);
			}
			if (second == 110) {
				IntStream.range(0, 8_000).forEach((entry) -> send(LedgerQueues.IMPORTING));
			}
			Thread.sleep(1_000);
		}
		try (Playwright playwright = Playwright
			.create(new Playwright.CreateOptions().setEnv(Map.of("PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1")))) {
			Page page = playwright.chromium()
				.launch(new BrowserType.LaunchOptions().setExecutablePath(StoryPageTests.browsers().get(0))
					.setArgs(List.of("--no-sandbox", "--disable-gpu")))
				.newPage(new Browser.NewPageOptions().setViewportSize(1280, 800));
			page.navigate("http://localhost:" + port + "/actuator/queueui/index.html#/queue/" + LedgerQueues.DEFERRING);
			PlaywrightAssertions.assertThat(page.getByText("Key 'importing' is busy")).isVisible();
			picture(page, ColorScheme.LIGHT, "page");
			picture(page, ColorScheme.DARK, "page-dark");
		}
	}

	private void send(String account) {
		this.kafka.send(LedgerQueues.TOPIC, account,
				new LedgerQueues.Entry(account, this.sent.merge(account, 1L, Long::sum)));
	}

	/** From the heading to the charts. */
	private static void picture(Page page, ColorScheme scheme, String name) {
		page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(scheme));
		// The charts follow the colours of the page.
		page.waitForTimeout(500);
		double top = page.locator("main").boundingBox().y;
		double bottom = page.locator("#starts").boundingBox().y;
		page.screenshot(new Page.ScreenshotOptions().setFullPage(true)
			.setClip(0, top, 1280, bottom - top)
			.setPath(Path.of("target", "story", name + ".png")));
	}

}
