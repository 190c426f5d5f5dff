package io.queuestarter.sample.demo;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

import com.deque.html.axecore.playwright.AxeBuilder;
import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserType;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Playwright;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.ColorScheme;
import com.microsoft.playwright.options.RequestOptions;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.SpringBootTest.WebEnvironment;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.ActiveProfiles;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The page of {@code --page}, in a real browser.
 */
@Tag("slow")
@SpringBootTest(webEnvironment = WebEnvironment.RANDOM_PORT)
@ActiveProfiles({ "demo", "page" })
@DirtiesContext
class StoryPageTests {

	private static final Path PICTURES = Path.of("target", "story");

	/** The machine may be busy. */
	private static final int PATIENCE = 30_000;

	private final StoryController story;

	private final String address;

	@Autowired
	StoryPageTests(StoryController story, @LocalServerPort int port) {
		this.story = story;
		this.address = "http://localhost:" + port;
	}

	@Test
	void userSeesWhoWaitsAndMergesDeadLetter() throws InterruptedException {
		List<Path> found = browsers();
		// Continuous integration has a browser; other machines may not.
		Assumptions.assumeTrue(!found.isEmpty() || System.getenv("CI") != null, "Chromium is not installed");
		PlaywrightAssertions.setDefaultAssertionTimeout(PATIENCE);
		this.story.begin();
		List<String> errors = new CopyOnWriteArrayList<>();
		try (Playwright playwright = Playwright
			.create(new Playwright.CreateOptions().setEnv(Map.of("PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1")))) {
			Page page = playwright.chromium()
				.launch(new BrowserType.LaunchOptions().setExecutablePath(found.get(0))
					.setArgs(List.of("--no-sandbox", "--disable-gpu")))
				.newPage(new Browser.NewPageOptions().setViewportSize(1200, 1000));
			page.onConsoleMessage((message) -> errors.add(message.text()));
			page.onPageError(errors::add);
			page.navigate(this.address);
			play(page);
			catchUp(page);
		}
		assertThat(errors).isEmpty();
	}

	static List<Path> browsers() {
		return Stream
			.of("/usr/bin/chromium-headless-shell", "/usr/bin/chromium", "/usr/bin/chromium-browser",
					"/usr/bin/google-chrome")
			.map(Path::of)
			.filter(Files::isExecutable)
			.toList();
	}

	private void play(Page page) {
		await(page, () -> wait(page, Card.MASTERCARD) > 2000);
		look(page, "native");

		page.getByLabel("@QueueListener").check();
		await(page, () -> wait(page, Card.VISA) >= 2000 && wait(page, Card.MASTERCARD) < 1000);

		page.locator("#VISA").getByLabel("Time per call").fill("0");
		click(page, "Send a poison trip");
		PlaywrightAssertions.assertThat(page.getByText("DeclinedException after")).hasCount(1);
		await(page, () -> skipped() == 1);
		look(page, "poison");

		click(page, "Fix the cause and merge");
		Locator problem = page.locator("#problem");
		await(page, () -> page.getByText("DeclinedException after").count() == 0 || !problem.textContent().isEmpty());
		assertThat(problem.textContent()).isEmpty();
		assertThat(skipped()).isZero();
	}

	private void catchUp(Page page) {
		Locator wait = page.locator("#backlog data");
		page.getByLabel("New trips go first").uncheck();
		await(page,
				() -> page.request()
					.get(this.address + "/actuator/queues/billing-backlog")
					.text()
					.contains("Billing story"));
		click(page, "Send two hours of old trips");
		await(page, () -> Long.parseLong(wait.getAttribute("value")) > 2000);
		page.getByLabel("New trips go first").check();
		await(page, () -> Long.parseLong(wait.getAttribute("value")) < 1000
				&& page.locator("#left").textContent().contains("about"));
		// The backlog must outlast the pictures.
		assertThat(page.request()
			.post(this.address + "/actuator/queues/billing-backlog",
					RequestOptions.create().setData(Map.of("action", "pause", "reason", "Pictures")))
			.status()).isEqualTo(200);
		look(page, "backlog");
		page.navigate(this.address + "/actuator/queueui/index.html#/queue/billing-backlog");
		PlaywrightAssertions.assertThat(page.locator("#fresh-first")).containsText("Old records left");
		look(page, "operator");
	}

	private static void click(Page page, String button) {
		page.getByRole(AriaRole.BUTTON, new Page.GetByRoleOptions().setName(button)).click();
	}

	private static void await(Page page, BooleanSupplier condition) {
		page.waitForCondition(condition, new Page.WaitForConditionOptions().setTimeout(PATIENCE));
	}

	/** Wait of a card's trips in milliseconds, as the page shows it. */
	private static long wait(Page page, Card card) {
		return Long.parseLong(page.locator("#" + card + " data").getAttribute("value"));
	}

	/** Trips that were committed but not charged. */
	private long skipped() {
		StoryController.Scene scene = this.story.look();
		return (scene != null) ? scene.skipped() : -1;
	}

	/** Takes pictures, and looks for what people with disabilities could not use. */
	private static void look(Page page, String name) {
		// AxeBuilder.analyze would load the script each time, and in a second page, too.
		if (!Boolean.TRUE.equals(page.evaluate("'axe' in window"))) {
			page.evaluate(AxeBuilder.getAxeScript());
		}
		for (ColorScheme scheme : List.of(ColorScheme.DARK, ColorScheme.LIGHT)) {
			page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(scheme));
			assertThat(page.evaluate("axe.run({ resultTypes: ['violations'] }).then((result) => result.violations)"))
				.as(name + ", " + scheme)
				.isEqualTo(List.of());
			page.screenshot(new Page.ScreenshotOptions().setFullPage(true)
				.setPath(PICTURES.resolve(name + "-" + scheme + ".png")));
		}
	}

}
