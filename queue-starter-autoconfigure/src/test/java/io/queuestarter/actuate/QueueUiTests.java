package io.queuestarter.actuate;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.AriaRole;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Hold;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The page for operators, in a real browser.
 */
@Tag("slow")
class QueueUiTests extends BrowserVisits {

	@Test
	void operatorFindsTheStuckRecordAndMergesSomeDeadLetters() {
		String topic = Broker.newTopic("trips", 2);
		Broker.sendAll(IntStream.range(0, 100)
			.mapToObj((number) -> new ProducerRecord<>(topic, 0, null,
					Broker.bytes((number % 10 == 0) ? "expired " + number : "declined " + number))));
		try (QueueApp app = app(topic).web().with("spring.jackson.property-naming-strategy", "SNAKE_CASE").start()) {
			Handler handler = app.bean(Handler.class);
			DeadLetter.await(topic, 100);
			Broker.send(new ProducerRecord<>(topic, 1, null, Broker.bytes("stuck")));
			Broker.sendAll(IntStream.range(0, 500)
				.mapToObj((number) -> new ProducerRecord<>(topic, 1, null, Broker.bytes("fine"))));

			visit(app, "", null, (page) -> {
				PlaywrightAssertions.assertThat(page.getByRole(AriaRole.HEADING)).hasText("Queues");
				look(page, "overview");
				link(page, "billing").click();
				PlaywrightAssertions.assertThat(page.getByText("Offset 0 is running")).isVisible();
				page.getByText("in io.queuestarter.testkit.Hold.await").click();
				PlaywrightAssertions.assertThat(page.getByText("QueueUiTests$Handler.charge")).isVisible();
				PlaywrightAssertions
					.assertThat(page.getByRole(AriaRole.IMG,
							new Page.GetByRoleOptions().setName("500 finished, 1 unfinished")))
					.isVisible();
				look(page, "queue");

				button(page, "Pause the queue").click();
				page.getByLabel("Reason, for").fill("INC-7");
				look(page, "pause");
				confirm(page, "Pause");
				PlaywrightAssertions.assertThat(page.getByText("paused by anonymous: INC-7")).isVisible();
				button(page, "Resume the queue").click();
				PlaywrightAssertions.assertThat(page.getByText("paused by")).hasCount(0);

				link(page, topic + "-1").click();
				// The view of the queue has the next text, too.
				sees(page, "Partition " + topic + "-1");
				PlaywrightAssertions.assertThat(page.getByText("Offset 0 is running")).isVisible();
				look(page, "partition");
				button(page, "Skip").click();
				page.getByLabel("Reason, for").fill("INC-7");
				confirm(page, "Skip");
				PlaywrightAssertions.assertThat(page.getByText("All records before offset 501 are finished"))
					.isVisible();
				link(page, "billing").click();

				link(page, "Dead letters").click();
				handler.repaired = true;
				page.getByLabel("Exception").selectOption("java.lang.IllegalStateException");
				button(page, "Search").click();
				button(page, "Retry all matches").click();
				page.getByLabel("Reason, for").fill("INC-7");
				look(page, "letters");
				button(page, "Retry 10").click();
				PlaywrightAssertions.assertThat(page.getByText("10 retried")).isVisible();
				link(page, "Jobs").click();
				PlaywrightAssertions.assertThat(page.getByText("anonymous: INC-7")).isVisible();
				sees(page, "10 retried");
				look(page, "jobs");
				assertThat(handler.merged).hasSize(10);

				link(page, "Setup").click();
				PlaywrightAssertions.assertThat(page.getByText("Retry and delete dead letters")).isVisible();
				PlaywrightAssertions.assertThat(page.locator("td .good")).hasCount(7);
				look(page, "setup");
			});
			handler.hold.release();
		}
	}

