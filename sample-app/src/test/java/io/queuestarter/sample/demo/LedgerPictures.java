package io.queuestarter.sample.demo;

import java.nio.file.Path;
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
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.ActiveProfiles;

/**
 * Takes the README's pictures of the page, from the ledger of the demo. It is no test:
 * <code>mvn -pl sample-app -am test -Dtest=LedgerPictures -Dsurefire.failIfNoSpecifiedTests=false</code>.
 * The pictures are in {@code sample-app/target/story}.
 */
@SpringBootTest(webEnvironment = WebEnvironment.RANDOM_PORT, properties = "spring.application.version=1.4.0")
@ActiveProfiles({ "demo", "ledger" })
@DirtiesContext
class LedgerPictures {

	private static final int SECONDS = 180;

	@Test
	void take(@Autowired KafkaListenerEndpointRegistry listeners, @Autowired LedgerEntries entries,
			@Autowired Addresses addresses) throws InterruptedException {
		listeners.getListenerContainer(LedgerQueues.DEFERRING).start();
		for (int second = 0; second < SECONDS; second++) {
			IntStream.range(0, (int) (160 + 40 * Math.sin(second / 15.0))).forEach((entry) -> entries.sendNext());
			if (second == 85) {
				entries.sendBad();
			}
			if (second == 110) {
				IntStream.range(0, 8_000).forEach((entry) -> entries.send(LedgerQueues.IMPORTING));
			}
			Thread.sleep(1_000);
		}
		try (Playwright playwright = Playwright
			.create(new Playwright.CreateOptions().setEnv(Map.of("PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1")))) {
			Page page = playwright.chromium()
				.launch(new BrowserType.LaunchOptions().setExecutablePath(StoryPageTests.browsers().get(0))
					.setArgs(List.of("--no-sandbox", "--disable-gpu")))
				.newPage(new Browser.NewPageOptions().setViewportSize(1280, 800));
			page.navigate(addresses.page("queue", LedgerQueues.DEFERRING));
			PlaywrightAssertions.assertThat(page.getByText("Key 'importing' is busy")).isVisible();
			picture(page, ColorScheme.LIGHT, "page");
			picture(page, ColorScheme.DARK, "page-dark");
		}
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
