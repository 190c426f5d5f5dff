package io.queuestarter.actuate;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

import com.deque.html.axecore.playwright.AxeBuilder;
import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserType;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Playwright;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.ColorScheme;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Opens the page in Chromium. A visit fails if the browser logs an error.
 */
@Tag("browser")
abstract class BrowserVisits {

	static final Path PICTURES = Path.of("target", "queueui");

	private static Playwright playwright;

	private static Browser browser;

	/**
	 * Locked while a class runs. With a browser in each JVM, two cores starve the
	 * brokers.
	 */
	private static FileChannel turn;

	/** Whether the current class has taken no picture yet. */
	private static boolean isFirstLook;

	private final List<String> errors = new CopyOnWriteArrayList<>();

	/** Answers that the page must get, which the browser reports as errors. */
	String refusals = "none";

	@BeforeAll
	static void open() throws IOException {
		List<Path> found = List
			.of("/usr/bin/chromium-headless-shell", "/usr/bin/chromium", "/usr/bin/chromium-browser",
					"/usr/bin/google-chrome")
			.stream()
			.map(Path::of)
			.filter(Files::isExecutable)
			.toList();
		// Continuous integration has a browser; other machines may not.
		Assumptions.assumeTrue(!found.isEmpty() || System.getenv("CI") != null, "Chromium is not installed");
		turn = FileChannel.open(Path.of("target", "browser.lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
		turn.lock();
		isFirstLook = true;
		// Other tests keep the machine busy.
		PlaywrightAssertions.setDefaultAssertionTimeout(30_000);
		playwright = Playwright
			.create(new Playwright.CreateOptions().setEnv(Map.of("PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1")));
		browser = playwright.chromium()
			.launch(new BrowserType.LaunchOptions().setExecutablePath(found.get(0))
				.setArgs(List.of("--no-sandbox", "--disable-gpu")));
	}

	@AfterAll
	static void close() throws IOException {
		try (FileChannel lock = turn) {
			if (playwright != null) {
				playwright.close();
			}
		}
	}

	static Locator button(Page page, String name) {
		return page.getByRole(AriaRole.BUTTON, new Page.GetByRoleOptions().setName(name));
	}

	static Locator link(Page page, String name) {
		return page.getByRole(AriaRole.LINK, new Page.GetByRoleOptions().setName(name).setExact(true)).first();
	}

	/** Presses the button of the open dialog. */
	static void confirm(Page page, String name) {
		page.getByRole(AriaRole.DIALOG)
			.getByRole(AriaRole.BUTTON, new Locator.GetByRoleOptions().setName(name))
			.click();
	}

	void visit(QueueApp app, String base, @Nullable String user, Consumer<Page> visitor) {
		String port = app.context().getEnvironment().getProperty("local.server.port");
		visit("http://localhost:" + port + base + "/actuator/queueui", user, visitor);
	}

	/** Runs a visit, after which the console must be empty. */
	void visit(String address, @Nullable String user, Consumer<Page> visitor) {
		this.errors.clear();
		Browser.NewPageOptions options = new Browser.NewPageOptions().setViewportSize(1200, 800)
			// Far from UTC, so that a time of the server stands out.
			.setTimezoneId("Asia/Kolkata");
		if (user != null) {
			options.setHttpCredentials(user, user);
		}
		try (Page page = browser.newPage(options)) {
			page.onConsoleMessage((message) -> {
				if (List.of("error", "warning").contains(message.type())
						&& !message.text().matches(".* responded with a status of (?:" + this.refusals + ") .*")) {
					this.errors.add(message.text());
				}
			});
			page.onPageError(this.errors::add);
			page.navigate(address);
			visitor.accept(page);
		}
		assertThat(this.errors).isEmpty();
	}

	/**
	 * Takes a picture, and looks for what people with disabilities could not use. Unless
	 * variants run, there is no picture, a narrow window is only measured, and each class
	 * tries the dark scheme once.
	 */
	static void look(Page page, String name) {
		page.setViewportSize(400, 800);
		// The page is empty while it loads a view.
		page.locator("h1").first().waitFor();
		if (Effort.HAS_VARIANTS) {
			inspect(page, name + "-narrow");
		}
		page.waitForFunction("() => document.documentElement.scrollWidth === 400");
		page.setViewportSize(1200, 800);
		inspect(page, name);
		if (Effort.HAS_VARIANTS || isFirstLook) {
			page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(ColorScheme.DARK));
			inspect(page, name + "-dark");
			page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(ColorScheme.LIGHT));
		}
		isFirstLook = false;
	}

	private static void inspect(Page page, String name) {
		if (Effort.HAS_VARIANTS) {
			page.screenshot(new Page.ScreenshotOptions().setPath(PICTURES.resolve(name + ".png")));
		}
		// AxeBuilder.analyze would load the script each time, and in a second page, too.
		if (!Boolean.TRUE.equals(page.evaluate("'axe' in window"))) {
			page.evaluate(AxeBuilder.getAxeScript());
		}
		assertThat(page.evaluate("axe.run({ resultTypes: ['violations'] }).then((result) => result.violations)"))
			.as(name)
			.isEqualTo(List.of());
	}

	/** Sends a command for the only unfinished record. */
	static void command(Page page, String name) {
		button(page, name).click();
		page.getByLabel("Reason").fill("INC-7");
		confirm(page, name);
	}

	static void goTo(Page page, String view) {
		page.navigate(page.url().replaceFirst("#.*", "") + "#/" + view);
	}

	static void sees(Page page, String text) {
		PlaywrightAssertions.assertThat(page.getByText(text).first()).isVisible();
	}

	/** Finds and measures in one step, because a refresh may replace the element. */
	static int height(Page page, String selector) {
		return (Integer) page.waitForFunction("(selector) => document.querySelector(selector)?.offsetHeight", selector)
			.jsonValue();
	}

}