	@Test
	void operatorTakesARecordOutOfTheWayAndControlsJobs() {
		String topic = Broker.newTopic("trips", 1);
		Broker.send(topic, null, "stuck");
		Broker.send(topic, null, "declined");
		// This mapper refuses each body, so the page must use the query.
		this.refusals = "400";
		try (QueueApp app = app(topic).web().with("spring.jackson.deserialization.unwrap-root-value", true).start()) {
			Handler handler = app.bean(Handler.class);
			handler.hold.awaitArrived(1);
			visit(app, "", null, (page) -> {
				link(page, "billing").click();
				link(page, topic + "-0").click();
				command(page, "Retry");
				handler.hold.awaitArrived(2);
				command(page, "Dead-letter");
				PlaywrightAssertions.assertThat(page.getByText("All records before offset 2 are finished")).isVisible();
				DeadLetter.await(topic, 2);

				openLetters(page, "io.queuestarter.QueueRejectException");
				button(page, "Delete all matches").click();
				start(page, "Delete 1");
				PlaywrightAssertions.assertThat(page.getByText("completed: 1 deleted")).isVisible();

				openLetters(page, "io.queuestarter.QueueException");
				button(page, "Retry all matches").click();
				page.getByLabel("Reason, for").fill("INC-7");
				button(page, "Retry 1").click();
				handler.hold.awaitArrived(3);
				link(page, "Jobs").click();
				button(page, "Pause").click();
				button(page, "Resume").click();
				button(page, "Cancel").click();
				PlaywrightAssertions.assertThat(page.getByRole(AriaRole.STATUS)).containsText("cancel requested");
				handler.hold.release();
				PlaywrightAssertions.assertThat(page.getByText("cancelled")).isVisible();
			});
		}
	}

	private static void openLetter(Page page, String key) {
		page.getByRole(AriaRole.ROW)
			.filter(new Locator.FilterOptions().setHasText(key))
			.getByRole(AriaRole.LINK)
			.click();
	}

	private static void openLetters(Page page, String exception) {
		link(page, "Queues").click();
		page.locator("#letters-billing").click();
		page.getByLabel("Exception").selectOption(exception);
	}

	/** Starts a job that needs a typed confirmation. */
	private static void start(Page page, String name) {
		page.getByLabel("Reason, for").fill("INC-7");
		Locator confirmation = page.locator("label", new Page.LocatorOptions().setHasText("To confirm, type: "));
		String text = confirmation.innerText().replaceFirst("To confirm, type: ", "").trim();
		confirmation.locator("input").fill(text);
		button(page, name).click();
	}

	@Test
	void recordsOfAnyShapeStayReadableText() {
		String topic = Broker.newTopic("ui", 1);
		Broker.send(topic, null, "declined <img src=x onerror=console.error('hacked')>");
		Broker.send(topic, "", "declined");
		Broker.send(new ProducerRecord<>(topic, new byte[3000], Broker.bytes("declined\n".repeat(2000))));
		try (QueueApp app = app(topic).web()
			.with("server.servlet.context-path", "/base")
			.with("kafka-queue.dlq.show-payloads", "always")
			.start()) {
			DeadLetter.await(topic, 3);
			visit(app, "/base", null, (page) -> {
				page.locator("#letters-billing").click();
				sees(page, "(empty)");
				openLetter(page, "(none)");
				PlaywrightAssertions.assertThat(page.locator("#payload")).containsText("<img src=x");
				page.goBack();
				openLetter(page, "(base64)");
				assertThat(height(page, "#payload")).isLessThan(400);
				assertThat(height(page, ".facts")).isLessThan(250);
				look(page, "large");
			});
		}
	}

	/**
	 * How long a count takes depends on the machine, so the answers are marked as partial
	 * on their way.
	 */
	@Test
	void longCountsShowTheirProgress() {
		String topic = Broker.newTopic("ui", 1);
		Broker.send(topic, null, "declined");
		try (QueueApp app = app(topic).web().start()) {
			DeadLetter.await(topic, 1);
			visit(app, "", null, (page) -> {
				// The first address leads on to the page.
				page.locator("#letters-billing").waitFor();
				page.evaluate(
						"""
								() => {
								  const real = fetch;
								  window.isPartial = true;
								  window.fetch = async (address, options) => {
								    const answer = await real(address, options);
								    if (!isPartial || !/queuedlq(.billing)?$/.test(address)) {
								      return answer;
								    }
								    await new Promise((resolve) => setTimeout(resolve, 100));
								    const text = await answer.text();
								    return new Response(text.replaceAll('"complete":true', '"complete":false').replaceAll('"toScan":1', '"toScan":3'), answer);
								  };
								}""");
				page.locator("#letters-billing").click();
				button(page, "Delete all matches").click();
				PlaywrightAssertions.assertThat(page.getByText("1 of 3 records read. These figures are partial."))
					.hasCount(2);
				look(page, "counting");

				page.evaluate("isPartial = false");
				PlaywrightAssertions.assertThat(button(page, "Delete 1")).isVisible();
				PlaywrightAssertions.assertThat(page.getByText("partial")).hasCount(0);
			});
		}
	}

