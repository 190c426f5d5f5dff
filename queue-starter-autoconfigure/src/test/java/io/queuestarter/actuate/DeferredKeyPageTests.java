package io.queuestarter.actuate;

import java.util.concurrent.atomic.LongAdder;

import com.microsoft.playwright.assertions.PlaywrightAssertions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.QueueListener;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

/**
 * A failing account on the secured cluster, and what the page of the other instance says
 * of it.
 */
@Tag("slow")
class DeferredKeyPageTests extends BrowserVisits {

	private static final int RECORDS = 60_000;

	private final RigService service = RigService.on(CompanyRig.standard()).grantAll();

	@Test
	@Variant(of = "KeyPageTests#failingAndBusyAccounts")
	void pageSaysWhatARollbackWouldRepeat() {
		this.service.send("entry", RECORDS, (record) -> {
			int number = Integer.parseInt(record.value().replaceAll("\\D", ""));
			return new ProducerRecord<>(record.topic(), 0, "account-" + number % 20, record.value());
		});

		try (QueueApp app = Checkout.exposed(this.service.app(Accounts.class)).start()) {
			RigService.patiently().until(() -> app.bean(Accounts.class).booked.sum() == RECORDS / 20 * 19);

			visit(app, "", null, (page) -> {
				link(page, Charges.ID).click();
				PlaywrightAssertions.assertThat(page.getByText("1 deferred key")).isVisible();
				look(page, "deferred-queue");
				page.locator("[id='partition-" + this.service.name() + "-0']").click();
				PlaywrightAssertions.assertThat(page.locator("#deferred-keys"))
					.containsText("would repeat about 57,000 finished records");
				look(page, "deferred-partition");
			});
		}
	}

	static class Accounts {

		private final LongAdder booked = new LongAdder();

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}", ordering = "key", dlq = "none")
		void book(ConsumerRecord<String, String> entry) {
			if (entry.key().equals("account-0")) {
				throw new IllegalStateException("The account is locked");
			}
			this.booked.increment();
		}

	}

}
