package io.queuestarter.actuate;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.AriaRole;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.boot.actuate.audit.AuditEvent;
import org.springframework.boot.actuate.audit.listener.AuditApplicationEvent;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.EventListener;
import org.springframework.http.HttpMethod;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configurers.CsrfConfigurer;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.util.Assert;

import io.queuestarter.QueueListener;
import io.queuestarter.QueuePayloadMask;
import io.queuestarter.QueueRejectException;
import io.queuestarter.QueueRetryException;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.internal.engine.delivery.headers.BeforeWaiting;
import io.queuestarter.testkit.Balancer;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.Hold;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Work on dead letters and retries in the browser, behind a balancer with two secured
 * instances.
 */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class LetterPageTests extends BrowserVisits {

	private static final String MARKUP = "<img src=x onerror=console.error('hacked')>";

	private final String topic = Broker.newTopic("orders", 2);

	private final String ordered = Broker.newTopic("bookings", 1);

	private final Shop shop = new Shop();

	private final List<QueueApp> apps = new ArrayList<>();

	private Balancer balancer;

	@BeforeAll
	void start() throws IOException {
		for (int count = 0; count < 2; count++) {
			this.apps.add(Checkout.exposed(QueueApp.of(Access.class))
				.prepare((context) -> context.registerBean(Shop.class, () -> this.shop))
				.with("spring.autoconfigure.exclude", "")
				.with("topic", this.topic)
				.with("ordered", this.ordered)
				// One failed retry reaches the limit.
				.with("kafka-queue.dlq.max-merges", 1)
				.with("kafka-queue.dlq.show-payloads", "when-authorized")
				.with("kafka-queue.dlq.roles", "OPS")
				.with("kafka-queue.dlq.key-lookup", "when-authorized")
				.with("kafka-queue.dlq.key-lookup-roles", "SUPPORT")
				.start());
		}
		this.balancer = new Balancer(this.apps.stream()
			.map((app) -> app.context().getEnvironment().getProperty("local.server.port"))
			.toList());
		RigService.patiently()
			.until(() -> this.apps.stream().allMatch((app) -> app.queue("billing").partitions().size() == 1));
	}

	@AfterAll
	void stop() {
		this.balancer.close();
		this.apps.forEach(QueueApp::close);
	}

	@BeforeEach
	void breakTheService() {
		this.shop.isRepaired = false;
		this.refusals = "none";
	}

	@Test
	void fourClicksLeadFromAnOrderNumberToItsRetry() {
		String order = "{\"order\":4711,\"cents\":90071992547409931.10,\"note\":\"" + MARKUP + "\"}";
		deadLetter("order-4711", order);
		this.shop.isRepaired = true;

		as("ops", (page) -> {
			PlaywrightAssertions.assertThat(page.getByLabel("Key of a record")).isFocused();
			page.keyboard().type("order-4711");
			button(page, "Find").click();
			link(page, "Open the dead letter").click();

			PlaywrightAssertions.assertThat(page.locator(".cause strong").first())
				.hasText("java.lang.ArithmeticException");
			PlaywrightAssertions.assertThat(page.locator(".cause pre").first()).hasText("No amount " + MARKUP);
			PlaywrightAssertions.assertThat(page.locator("#trace pre")).isHidden();
			assertThat(page.locator("#trace pre").textContent()).contains("Caused by: java.lang.ArithmeticException");
			assertThat(page.locator("#payload").textContent()).contains("\n  \"cents\": 90071992547409931.10,\n",
					MARKUP);
			assertThat(page.getByLabel("Headers of the record").textContent()).contains(MARKUP)
				.doesNotContain("kafka_");
			sees(page, "This dead letter is unresolved.");
			look(page, "letter");

			button(page, "Retry").click();
			PlaywrightAssertions.assertThat(page.getByLabel("Reason, for")).isFocused();
			page.keyboard().type("INC-7 " + MARKUP);
			button(page, "Retry 1").click();
			sees(page, "retried, then processed");
			page.goBack();
			sees(page, "Retried by ops");
			sees(page, "INC-7 " + MARKUP);
			sees(page, "without a match: 1 other queue.");
			look(page, "find");
		});

		assertThat(this.shop.charged).containsOnlyOnce(order);
		assertThat(this.shop.audited).contains("QUEUE_JOB_STARTED ops INC-7 " + MARKUP);
	}

	@Test
	void verdictLeadsToTheNewestLettersWhichAreDeletedEditedAndRetried() {
		IntStream.range(0, 40).forEach((number) -> send("older-" + number, "{}"));
		awaitCommitted();
		Stream.of("retried", "masked", "edited", "deleted")
			.forEach((key) -> deadLetter(key,
					"{\"" + key + "\":" + (key.equals("masked") ? "4111111111111111}" : "1}")));

		as("ops", (page) -> {
			PlaywrightAssertions.assertThat(page.locator(".is-bad"))
				.containsText("dead-lettered with IllegalStateException");
			look(page, "failing");
			link(page, "Show the dead letters").click();
			Locator rows = page.locator("[aria-label='Dead letters'] tbody tr");
			PlaywrightAssertions.assertThat(rows.first()).containsText("deleted");
			button(page, "Older").click();
			button(page, "Newer").click();
			this.shop.isRepaired = true;
			choose(page, "deleted", "Delete selected");
			page.getByLabel("Reason, for").waitFor();
			look(page, "selected");
			carryOut(page, "Delete 1", "deleted");
			PlaywrightAssertions.assertThat(rows.first()).containsText("edited");
			choose(page, "retried", "Retry selected");
			carryOut(page, "Retry 1", "retried");
			PlaywrightAssertions.assertThat(rows.filter(new Locator.FilterOptions().setHasText("retried"))).hasCount(0);
			choose(page, "masked", "Edit and replay");
			PlaywrightAssertions.assertThat(page.getByLabel("New payload")).isEmpty();
			page.goBack();
			choose(page, "edited", "Edit and replay");
			PlaywrightAssertions.assertThat(page.getByLabel("New payload")).hasValue("{\"edited\":1}");
			page.getByLabel("New payload").fill("{\"edited\":2}");
			button(page, "Show the plan").click();
			page.getByLabel("Reason, for").waitFor();
			look(page, "edit");
			button(page, "Cancel").click();
			button(page, "Edit and replay").click();
			PlaywrightAssertions.assertThat(page.getByLabel("New payload")).hasValue("{\"edited\":2}");
			button(page, "Show the plan").click();
			carryOut(page, "Replay 1", "replayed");
			sees(page, "Edited and replayed by ops");
			sees(page, "edited version processed");
			sees(page, "Payload before the edit");
			look(page, "edited");
			find(page, "edited");
			sees(page, "Before the edit:");
			sees(page, "Had failed with");
			find(page, "deleted");
			sees(page, "deleted, not processed");
			seesLabel(page, "{ mayHaveRun: true, kind: 'PURGED' }", "deleted, perhaps processed|bad");
			seesLabel(page, "{ kind: 'UNACKNOWLEDGED' }", "delivered, not acknowledged|");
		});

		assertThat(this.shop.charged).contains("{\"edited\":2}", "{\"retried\":1}")
			.doesNotContain("{\"edited\":1}", "{\"deleted\":1}", "{}");
		assertThat(this.shop.audited).contains("QUEUE_JOB_STARTED ops Delete 1", "QUEUE_JOB_STARTED ops Replay 1");
	}

	@Test
	@Variant(of = "verdictLeadsToTheNewestLettersWhichAreDeletedEditedAndRetried")
	void retryThatFailsAgainLeadsToTheNewLetterWhichHasReachedTheLimit() {
		this.refusals = "400";
		deadLetter(" padded ", "{\"padded\":1}");

		as("ops", (page) -> {
			find(page, " padded ");
			link(page, "Open the dead letter").click();
			button(page, "Retry").click();
			sees(page, "The handler gets it again.");
			carryOut(page, "Retry 1", "retried, of which 1 failed again");
			PlaywrightAssertions.assertThat(page.locator(".outcome strong")).hasText("failed again");
			look(page, "failed-again");
			link(page, "Open the new dead letter").click();
			sees(page, "Retried before");

			page.setViewportSize(400, 800);
			link(page, "Dead letters").click();
			page.getByText("Filters").click();
			page.getByLabel("Key").fill(" padded ");
			button(page, "Search").click();
			Locator letters = page.locator("[aria-label='Dead letters'] a");
			PlaywrightAssertions.assertThat(letters).hasCount(1);
			letters.click();
			sees(page, "Retried before");
			page.goBack();
			sees(page, "Filters (1 set)");
			PlaywrightAssertions.assertThat(page.getByLabel("Key")).isHidden();
			PlaywrightAssertions.assertThat(page.getByLabel("Key")).hasValue(" padded ");
			choose(page, "padded", "Retry selected");
			sees(page, "Nothing to retry");
			sees(page, "the limit of retries and replays is reached");
			this.shop.isRepaired = true;
			button(page, "Ignore the limit this time").click();
			carryOut(page, "Retry 1", "retried");

			goTo(page, "letter/billing/other-0@0");
			sees(page, "the dead letters of billing are in " + this.topic + "-dlq.");
		});
	}

	@Test
	void retryBeforeTheFixPausesAfterItsFirstLetters() {
		IntStream.range(0, 14).forEach((number) -> send("early", "{}"));
		awaitCommitted();

		as("ops", (page) -> {
			page.locator("#letters-billing").click();
			// The view that is left has a field "Key of a record".
			page.getByLabel("Key", new Page.GetByLabelOptions().setExact(true)).fill("early");
			button(page, "Search").click();
			button(page, "Retry all matches").click();
			PlaywrightAssertions.assertThat(page.getByLabel("Letters a second")).hasValue("50");
			page.getByLabel("Letters a second").fill("30");
			page.getByLabel("Reason, for").fill("INC-7");
			look(page, "rate");
			button(page, "Retry 14").click();
			sees(page, "is paused: 10 retried, of which 10 failed again.");
			sees(page, "because its first 10 letters failed again");
			look(page, "first-letters");
			link(page, "Resume or cancel it").click();
			button(page, "Cancel").click();
			PlaywrightAssertions.assertThat(page.locator("tbody tr").first()).containsText("cancelled");
		});
		assertThat(http("ops").get("queuejobs").at("/jobs/0/rate")).isEqualTo("30");
	}

	@Test
	void orderedRecordIsHandedOverAndFollowedToItsOutcome() {
		Broker.send(this.ordered, "account-1", "{}");
		RigService.patiently().until(() -> Broker.committedSum(this.ordered, this.ordered) == 1);
		this.shop.isRepaired = true;
		Broker.send(this.ordered, "account-1", "newer");
		RigService.patiently().until(() -> Broker.committedSum(this.ordered, this.ordered) == 2);

		as("ops", (page) -> {
			page.locator("#letters-ledger").click();
			choose(page, "account-1", "Retry selected");
			sees(page, "1 left as before: superseded by a later record of the same key");
			look(page, "superseded-plan");
			button(page, "Include superseded letters").click();
			sees(page, "They may overwrite newer changes of their keys");
			look(page, "ordered-plan");
			carryOut(page, "Retry 1", "handed over to the owner of its partition");
			page.locator(".job").getByText("0@0").click();
			PlaywrightAssertions.assertThat(page.locator(".outcome strong")).containsText("handed over, ");
			this.shop.booking.release();
			sees(page, "retried, then processed");
			assertThat(Broker.records(this.ordered + "-ledger-retry")).allMatch(BeforeWaiting::isOn).hasSize(1);
			link(page, "Retries").click();
			sees(page, "No record waits for a retry, outside of jobs.");
			PlaywrightAssertions.assertThat(button(page, "Retry all now")).isHidden();
		});
	}

	@Test
	@Variant(of = "verdictLeadsToTheNewestLettersWhichAreDeletedEditedAndRetried")
	void purgeOfAllCanIgnoreAListenerThatLags() {
		String trips = Broker.newTopic("unheard", 1);
		Broker.createTopic(trips + "-dlq", 1, Map.of());
		Broker.send(new ProducerRecord<>(trips + "-dlq", 0, null, null, Broker.bytes("trip"),
				List.of(new RecordHeader(DeadLetterHeaders.NOTIFY, Broker.bytes(trips + ".letters")))));

		try (QueueApp app = Checkout.exposed(QueueApp.of(Shop.class))
			.with("topic", trips)
			.with("ordered", Broker.newTopic("unused", 1))
			.start()) {
			visit(app, "", null, (page) -> {
				page.locator("#letters-billing").click();
				button(page, "Delete all matches").click();
				page.getByLabel("Do not wait").check();
				page.getByLabel("To confirm").fill("delete " + trips + "-dlq");
				look(page, "purge-listener");
				carryOut(page, "Delete 1", "deleted");
			});
		}
	}

	@Test
	void retriesAreListedAndTheirWaitEnds() {
		List<String> orders = IntStream.range(0, 6).mapToObj((number) -> "later-" + number).toList();
		orders.forEach((order) -> send(order, order));
		awaitCommitted();
		RigService.patiently()
			.until(() -> http("ops").get("queuesearch/billing/retries").json().get("records").size() == orders.size());

		as("ops", (page) -> {
			link(page, "billing").click();
			link(page, "Retries").click();
			PlaywrightAssertions.assertThat(page.locator("tbody tr")).hasCount(orders.size());
			look(page, "retries");
			this.shop.isRepaired = true;
			command(page, "Retry all now");
			sees(page, "The records are retried");
			RigService.patiently().until(() -> this.shop.charged.containsAll(orders));
		});

		assertThat(this.shop.audited).contains("QUEUE_ALL_RETRIED ops INC-7");
	}

	@Test
	void readersGetNoButtonsAndOnlySupportFindsAKey() {
		this.refusals = "403";
		deadLetter("order-42", "{\"secret\":1}");

		as("support", (page) -> {
			find(page, "order-42");
			link(page, "Open the dead letter").click();
			sees(page, "java.lang.ArithmeticException");
			sees(page, "You may look at this queue, but not change it.");
			PlaywrightAssertions.assertThat(page.getByRole(AriaRole.BUTTON)).hasCount(0);
			look(page, "reader");
			assertThat(page.content()).doesNotContain("secret", "No amount");
		});
		as("dev", (page) -> {
			link(page, "billing").click();
			page.locator("#limits-summary").click();
			sees(page, "Records in flight");
			PlaywrightAssertions.assertThat(page.getByRole(AriaRole.BUTTON)).hasCount(0);
			link(page, "Dead letters").click();
			sees(page, "ArithmeticException");
			PlaywrightAssertions
				.assertThat(page.getByRole(AriaRole.CHECKBOX).or(button(page, "matches")).or(page.getByLabel("Key")))
				.hasCount(0);
			link(page, "Setup").click();
			sees(page, "You need a role that may POST to 'queuedlq'.");
		});

		for (String endpoint : List.of("queuesearch", "queuedlq")) {
			assertThat(http("support").get(endpoint + "/billing?key=order-42").body()).contains("Exception")
				.doesNotContain("secret", "No amount");
			assertThat(http("support").get(endpoint + "/billing?key=order-42&contains=sec").status()).isEqualTo(403);
			assertThat(http("dev").get(endpoint + "/billing?key=order-42").status()).isEqualTo(403);
		}
	}

	@Test
	void messageThatLooksLikeACauseIsHiddenAndMasked() {
		deadLetter("quoted", "quoted\nCaused by: card.4111111111111111: declined");
		for (String user : List.of("support", "ops")) {
			assertThat(http(user).get("queuedlq/billing?key=quoted").body()).contains("IllegalStateException")
				.doesNotContain("4111111111111111");
		}
	}

	@Test
	void whoMayOnlyLookIsToldSoIfTheRightsWereUnknown() {
		this.refusals = "403";
		as("dev", (page) -> {
			page.route("**/queues/billing", (route) -> {
				if (String.valueOf(route.request().postData()).contains("check")) {
					route.fulfill(new Route.FulfillOptions().setBody("{}"));
				}
				else {
					route.resume();
				}
			});
			link(page, "billing").click();
			pause(page);
			PlaywrightAssertions.assertThat(page.getByRole(AriaRole.STATUS)).containsText("You may not do this");
		});
		as("ops", (page) -> {
			link(page, "billing").click();
			pause(page);
			sees(page, "paused by ops: INC-7");
			button(page, "Resume").click();
			button(page, "Pause the queue").waitFor();
		});
	}

	/** Renders an outcome that these queues cannot produce. */
	private static void seesLabel(Page page, String outcome, String textAndClass) {
		assertThat(page.evaluate("import('./outcomes.js').then(({ outcome }) => outcome({ text: '', events: [], ..."
				+ outcome + " }).firstChild).then((label) => label.textContent + '|' + label.className)"))
			.isEqualTo(textAndClass);
	}

	private static void pause(Page page) {
		button(page, "Pause the queue").click();
		page.getByLabel("Reason, for").fill("INC-7");
		confirm(page, "Pause");
	}

	private static void find(Page page, String key) {
		link(page, "Queues").click();
		// The page that is left may have such a field, too.
		sees(page, "Per second");
		page.getByLabel("Key of a record").fill(key);
		button(page, "Find").click();
	}

	private static void choose(Page page, String key, String action) {
		page.getByRole(AriaRole.ROW)
			.filter(new Locator.FilterOptions().setHasText(key))
			.getByRole(AriaRole.CHECKBOX)
			.check();
		button(page, action).click();
	}

	private static void carryOut(Page page, String action, String result) {
		page.getByLabel("Reason, for").fill(action);
		button(page, action).click();
		sees(page, "is completed: 1 " + result + ".");
	}

	private void as(String user, Consumer<Page> visitor) {
		visit(this.balancer.address() + "/actuator/queueui", user, visitor);
	}

	private Http http(String user) {
		return Http.actuator(this.apps.get(0)).as(user);
	}

	private void send(String key, String order) {
		Broker.send(new ProducerRecord<>(this.topic, null, Broker.bytes(key), Broker.bytes(order),
				List.of(new RecordHeader("shop", Broker.bytes(MARKUP)))));
	}

	/** All earlier records are finished, too. */
	private void deadLetter(String key, String order) {
		send(key, order);
		awaitCommitted();
	}

	private void awaitCommitted() {
		int sent = Broker.records(this.topic).size();
		RigService.patiently().until(() -> Broker.committedSum(this.topic, this.topic) == sent);
	}

	@Configuration(proxyBeanMethods = false)
	static class Access {

		@Bean
		UserDetailsService users() {
			return (name) -> User.withUsername(name)
				.password("{noop}" + name)
				.roles(name.toUpperCase(Locale.ROOT))
				.build();
		}

		@Bean
		SecurityFilterChain actuator(HttpSecurity http) throws Exception {
			return http
				.authorizeHttpRequests((requests) -> requests.requestMatchers("/error")
					.permitAll()
					.requestMatchers(HttpMethod.GET)
					.authenticated()
					.anyRequest()
					.hasRole("OPS"))
				.httpBasic(Customizer.withDefaults())
				.csrf(CsrfConfigurer::spa)
				.build();
		}

		@Bean
		QueuePayloadMask cards() {
			return (queue, part, text) -> text.replaceAll("4111\\d{12}", "****");
		}

	}

	static class Shop {

		final List<String> charged = new CopyOnWriteArrayList<>();

		final List<String> audited = new CopyOnWriteArrayList<>();

		/** The record must still run however slow the browser is. */
		final Hold booking = new Hold(Duration.ofMinutes(2));

		volatile boolean isRepaired;

		@QueueListener(id = "billing", topics = "${topic}", groupId = "${topic}")
		void charge(String order) {
			Assert.state(!order.startsWith("quoted"), order);
			if (!this.isRepaired) {
				throw order.startsWith("later") ? new QueueRetryException(Duration.ofHours(1)) : failureAtDepth(150);
			}
			this.charged.add(order);
		}

		@QueueListener(id = "ledger", topics = "${ordered}", groupId = "${ordered}", ordering = "key", timeout = "2m")
		void book(String booking) throws InterruptedException {
			if (!this.isRepaired) {
				throw new QueueRejectException("Closed");
			}
			if (!booking.equals("newer")) {
				this.booking.await();
			}
		}

		private static RuntimeException failureAtDepth(int depth) {
			return (depth > 0) ? failureAtDepth(depth - 1) : new IllegalStateException("Could not charge the order",
					new IllegalArgumentException("Invalid order", new ArithmeticException("No amount " + MARKUP)));
		}

		@EventListener
		void keep(AuditApplicationEvent published) {
			AuditEvent event = published.getAuditEvent();
			this.audited.add(event.getType() + " " + event.getPrincipal() + " " + event.getData().get("reason"));
		}

	}

}
