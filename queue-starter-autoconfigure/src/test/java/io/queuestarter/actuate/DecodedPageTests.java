package io.queuestarter.actuate;

import java.io.IOException;
import java.util.function.Consumer;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The page with {@code Long} keys and Avro payloads, secured by
 * {@code kafka-queue.security} and Spring Boot's login form.
 */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DecodedPageTests extends BrowserVisits {

	private final String topic = Broker.newTopic("orders", 1);

	private QueueApp app;

	@BeforeAll
	void start() throws IOException {
		this.app = AvroShop.app(this.topic).start();
		AvroShop.finish(AvroShop.order(this.topic, 4711, "Ada", -1250));
		// Spring's login form asks for an icon, and the page for the user's rights.
		this.refusals = "401|403|404";
	}

	@AfterAll
	void stop() {
		this.app.close();
	}

	@Test
	void operatorFindsAnOrderByItsNumberAndReadsItsPayload() {
		as("ops", (page) -> {
			page.getByLabel("Key of a record").fill("4711");
			button(page, "Find").click();
			sees(page, "4711: {\"customer\": \"Ada\"");
			link(page, "Open the dead letter").click();
			PlaywrightAssertions.assertThat(page.locator("#decoded")).containsText("\"cents\": -1250");
			page.getByText("Stored bytes").click();
			sees(page, "shown as base64");
			look(page, "decoded");
		});
	}

	@Test
	void searchThatCannotDecodeAKeyEndsWithoutClaimingThatNothingMatches() {
		AvroShop.finish(new ProducerRecord<>(this.topic, new byte[] { 0, 7 }, new byte[] { 0, 7 }));
		as("ops", (page) -> {
			page.getByLabel("Key of a record").fill("9999");
			button(page, "Find").click();

			sees(page, "No match among the records that could be compared.");
		});
	}

	@Test
	void readerSeesTheLetterWithoutItsContent() {
		as("dev", (page) -> {
			goTo(page, "letter/billing/" + this.topic + "-dlq-0@0");
			sees(page, "you may not see the content");
			assertThat(page.locator("main").innerText()).doesNotContain("Ada", "4711");
			look(page, "decoded-reader");
		});
	}

	@Test
	void limitIsShownAsUnderstoodBeforeItApplies() {
		this.refusals += "|400";
		as("ops", (page) -> {
			goTo(page, "queue/billing");
			page.locator("#limits-summary").click();
			button(page, "Change: Timeout").click();
			page.getByLabel("Reason").fill("INC-7");
			page.getByLabel("New value").fill("5 moons");
			sees(page, "'5 moons', which is not valid");
			PlaywrightAssertions.assertThat(page.locator("dialog .go")).isDisabled();
			page.getByLabel("New value").fill("5 mins");
			sees(page, "Understood as 5 min. Now: 30 s.");
			look(page, "understood");
			confirm(page, "Change");
			sees(page, "by ops: INC-7");
		});

		assertThat(this.app.queue("billing").engines().get(0).limits().timeout()).hasMinutes(5);
	}

	@Test
	void editKeepsTheLineEndsThatWereNotEdited() {
		AvroShop.finish(new ProducerRecord<>(this.topic + ".notes",
				Broker.bytes("MSH|1\rPID|typo\r\nOBX|1\nOBX|2\r\nNTE|typo\r")));
		as("ops", (page) -> {
			goTo(page, "letter/notes/" + this.topic + ".notes-dlq-0@0/edit");
			page.getByLabel("New payload").fill("MSH|1\nEVN|new\nPID|Ada\nOBX|2\nNTE|fixed\n");
			button(page, "Show the plan").click();
			page.getByLabel("Reason, for").fill("INC-7");
			button(page, "Replay 1").click();
			sees(page, "1 replayed");
		});

		assertThat(this.app.bean(AvroShop.class).notes)
			.containsExactly("MSH|1\rEVN|new\rPID|Ada\r\nOBX|2\r\nNTE|fixed\r");
	}

	private void as(String user, Consumer<Page> visitor) {
		visit(this.app, "", null, (page) -> {
			page.getByPlaceholder("Username").fill(user);
			page.getByPlaceholder("Password").fill(user);
			button(page, "Sign in").click();
			link(page, "billing").waitFor();
			visitor.accept(page);
		});
	}

}
