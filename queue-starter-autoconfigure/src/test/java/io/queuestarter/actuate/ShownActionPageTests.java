package io.queuestarter.actuate;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.AriaRole;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.testkit.Balancer;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An action does what the screen says, and a figure is what has happened. The tests
 * compare the page with the calls of the handlers, on two instances behind a balancer.
 */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ShownActionPageTests extends BrowserVisits {

	private final String cards = Broker.newTopic("cards", 2);

	private final String entries = Broker.newTopic("entries", 2);

	private final Bank bank = new Bank();

	private final List<QueueApp> apps = new ArrayList<>();

	private Balancer balancer;

	@BeforeAll
	void start() throws IOException {
		for (int count = 0; count < 2; count++) {
			this.apps.add(Checkout.exposed(QueueApp.of())
				.prepare((context) -> context.registerBean(Bank.class, () -> this.bank))
				.with("cards", this.cards)
				.with("entries", this.entries)
				// A test waits for the next attempt, however long the key has failed.
				.with("kafka-queue.listeners.ledger.retry.max-interval", "2s")
				.start());
		}
		this.balancer = new Balancer(this.apps.stream().map(LoginPageTests::port).toList());
		RigService.patiently()
			.until(() -> this.apps.stream()
				.allMatch((app) -> app.queue("cards").partitions().size() == 1
						&& app.queue("ledger").partitions().size() == 1));
	}

	@AfterAll
	void stop() {
		this.bank.calls.release(Integer.MAX_VALUE / 2);
		this.balancer.close();
		this.apps.forEach(QueueApp::close);
	}

	@BeforeEach
	void expectNoRefusal() {
		this.refusals = "none";
	}

	@Test
	void rowListPlanAndJobCoverTheSameLetters() {
		this.refusals = "40[09]";
		sendCards("stolen", 60);
		sendCards("expired", 30);
		sendCards("wrapped", 10);
		DeadLetter.await(this.cards, 100);
		this.bank.isRepaired = true;
		open("letters/cards", (page) -> {
			seesCauses(page, "CardStolenException60", "CardExpiredException30", "CardException10");
			dropsNoFilter(page);
			showCause(page, "CardStolenException");
			button(page, "Delete all matches").click();
			page.getByLabel("Reason, for").fill("INC-7");
			page.getByLabel("To confirm").fill("yes");
			button(page, "Delete 60").click();
			sees(page, "The confirmation does not match; nothing was done. Type: " + this.cards + "-dlq");
			page.getByLabel("To confirm").fill(this.cards + "-dlq");
			button(page, "Delete 60").click();
			sees(page, "is completed: 60 deleted.");
			PlaywrightAssertions.assertThat(button(page, "Delete all matches")).isFocused();
			button(page, "Clear the filter").click();
			showCause(page, "CardExpiredException");
			followsTheJob(page);
		});
		assertThat(this.bank.charged).hasSize(30).allMatch((card) -> card.startsWith("expired"));
		// For scripts, the filter "exception" also matches the cause.
		assertThat(Http.actuator(this.apps.get(0))
			.get("queuedlq/cards?exception=CardExpiredException&count=true")
			.json()
			.get("byException")
			.toString()).isEqualTo("{\"" + CardException.class.getName() + "\":10}");
	}

	private void dropsNoFilter(Page page) {
		page.getByLabel("Before").pressSequentially("01012020");
		button(page, "Delete all matches").click();
		sees(page, "\"Before\" needs both a date since 1970 and a time");
		PlaywrightAssertions.assertThat(page.getByLabel("Before")).isFocused();
		look(page, "half-a-time");
		page.getByLabel("Before").fill("2020-01-01T08:00");
		button(page, "Delete all matches").click();
		sees(page, "Nothing to delete (before 1/1/2020, 8:00:00");
		sees(page, "No dead letters match.");
		seesCauses(page);
		page.getByLabel("Since").fill("2020-01-02T08:00");
		button(page, "Search").click();
		PlaywrightAssertions.assertThat(page.getByRole(AriaRole.ALERT))
			.hasText(Pattern.compile("\"Before\" is '1/1/2020, 8:00:00.*after \"Since\", 1/2/2020, 8:00:00"));
		button(page, "Clear the filter").click();
	}

	private void followsTheJob(Page page) {
		button(page, "Retry all matches").click();
		page.getByLabel("Reason, for").fill("INC-7");
		button(page, "Retry 30").click();
		this.bank.calls.release(14);
		PlaywrightAssertions.assertThat(page.locator(".job .progress")).containsText("14 of 30");
		assertThat(this.bank.charged).hasSize(14);
		page.reload();
		PlaywrightAssertions.assertThat(page.locator(".job"))
			.containsText(Pattern.compile("Retry \\(exception \\S*CardExpiredException\\).*14 of 30"));
		seesCauses(page, "CardExpiredException16");
		look(page, "job-progress");
		this.bank.calls.release(16);
		sees(page, "is completed: 30 retried.");
		sees(page, "No dead letters match.");
		seesCauses(page);
	}

	private static void showCause(Page page, String name) {
		rows(page, "Causes").filter(new Locator.FilterOptions().setHasText(name)).getByRole(AriaRole.BUTTON).click();
		PlaywrightAssertions.assertThat(rows(page, "Causes")).hasCount(1);
		PlaywrightAssertions.assertThat(rows(page, "Dead letters").first()).containsText(name);
	}

	private static void seesCauses(Page page, String... causes) {
		PlaywrightAssertions.assertThat(rows(page, "Causes")).hasCount(causes.length);
		for (int index = 0; index < causes.length; index++) {
			PlaywrightAssertions.assertThat(rows(page, "Causes").nth(index)).containsText(causes[index] + "Show");
		}
	}

	@Test
	void eachFailingKeyStaysPutAndIsNamedByItsDialog() {
		// Good entries between them show that the service works.
		for (int number = 0; number < 24; number++) {
			sendEntries("acct-" + number, number % 2, "locked", "second", "third");
			sendEntries("other-" + number, number % 2, "fine");
		}
		open("keys/ledger", (page) -> {
			sees(page, "24 failing keys, with 72 records.");
			Locator names = rows(page, "Keys").locator(".name");
			PlaywrightAssertions.assertThat(names).hasCount(20);
			List<String> first = names.allTextContents();
			look(page, "many-keys");
			for (int index : List.of(0, 19, 7)) {
				buttonInRow(page, index, "Skip").click();
				PlaywrightAssertions.assertThat(page.locator("dialog h2")).hasText("Queue ledger");
				PlaywrightAssertions.assertThat(page.locator("dialog dd")).hasText(first.get(index));
				// Both instances answer meanwhile.
				IntStream.range(0, 2).forEach((round) -> page.waitForResponse("**/keys?after=start", () -> {
				}));
				page.keyboard().press("Escape");
				PlaywrightAssertions.assertThat(buttonInRow(page, index, "Skip")).isFocused();
				assertThat(names.allTextContents()).isEqualTo(first);
			}
			link(page, "Next failing keys").click();
			PlaywrightAssertions.assertThat(names).hasCount(4);
			List<String> rest = names.allTextContents();
			String last = rest.get(1);
			assertThat(first).doesNotContainAnyElementsOf(rest);
			buttonInRow(page, 1, "Skip").click();
			look(page, "key-dialog");
			page.getByLabel("Reason, for").fill("INC-7");
			page.keyboard().press("Enter");
			// The rows below keep their places, and so does the focus.
			PlaywrightAssertions.assertThat(rows(page, "Keys").nth(1)).hasText("No longer listed");
			PlaywrightAssertions.assertThat(rows(page, "Keys").nth(1)).isFocused();
			PlaywrightAssertions.assertThat(rows(page, "Keys").nth(2).locator(".name")).hasText(rest.get(2));
			RigService.patiently().until(() -> this.bank.booked.contains(last + " third"));
			assertThat(this.bank.booked).filteredOn((entry) -> entry.startsWith("acct-"))
				.containsExactly(last + " second", last + " third");
			countsWhatWasDone(page, first.get(12));
		});
	}

	/** The first entry is booked between the plan and its confirmation. */
	private void countsWhatWasDone(Page page, String key) {
		page.getByLabel("Whole key").fill(key);
		button(page, "Find").click();
		PlaywrightAssertions.assertThat(rows(page, "Keys").locator(".name")).hasText(key);
		button(page, "Dead-letter the key").click();
		sees(page, "Dead-letter the key: 3 records.");
		this.bank.lockedAtThird.add(key);
		RigService.patiently().until(() -> this.bank.booked.contains(key + " second"));
		page.getByLabel("Reason, for").fill("INC-7");
		confirm(page, "Dead-letter the key");
		sees(page, "Dead-lettered 1 record. All records of the plan have ended. It had counted 3 records.");
		assertThat(DeadLetter.awaitOne(this.entries).value()).isEqualTo("third");
		sees(page, "Done: Dead-lettered 1 record of one key");
	}

	@Test
	void dialogEndsWithItsView() {
		open("queue/ledger", (page) -> {
			sees(page, "Group " + this.entries);
			goTo(page, "queue/cards");
			sees(page, "Group " + this.cards);
			button(page, "Pause the queue").click();
			PlaywrightAssertions.assertThat(page.getByRole(AriaRole.DIALOG)).containsText("Queue cards");
			page.getByLabel("Reason, for").fill("INC-7");
			page.goBack();
			sees(page, "Group " + this.entries);
			PlaywrightAssertions.assertThat(page.locator("dialog")).hasCount(0);
		});
		for (String queue : List.of("cards", "ledger")) {
			assertThat(Http.actuator(this.apps.get(0)).get("queues/" + queue).json().get("pauses")).isEmpty();
		}
	}

	private static Locator rows(Page page, String table) {
		return page.locator("table[aria-label='" + table + "'] tbody tr");
	}

	private static Locator buttonInRow(Page page, int index, String name) {
		return rows(page, "Keys").nth(index)
			.getByRole(AriaRole.BUTTON, new Locator.GetByRoleOptions().setName(name).setExact(true));
	}

	private void open(String view, Consumer<Page> visitor) {
		visit(this.balancer.address() + "/actuator/queueui#/" + view, null, visitor);
	}

	private void sendCards(String kind, int count) {
		Broker.sendAll(IntStream.range(0, count)
			.mapToObj((number) -> new ProducerRecord<>(this.cards, number % 2, null, Broker.bytes(kind + number))));
	}

	private void sendEntries(String key, int partition, String... values) {
		Broker.sendAll(List.of(values)
			.stream()
			.map((value) -> new ProducerRecord<>(this.entries, partition, Broker.bytes(key), Broker.bytes(value))));
	}

	static class Bank {

		final List<String> charged = new CopyOnWriteArrayList<>();

		final List<String> booked = new CopyOnWriteArrayList<>();

		/** The charges that may succeed after the repair. */
		final Semaphore calls = new Semaphore(0);

		final Set<String> lockedAtThird = ConcurrentHashMap.newKeySet();

		volatile boolean isRepaired;

		@QueueListener(id = "cards", topics = "${cards}", groupId = "${cards}", timeout = "20m",
				dlqFor = CardException.class)
		void charge(String card) throws InterruptedException {
			if (!this.isRepaired) {
				throw card.startsWith("stolen") ? new QueueRejectException("Refused", new CardStolenException())
						: card.startsWith("expired") ? new CardExpiredException()
								: new CardException(new CardExpiredException());
			}
			this.calls.acquire();
			this.charged.add(card);
		}

		@QueueListener(id = "ledger", topics = "${entries}", groupId = "${entries}", ordering = "key")
		void book(ConsumerRecord<String, String> entry) {
			if (entry.value().equals(this.lockedAtThird.contains(entry.key()) ? "third" : "locked")) {
				throw new IllegalStateException("The account is locked");
			}
			this.booked.add(entry.key() + " " + entry.value());
		}

	}

	static class CardException extends RuntimeException {

		CardException(Throwable cause) {
			super("The card was refused", cause);
		}

	}

	static class CardExpiredException extends CardException {

		CardExpiredException() {
			super(null);
		}

	}

	static class CardStolenException extends RuntimeException {

	}

}
