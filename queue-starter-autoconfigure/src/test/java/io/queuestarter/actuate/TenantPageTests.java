package io.queuestarter.actuate;

import java.util.List;
import java.util.concurrent.Callable;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.AriaRole;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Slow records on the secured cluster, and what the page says of them.
 */
@Tag("slow")
class TenantPageTests extends BrowserVisits {

	private static final String MARKUP = "<img src=x onerror=console.error(1)>";

	private static final String DISPATCH = "kafka-queue.defaults.dispatch.";

	private final RigService service = RigService.on(CompanyRig.standard()).grantAll();

	@Test
	@Variant(of = "operatorFindsATenantAndPausesLimitsAndSkipsIt")
	void healthyTenantPassesOneThatHangsOnBothInstances() {
		try (QueueApp first = withTenants().start();
				QueueApp second = withTenants().with("kafka-queue.dlq.show-payloads", "never").start()) {
			RigService.patiently()
				.until(() -> first.queue(Charges.ID).partitions().size() == 1
						&& second.queue(Charges.ID).partitions().size() == 1);
			List<Checkout> handlers = List.of(first.bean(Checkout.class), second.bean(Checkout.class));
			Callable<Long> processed = () -> handlers.stream()
				.flatMap((each) -> each.processed.stream())
				.distinct()
				.count();

			send("stuck", 3_000, MARKUP);
			send("fine", 200, "mastercard");

			RigService.patiently().until(processed, (count) -> count == 200);
			handlers.forEach((each) -> each.hold.awaitArrived(20));
			assertThat(handlers).allSatisfy((each) -> assertThat(each.hold.arrived()).isEqualTo(20));
			visit(first, "", null, (page) -> {
				link(page, Charges.ID).click();
				Locator largest = page.getByRole(AriaRole.ROW).filter(new Locator.FilterOptions().setHasText(MARKUP));
				PlaywrightAssertions.assertThat(largest).containsText("3,000");
				PlaywrightAssertions.assertThat(largest).containsText("40 running");
				PlaywrightAssertions.assertThat(page.getByText("waits for the limit of its tenant").first())
					.isVisible();
				// Unlike scrollIntoViewIfNeeded, this survives a refresh of the row.
				largest.hover();
				look(page, "tenants");
			});
			assertThat(Http.actuator(second).get("queues/charges/tenants").at("/tenants/0/name")).isEqualTo("***");
			assertThat(Http.actuator(second).get("queues/charges/tenants?name=visa").status()).isEqualTo(403);
			handlers.forEach((each) -> each.hold.release());
			RigService.patiently().until(processed, (count) -> count == 3_200);
		}
	}

	@Test
	void operatorFindsATenantAndPausesLimitsAndSkipsIt() {
		try (QueueApp app = withTenants().start()) {
			Checkout handler = app.bean(Checkout.class);
			send("fine", 20, "mastercard");
			send("bad", 3, "visa");
			RigService.patiently().until(() -> handler.processed.size() == 20);
			assertThat(Http.actuator(app).get("queues/charges/tenants?name=").body()).contains("\"name\":\"\"")
				.doesNotContain("mastercard");

			visit(app, "", null, (page) -> {
				link(page, Charges.ID).click();
				link(page, "Tenants").click();
				sees(page, "Declined");
				page.getByLabel("Name of a tenant").fill("a/b c");
				button(page, "Find").click();
				sees(page, "Idle");
				act(page, "Pause", null);
				sees(page, "Paused tenant 'a/b c'");
				act(page, "Set rate", "30/m");
				sees(page, "limit 30/m");

				send("held", 500, "a/b c");
				link(page, "Overview").click();
				sees(page, "Tenant 'a/b c' is paused by an operator.");
				link(page, "Tenants").click();
				PlaywrightAssertions.assertThat(page.getByRole(AriaRole.ROW).nth(1)).containsText("500");
				look(page, "tenant-list");

				act(page, "Skip", null);
				sees(page, "500 records of tenant 'a/b c'. All records of the plan have ended.");
				button(page, "Reset rate: tenant 'a/b c'").click();
				sees(page, "Reset the rate of tenant 'a/b c'");
				button(page, "Resume: tenant 'a/b c'").click();
				sees(page, "Resumed tenant 'a/b c'");
				page.route("**/tenants", (route) -> route.fulfill(new Route.FulfillOptions().setBody("""
						{"complete":true,"unread":1,"tenants":[
						{"name":"a","lane":"default","state":"PAUSED","backlog":502,"estimated":true,"atLeast":true},
						{"name":"b","lane":"default","state":"IDLE","backlog":0,"atLeast":true}]}""")));
				sees(page, "about 502 so far");
				sees(page, "none so far");
			});
			send("fine-again", 1, "a/b c");
			RigService.patiently().until(() -> handler.processed.size() > 20);
			assertThat(handler.processed).noneMatch((payload) -> payload.startsWith("held"));
		}
	}

	private static void act(Page page, String name, String rate) {
		button(page, name + ": tenant 'a/b c'").click();
		page.getByLabel("Reason, for").fill("INC-7");
		if (rate != null) {
			page.getByLabel("New rate").fill(rate);
		}
		confirm(page, name);
	}

	@ParameterizedTest
	@Cases(value = "", variants = "misspelt")
	void withoutTheRightHeaderThePageNamesTheSetting(String header) {
		try (QueueApp app = Checkout.exposed(this.service.app(Checkout.class))
			.with(DISPATCH + "max-in-flight", "8")
			.with(DISPATCH + "tenant-header", header)
			.start()) {
			Checkout handler = app.bean(Checkout.class);
			send("stuck", 6, "visa");
			handler.hold.awaitArrived(6);
			RigService.patiently().until(() -> app.queue(Charges.ID).figures().headAge().toSeconds() >= 2);
			send("fine", 100, "mastercard");
			RigService.patiently().until(() -> handler.processed.size() == 100);

			send("stuck", 10, "visa");
			send("fine", 100, "mastercard");

			visit(app, "", null, (page) -> {
				link(page, Charges.ID).click();
				PlaywrightAssertions.assertThat(page.getByText("in dispatch.tenant-header")).isVisible();
			});
			handler.hold.release();
		}
	}

	private QueueApp.Builder withTenants() {
		return Checkout.exposed(this.service.app(Checkout.class))
			.with(DISPATCH + "tenant-header", "provider")
			.with(DISPATCH + "tenant-max-in-flight", "20");
	}

	private void send(String prefix, int count, String provider) {
		this.service.send(prefix, count, (record) -> {
			record.headers().add("provider", Broker.bytes(provider));
			return record;
		});
	}

}
