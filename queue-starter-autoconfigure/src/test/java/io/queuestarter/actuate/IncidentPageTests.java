package io.queuestarter.actuate;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.LocatorAssertions;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.AriaRole;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.util.TestPropertyValues;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.testkit.Balancer;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Relay;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Ordinary incidents in a service with tokens, PostgreSQL and an inbox, whose two
 * instances are behind a gateway.
 */
@Tag("slow")
class IncidentPageTests extends BrowserVisits {

	/**
	 * Its dead letters must not outlive the inbox, or the verdict would advise on that.
	 */
	private final String topic = Broker.newTopic("incident", 2, Map.of("retention.ms", "604800000"));

	private final String refunds = Broker.newTopic("incident-refunds", 1);

	/** Stands in for a socket, whose reads ignore an interrupt. */
	private final Semaphore provider = new Semaphore(0);

	/** The incidents overlap, because the merge must hang for a minute. */
	@Test
	void pageNamesTheCauseOfEachIncident() throws IOException {
		// Before the login, the page also asks whether it may act.
		this.refusals = "40[13]";
		String database = Database.postgres();
		try (Relay network = new Relay()) {
			network.to(Database.portOf(database));
			String url = Database.through(network.port(), database);
			try (QueueApp first = instance(url, "1.4.0").start();
					QueueApp second = instance(url, "1.5.0").start();
					Balancer gateway = new Balancer(Stream.of(first, second).map(LoginPageTests::port).toList(),
							"/billing")) {
				Http ops = Http.actuator(gateway.address().replaceFirst(".*:", ""))
					.with("Authorization", "Bearer queues.write");
				startMergeThatHangs(ops);
				visit(gateway.address() + "/actuator/queueui/index.html#/queue/billing", null, (page) -> {
					LoginPageTests.signIn(page, "queues.write");
					seesEmptyTopicAndVersions(page);
					seesDatabaseOutage(page, network);
					seesCallThatIgnoresItsInterrupt(page, ops, List.of(first, second));
					seesMergeThatHangs(page);
				});
			}
			finally {
				this.provider.release(100);
			}
		}
	}

	private void startMergeThatHangs(Http ops) {
		Broker.send(this.refunds, null, "declined");
		QueueApp.eventually().until(() -> Broker.committedOffset(this.refunds, this.refunds, 0) == 1);
		Http.Answer started = ops.post("queuedlq/refunds",
				Map.of("action", "merge", "dryRun", false, "confirm", this.refunds + "-dlq"));
		assertThat(started.status()).as(started.body()).isEqualTo(202);
	}

	private void seesEmptyTopicAndVersions(Page page) {
		seesVerdict(page, "Topic '" + this.topic + "' has never had a record");
		Locator instances = page.getByRole(AriaRole.TABLE, new Page.GetByRoleOptions().setName("Instances"));
		PlaywrightAssertions.assertThat(instances).containsText("1.4.0");
		PlaywrightAssertions.assertThat(instances).containsText("1.5.0");
		PlaywrightAssertions.assertThat(instances).not().containsText("unknown");
		// Unlike scrollIntoViewIfNeeded, this survives a refresh of the table.
		instances.hover();
		look(page, "incident-versions");
		page.evaluate("scrollTo(0, 0)");
	}

	private void seesDatabaseOutage(Page page, Relay network) {
		network.refuse();
		Broker.sendNumbers(this.topic, 2, 18);
		seesVerdict(page, "A service fails.*in a row have failed with CannotCreateTransactionException");
		PlaywrightAssertions.assertThat(link(page, "Show it")).hasCount(0);
		look(page, "incident-database");
		network.heal();
		seesVerdict(page, "All is well");
	}

	private void seesCallThatIgnoresItsInterrupt(Page page, Http ops, List<QueueApp> instances) {
		Broker.send(this.topic, "4711", "hangs");
		seesVerdict(page, "The call for .* was cancelled, but still runs in .*Billing.charge");
		sees(page, "LockedByStuckCallException");
		Locator calls = page.getByRole(AriaRole.TABLE, new Page.GetByRoleOptions().setName("Stuck calls"));
		calls.locator("summary").click();
		PlaywrightAssertions.assertThat(calls).containsText("acquireUninterruptibly");
		look(page, "incident-stuck-call");

		String position = ops.get("queuesearch/billing?key=4711").at("/records/0/position");
		ops.post("queues/billing", Map.of("action", "dead-letter", "target", position, "reason", "INC-7"));
		seesVerdict(page, "was cancelled, but still runs.*1 dead letter is unresolved");
		for (QueueApp instance : instances) {
			Http.Answer found = Http.actuator(LoginPageTests.port(instance))
				.root()
				.with("Authorization", "Bearer queues.write")
				.get("/billing/actuator/queuesearch/billing?key=4711");
			assertThat(List.of(found.at("/records/0/outcome/kind"), found.at("/records/0/outcome/mayHaveRun")))
				.containsExactly("DEAD_LETTERED", "true");
		}
	}

	private void seesMergeThatHangs(Page page) {
		goTo(page, "queue/refunds");
		seesVerdict(page, "Merge job '\\w+' has made no progress for over a minute, and waits for the handler");
		look(page, "incident-merge");
		this.provider.release(2);
		seesVerdict(page, "All is well");
	}

	private static void seesVerdict(Page page, String pattern) {
		PlaywrightAssertions.assertThat(page.locator(".verdict").first())
			.containsText(Pattern.compile(pattern), new LocatorAssertions.ContainsTextOptions().setTimeout(60_000));
	}

	private QueueApp.Builder instance(String url, String version) {
		return Checkout.exposed(QueueApp.of(Billing.class, Database.Beans.class, LoginPageTests.Tokens.class))
			.secured()
			.prepare((context) -> {
				context.registerBean(Semaphore.class, () -> this.provider);
				// As a default property, it would lose to the manifest of the test
				// runner.
				TestPropertyValues.of("spring.application.version=" + version).applyTo(context);
			})
			.with("topic", this.topic)
			.with("refunds", this.refunds)
			.with("url", url)
			// Both this and the queue's timeout are short, to save time.
			.with("connection-timeout", 1_000)
			.with("kafka-queue.inbox.initialize-schema", "always")
			.with("server.servlet.context-path", "/billing")
			.with("kafka-queue.security.write-roles", "SCOPE_queues.write");
	}

	record Billing(Semaphore provider) {

		@QueueListener(id = "billing", topics = "${topic}", groupId = "${topic}", inbox = "record", timeout = "12s")
		void charge(String trip) {
			if (trip.equals("hangs")) {
				this.provider.acquireUninterruptibly();
			}
		}

		@QueueListener(id = "refunds", topics = "${refunds}", groupId = "${refunds}", timeout = "10m")
		void refund(String trip, QueueContext context) throws InterruptedException {
			if (context.mergeCount() == 0) {
				throw new QueueRejectException("Declined");
			}
			this.provider.acquire();
		}

	}

}
