package io.queuestarter.sample.demo;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.springframework.context.annotation.Profile;
import org.springframework.http.MediaType;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.stereotype.Component;
import org.springframework.web.client.RestClient;
import tools.jackson.databind.JsonNode;

/**
 * Demo {@code --webhooks}. One of 50 customers is down. An operator finds it through the
 * endpoint, pauses it, and resumes it after its repair.
 */
@Component
@Profile("webhooks")
final class WebhookStory {

	private static final int CUSTOMERS = 50;

	private static final int BACKLOG = 1_000;

	private static final int LISTED = 3;

	private final KafkaListenerEndpointRegistry listeners;

	private final KafkaTemplate<String, WebhookQueue.Event> kafka;

	private final WebhookQueue queue;

	private final Console console;

	private final DemoProperties demo;

	private final Addresses addresses;

	private long sent;

	WebhookStory(KafkaListenerEndpointRegistry listeners, KafkaTemplate<String, WebhookQueue.Event> kafka,
			WebhookQueue queue, Console console, DemoProperties demo, Addresses addresses) {
		this.listeners = listeners;
		this.kafka = kafka;
		this.queue = queue;
		this.console = console;
		this.demo = demo;
		this.addresses = addresses;
	}

	/** Runs the demo, and returns whether the promises were kept. */
	boolean tell() throws InterruptedException {
		RestClient endpoint = RestClient.create(this.addresses.endpoint(WebhookQueue.ID));
		this.console.title("An operator finds and pauses a customer");
		this.console.say(
				"%d events a second go to one partition, for %d customers. One of them is down, and has %,d events "
						+ "in front of all others. You can follow it on the operator's page:",
				this.demo.rate(), CUSTOMERS, BACKLOG);
		this.console.unwrapped(this.addresses.page("tenants", WebhookQueue.ID));
		this.console.gap();
		for (int event = 0; event < BACKLOG; event++) {
			send(WebhookQueue.BROKEN);
		}
		Objects.requireNonNull(this.listeners.getListenerContainer(WebhookQueue.ID)).start();
		sendToOthers();
		await(() -> waiting() == BACKLOG && worst(endpoint).path("error").isString());
		Promise others = new Promise(waiting() == BACKLOG,
				String.format(Locale.ROOT, "The other customers continue: %,d of %,d events arrived",
						this.queue.delivered(), this.sent - BACKLOG));

		this.console.note("Who is stuck? GET /tenants lists the worst first");
		list(endpoint);
		String customer = worst(endpoint).path("name").asString("");
		Promise found = new Promise(customer.equals(WebhookQueue.BROKEN), "The list begins with " + customer);

		command(endpoint, "pause", customer);
		await(() -> worst(endpoint).path("inFlight").asInt(0) == 0);
		long calls = this.queue.failedCalls();
		sendToOthers();
		list(endpoint);
		long inPause = this.queue.failedCalls() - calls;
		Promise paused = new Promise(inPause == 0 && worst(endpoint).path("state").asString("").equals("PAUSED"),
				"The paused customer got " + inPause + " calls, after " + calls + " failed ones");

		this.console.note("The customer repairs its server");
		this.queue.repair();
		command(endpoint, "resume", customer);
		await(() -> waiting() == 0);
		List<Promise> promises = List.of(others, found, paused, new Promise(waiting() == 0, String.format(Locale.ROOT,
				"Nothing is lost: %,d of %,d events arrived", this.queue.delivered(), this.sent)));
		this.console.gap();
		this.console.promises(promises);
		return promises.stream().allMatch(Promise::kept);
	}

	/** Keeps the page busy until the thread is interrupted, or the process ends. */
	void invite() throws InterruptedException {
		this.console.title("Your turn: pause " + WebhookQueue.BROKEN);
		this.console.unwrapped("Open " + this.addresses.page("tenants", WebhookQueue.ID) + "/" + WebhookQueue.BROKEN);
		this.console.say("Press \"Pause\" in the customer's row, and watch its backlog grow while the others "
				+ "continue. Then press \"Resume\". Ctrl+C ends the demo.");
		while (true) {
			sendForOneTick((event) -> (event % CUSTOMERS == 0) ? WebhookQueue.BROKEN : other(event));
		}
	}

	private void sendToOthers() throws InterruptedException {
		sendForOneTick(WebhookStory::other);
	}

	private static String other(long event) {
		return "customer-" + (1 + event % (CUSTOMERS - 1));
	}

	private void sendForOneTick(LongFunction<String> customers) throws InterruptedException {
		Timetable timetable = Timetable.fromNow(this.demo.rate());
		long count = timetable.firstFrom(timetable.startNanos() + this.demo.tick().toNanos());
		for (long event = 0; event < count; event++) {
			TimeUnit.NANOSECONDS.sleep(timetable.dueNanos(event) - System.nanoTime());
			send(customers.apply(event));
		}
	}

	private void send(String customer) {
		ProducerRecord<String, WebhookQueue.Event> record = new ProducerRecord<>(WebhookQueue.TOPIC,
				new WebhookQueue.Event(this.sent++));
		record.headers().add("customer", customer.getBytes(StandardCharsets.UTF_8));
		this.kafka.send(record);
	}

	private long waiting() {
		return this.sent - this.queue.delivered();
	}

	private void command(RestClient endpoint, String action, String customer) {
		this.console.note("POST {\"action\":\"%s\",\"tenant\":\"%s\",\"reason\":\"demo\"}", action, customer);
		endpoint.post()
			.contentType(MediaType.APPLICATION_JSON)
			.body(Map.of("action", action, "tenant", customer, "reason", "demo"))
			.retrieve()
			.toBodilessEntity();
	}

	private void list(RestClient endpoint) {
		this.console.tenantLine("customer", "state", "backlog", "last exception");
		tenants(endpoint).valueStream()
			.limit(LISTED)
			.forEach((tenant) -> this.console.tenantLine(tenant.path("name").asString(""),
					tenant.path("state").asString(""), tenant.path("backlog").asString(""),
					tenant.path("error").isString() ? tenant.path("error").asString() : "-"));
		this.console.gap();
	}

	private static JsonNode worst(RestClient endpoint) {
		return tenants(endpoint).path(0);
	}

	private static JsonNode tenants(RestClient endpoint) {
		return Objects.requireNonNull(endpoint.get().uri("/tenants").retrieve().body(JsonNode.class)).path("tenants");
	}

	/** Waits for a condition, or until the patience ends; a promise then fails. */
	private void await(BooleanSupplier condition) throws InterruptedException {
		long deadline = System.nanoTime() + this.demo.patience().toNanos();
		while (!condition.getAsBoolean() && System.nanoTime() - deadline < 0) {
			TimeUnit.MILLISECONDS.sleep(200);
		}
	}

}