	@Test
	void refusedSearchNamesItsCauseAndMissingReportsAreExplained() {
		try (QueueApp app = app(Broker.newTopic("ui", 1)).with("kafka-queue.defaults.reports.topic", "none")
			.web()
			.start()) {
			visit(app, "", null, (page) -> {
				page.getByText("Other instances may be missing here").click();
				PlaywrightAssertions.assertThat(page.getByText("'reports.topic' is 'none'")).isVisible();
				link(page, "billing").click();
				link(page, "Find a record").click();
				sees(page, "You may not search by key or content.");
				page.navigate(page.url() + "/key/4711");
				PlaywrightAssertions.assertThat(page.getByLabel("Search for")).hasValue("4711");
				sees(page, "You may not search by key or content.");
				goTo(page, "find/4711");
				sees(page, "You may not search by key.");
				PlaywrightAssertions.assertThat(page.getByRole(AriaRole.ALERT)).hasCount(0);
			});
		}
	}

	@Test
	void pageFollowsPortAndPathOfTheActuatorAndOnlyLooksByDefault() {
		this.refusals = "40[45]";
		String topic = Broker.newTopic("ui", 1);
		try (QueueApp app = QueueApp.of(Handler.class)
			.web()
			.with("topic", topic)
			.with("management.server.port", "0")
			.with("management.server.base-path", "/ops")
			.with("management.endpoints.web.base-path", "/manage")
			.with("management.endpoints.web.exposure.include", "queues,queueui")
			.start()) {
			String port = app.context().getEnvironment().getProperty("local.management.port");
			visit("http://localhost:" + port + "/ops/manage/queueui", null, (page) -> {
				link(page, "billing").click();
				sees(page, "This page is read-only.");
				page.locator("#limits-summary").click();
				sees(page, "Records in flight");
				PlaywrightAssertions.assertThat(page.getByRole(AriaRole.BUTTON)).hasCount(0);
				link(page, "Setup").click();
				PlaywrightAssertions.assertThat(page.getByText("management.endpoint.queues.access: unrestricted"))
					.isVisible();
			});
		}
	}

	@Test
	void keyboardIsEnough() {
		String topic = Broker.newTopic("ui", 1);
		try (QueueApp app = app(topic).web().start()) {
			visit(app, "", null, (page) -> {
				PlaywrightAssertions.assertThat(link(page, "billing")).isVisible();
				press(page, "billing");
				press(page, "Pause the queue");
				page.keyboard().type("INC-7");
				page.keyboard().press("Enter");
				PlaywrightAssertions.assertThat(page.getByText("paused by anonymous: INC-7")).isVisible();
				press(page, "Resume the queue");
				PlaywrightAssertions.assertThat(page.getByText("paused by")).hasCount(0);
			});
		}
	}

	/** Moves the focus with the tab key to an element, and presses it. */
	private static void press(Page page, String name) {
		PlaywrightAssertions.assertThat(page.getByText(name).or(page.getByLabel(name)).first()).isVisible();
		String focused = "";
		for (int steps = 0; steps < 30 && !focused.equals(name); steps++) {
			page.keyboard().press("Tab");
			focused = String
				.valueOf(page.evaluate("document.activeElement.ariaLabel || document.activeElement.textContent"));
		}
		assertThat(focused).isEqualTo(name);
		page.keyboard().press("Enter");
	}

	private static QueueApp.Builder app(String topic) {
		return QueueApp.of(Handler.class)
			.with("topic", topic)
			.with("management.endpoints.web.exposure.include", "queues,queueui,queuedlq,queuejobs,queuesearch")
			.with("management.endpoint.queues.access", "unrestricted")
			.with("management.endpoint.queuedlq.access", "unrestricted")
			.with("management.endpoint.queuejobs.access", "unrestricted")
			.with("kafka-queue.security.write-roles", "*");
	}

	static class Handler {

		/** The record must stay stuck however slow the browser is. */
		final Hold hold = new Hold(Duration.ofMinutes(20));

		final List<String> merged = new CopyOnWriteArrayList<>();

		volatile boolean repaired;

		@QueueListener(id = "billing", topics = "${topic}", groupId = "${topic}", timeout = "20m")
		void charge(String trip) throws InterruptedException {
			if (trip.equals("stuck")) {
				this.hold.await();
			}
			else if (this.repaired) {
				this.merged.add(trip);
			}
			else if (trip.startsWith("declined")) {
				throw new QueueRejectException("Card declined");
			}
			else if (trip.startsWith("expired")) {
				throw new IllegalStateException("Card expired");
			}
		}

	}

}
