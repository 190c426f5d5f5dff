package io.queuestarter.actuate;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntFunction;
import java.util.regex.Pattern;

import com.microsoft.playwright.assertions.PlaywrightAssertions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.actuate.audit.AuditEvent;
import org.springframework.boot.actuate.audit.listener.AuditApplicationEvent;
import org.springframework.context.event.EventListener;

import io.queuestarter.QueueListener;
import io.queuestarter.QueuePayloadMask;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Incidents of a ledger on the secured cluster, solved on the page of the instance that
 * does not own the partition.
 */
@Tag("slow")
class KeyPageTests extends BrowserVisits {

	private static final String LOCKED = "acct-7<img src=x onerror=console.error(1)>";

	private final RigService service = RigService.on(CompanyRig.standard()).grantAll();

	@Test
	void failingAndBusyAccounts() {
		try (QueueApp first = ledger().with("kafka-queue.defaults.dlq.enabled", false).start();
				QueueApp second = ledger().with("kafka-queue.defaults.dlq.enabled", false).start()) {
			int partition = partitionOf(first, second);
			Ledger ledger = first.bean(Ledger.class);
			send(partition, 30, (number) -> LOCKED);
			send(partition, 3_000, (number) -> "acct-import");

			visit(second, "", null, (page) -> {
				sees(page, "Key '" + LOCKED + "' has failed for");
				link(page, Charges.ID).click();
				sees(page, "(The account is locked, card ****), and 29 records wait behind it.");
				sees(page, "Key 'acct-import' is busy");
				sees(page, "no dead-letter topic");
				PlaywrightAssertions.assertThat(button(page, "Dead-letter")).hasCount(0);
				look(page, "keys-overview");

				goTo(page, "queue/charges/" + this.service.name() + "-" + partition);
				sees(page, LOCKED + ": entry1");
				PlaywrightAssertions.assertThat(button(page, "Retry")).hasCount(1);
				look(page, "keys-partition");

				link(page, "Keys").click();
				sees(page, "1 failing key, with 30 records.");
				look(page, "keys");
				button(page, "Skip the key").first().click();
				sees(page, "Skip the key: 30 records.");
				PlaywrightAssertions.assertThat(page.locator("#key-plan")).containsText(LOCKED);
				PlaywrightAssertions.assertThat(page.locator("#key-plan")).containsText("0 to 29");
				look(page, "keys-plan");
				page.getByLabel("Reason").fill("INC-7");
				confirm(page, "Skip the key");
				sees(page, "Skipped 30 records.");
				sees(page, "0 failing keys");
			});

			assertThat(ledger.calls).filteredOn((call) -> call.startsWith(LOCKED)).containsOnly(LOCKED + " entry0");
			assertThat(second.bean(Ledger.class).audited).singleElement().satisfies((event) -> {
				assertThat(event.getType()).isEqualTo("QUEUE_KEY_SKIPPED");
				assertThat(event.getData()).containsEntry("target", this.service.name() + "-" + partition + "@0-29")
					.containsEntry("records", 30L);
			});
		}
	}

	@Test
	@Variant(of = "failingAndBusyAccounts")
	void allFailingAccountsAreSkippedAtOnce() {
		try (QueueApp first = ledger().start(); QueueApp second = ledger().start()) {
			int partition = partitionOf(first, second);
			send(partition, 15, (number) -> LOCKED);
			send(1 - partition, 15, (number) -> LOCKED);

			visit(second, "", null, (page) -> {
				link(page, Charges.ID).click();
				link(page, "Keys").click();
				sees(page, "2 failing keys, with 30 records.");
				look(page, "keys-all");
				button(page, "Skip all failing keys").click();
				sees(page, "2 failing keys, with an estimated 30 records.");
				look(page, "keys-all-plan");
				page.getByLabel("Reason").fill("INC-7");
				confirm(page, "Skip all failing keys");
				sees(page, "Skipped 30 records of failing keys.");
			});

			assertThat(second.bean(Ledger.class).audited).singleElement()
				.satisfies((event) -> assertThat(event.getData()).containsEntry("target", "failing-keys"));
		}
	}

	@Test
	void badReleaseIsNamedAndItsLettersAreRetriedWithoutAPause() {
		try (QueueApp first = ledger().with("kafka-queue.defaults.retry.max-attempts", 2).start();
				QueueApp second = ledger().start()) {
			int partition = partitionOf(first, second);
			Ledger ledger = first.bean(Ledger.class);
			ledger.isBroken = true;
			send(partition, 30, (number) -> "acct-" + number);

			visit(second, "", null, (page) -> {
				link(page, Charges.ID).click();
				sees(page, "Ten or more keys have failed in a row");
				sees(page, "No column 'iban'");
				look(page, "keys-release");
				button(page, "Dead-letter them").click();
				page.getByLabel("Reason").fill("INC-7");
				confirm(page, "Dead-letter");
				this.service.awaitCommitted(30);
				ledger.isBroken = false;

				link(page, "Dead letters").click();
				// Letters of different keys have no order, so any 20 can be the newest.
				sees(page, "All 20 on this page");
				PlaywrightAssertions.assertThat(page.getByText(Pattern.compile("^entry\\d+$"))).hasCount(20);
				look(page, "keys-letters");
				button(page, "Retry all matches").click();
				sees(page, "Each letter runs before the waiting records of its key");
				page.locator("#reason").fill("INC-7");
				page.locator("#confirm").fill(this.service.deadLetters());
				page.locator("#start").click();
				sees(page, "is completed: 30 handed over");
			});
		}
	}

	private QueueApp.Builder ledger() {
		return Checkout.exposed(this.service.app(Ledger.class))
			.prepare((context) -> context.registerBean(QueuePayloadMask.class,
					() -> (queue, part, text) -> text.replace("4711", "****")));
	}

	/** Waits until both have a partition, and returns that of the first. */
	private static int partitionOf(QueueApp first, QueueApp second) {
		RigService.patiently()
			.until(() -> first.queue(Charges.ID).partitions().size() == 1
					&& second.queue(Charges.ID).partitions().size() == 1);
		return first.queue(Charges.ID).partitions().get(0).partition().partition();
	}

	private void send(int partition, int count, IntFunction<String> key) {
		this.service.send("entry", count, (record) -> new ProducerRecord<>(record.topic(), partition,
				key.apply(Integer.parseInt(record.value().replaceAll("\\D", ""))), record.value()));
	}

	static class Ledger {

		final List<String> calls = new CopyOnWriteArrayList<>();

		final List<AuditEvent> audited = new CopyOnWriteArrayList<>();

		volatile boolean isBroken;

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}", ordering = "key")
		void book(ConsumerRecord<String, String> entry) throws InterruptedException {
			this.calls.add(entry.key() + " " + entry.value());
			if (this.isBroken) {
				throw new IllegalStateException("No column 'iban'");
			}
			if (entry.key().equals(LOCKED)) {
				throw new IllegalStateException("The account is locked, card 4711");
			}
			if (entry.key().equals("acct-import")) {
				Thread.sleep(100);
			}
		}

		@EventListener
		void keep(AuditApplicationEvent event) {
			this.audited.add(event.getAuditEvent());
		}

	}

}
