package io.queuestarter.docs;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import com.sun.net.httpserver.HttpServer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.dao.DuplicateKeyException;
import org.yaml.snakeyaml.Yaml;

import io.queuestarter.QueueRegistry;
import io.queuestarter.QueueRetryException;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Each recipe of the manual does what it promises, with the code and settings that it
 * shows.
 */
@Tag("slow")
class RecipeTests {

	private static final String TRIP = "{'card':'visa','cents':5}";

	private static final String CHARGE = "charge[Trip[card=visa, cents=5]]";

	private static final Duration HOUR = Duration.ofHours(1);

	@TempDir
	Path folder;

	private Recipe recipe;

	private HttpServer server;

	private Recipe read(String name, String... topics) throws IOException {
		this.recipe = new Recipe(name, this.folder, topics);
		return this.recipe;
	}

	@AfterEach
	void stop() {
		if (this.recipe != null) {
			this.recipe.close();
		}
		if (this.server != null) {
			this.server.stop(0);
		}
	}

	@Test
	void failingEntryHoldsOnlyItsAccount() throws IOException {
		Recipe ledger = read("ledger", "entries").start();
		ledger.send("entries", "a", "{'account':'a','cents':1}");
		ledger.send("entries", "a", "unreadable");
		ledger.send("entries", "a", "{'account':'a','cents':3}");
		IntStream.rangeClosed(11, 14)
			.forEach((cents) -> ledger.send("entries", "b", "{'account':'b','cents':" + cents + "}"));

		QueueApp.eventually()
			.during(Duration.ofSeconds(1))
			.untilAsserted(() -> assertThat(
					ledger.db().sql("select cents from entry order by account, id").query(Integer.class).list())
				.containsExactly(1, 11, 12, 13, 14));
	}

	@Test
	void newestChangeOfEachRowIsAppliedAndATombstoneRemovesIt() throws IOException {
		Recipe changes = read("database-changes", "shop.public.customers");
		for (String change : Arrays.asList("{'op':'c','before':null,'after':{'id':7,'name':'Ada'}}",
				"{'op':'d','before':{'id':7},'after':null}", null)) {
			changes.send("shop.public.customers", "7", change);
		}
		changes.send("shop.public.customers", "8", "{'op':'c','after':{'id':8,'name':'Eva'}}");
		changes.send("shop.public.customers", "8", "{'op':'u','after':{'id':8,'name':'Eve'}}");
		changes.send("shop.public.customers", "9", "{'op':'d','before':{'id':9},'after':null}");

		changes.start().awaitCommit("search-index", "shop.public.customers", 6);

		assertThat(changes.calls()).containsExactlyInAnyOrder("remove[7]", "put[8, Customer[id=8, name=Eve]]",
				"remove[9]");
	}

	@Test
	void changeOfAnotherShapeRemovesNoRow() throws IOException {
		Recipe changes = read("database-changes", "shop.public.customers")
			.with("kafka-queue.defaults.retry.max-attempts", 1);
		changes.send("shop.public.customers", "7",
				"{'schema':{'type':'struct'},'payload':{'op':'u','before':null,'after':{'id':7,'name':'Ada'}}}");

		changes.send("shop.public.customers", "8", "{'id':8,'name':'Eva'}");

		changes.start().awaitCommit("search-index", "shop.public.customers", 2);

		assertThat(changes.calls()).isEmpty();
	}

	@Test
	void declinedCardMarksItsOrder() throws IOException {
		Recipe billing = read("declined-card", "trips").answering("charge", (trip) -> false).start();
		billing.send("trips", "4711", TRIP);

		assertThat(billing.awaitCalls(2)).containsExactly(CHARGE, "markFailed[4711, nack]");
	}

	@Test
	void onlyTheFailedRecordOfABatchRunsAgain() throws IOException {
		Recipe accounting = read("batches", "trips").answering("book",
				(arguments) -> (((List<?>) arguments[0]).size() != 1) ? Map.of(1, new IllegalStateException())
						: Map.of());
		Stream.of(1, 2, 3).forEach((cents) -> accounting.send("trips", null, "{'card':'a','cents':" + cents + "}"));
		// A busy machine could otherwise start the batch before it has all three.
		accounting.with("kafka-queue.defaults.batch.linger", "500ms").start().awaitCommit("accounting-svc", "trips", 3);

		assertThat(accounting.calls()).hasSize(2).endsWith("book[[Trip[card=a, cents=2]]]");
	}

	@Test
	void uniqueKeySkipsTheSecondCopy() throws IOException {
		Recipe billing = read("unique-key", "trips").start();
		billing.db().sql("insert into account values ('visa', 100)").update();
		Stream.of("t1", "t1", "t2")
			.forEach((id) -> billing.send("trips", null, "{'id':'" + id + "','card':'visa','cents':5}"));
		billing.awaitCommit("billing-svc", "trips", 3);

		assertThat(billing.db().sql("select balance from account").query(Long.class).single()).isEqualTo(90);
	}

	@Test
	void extendedCallOutlastsTheTimeout() throws IOException {
		Recipe exports = read("long-calls", "exports").with("kafka-queue.defaults.timeout", "2s")
			.answering("print",
					(page) -> Awaitility.await().pollDelay(Duration.ofMillis(1500)).until(() -> page, Objects::nonNull))
			.start();
		exports.send("exports", null, "{'customer':'acme','pages':2}");
		exports.awaitCommit("export-svc", "exports", 1);

		assertThat(exports.calls()).containsExactly("print[acme, 0]", "print[acme, 1]");
	}

	@Test
	void typeHeaderSelectsTheMethod() throws IOException {
		Recipe billing = read("several-types", "trips").start();
		billing.send("trips", null, TRIP, "__TypeId__", "com.sender.Trip");
		billing.send("trips", null, "{'card':'visa','reason':'late'}", "__TypeId__", "com.sender.Refund");

		assertThat(billing.awaitCalls(2)).containsExactlyInAnyOrder(CHARGE, "refund[Refund[card=visa, reason=late]]");
	}

	@Test
	void filterDiscardsHeartbeats() throws IOException {
		Recipe billing = read("filter", "trips").start();
		billing.send("trips", null, TRIP, "heartbeat", "1");
		billing.send("trips", null, TRIP);
		billing.awaitCommit("billing-svc", "trips", 2);

		assertThat(billing.calls()).containsExactly(CHARGE);
	}

	@Test
	void customerGetsAQueueAndLosesIt() throws IOException {
		Recipe queues = read("queue-per-customer").start();
		String customer = queues.named("acme");
		Broker.createTopic("trips-" + customer, 1, Map.of());
		queues.call("add", customer, queues.app().context().getBean("Provider"));
		Broker.send("trips-" + customer, null, TRIP.replace('\'', '"'));

		assertThat(queues.awaitCalls(1)).containsExactly(CHARGE);
		queues.call("remove", customer);
		assertThat(queues.app().bean(QueueRegistry.class).ids()).isEmpty();
	}

	@Test
	void templateSendsOneOrMany() throws IOException {
		Recipe trips = read("send", "trips").start();
		trips.call("finish", trips.create("Trip", "visa", 5));
		trips.call("finishAll", List.of(trips.create("Trip", "amex", 6), trips.create("Trip", "jcb", 7)));

		assertThat(Broker.records(trips.named("trips"))).extracting((record) -> new String(record.key()))
			.containsExactly("visa", "amex", "jcb");
	}

	@Test
	void handlerSendsAReceipt() throws IOException {
		Recipe receipts = read("send-from-a-handler", "trips", "receipts").start();
		receipts.send("trips", null, TRIP);
		receipts.awaitCommit("receipt-svc", "trips", 1);

		assertThat(Broker.records(receipts.named("receipts"))).extracting((record) -> new String(record.value()))
			.containsExactly(TRIP.replace('\'', '"'));
	}

	@Test
	void outboxSendsOnlyWhatHasCommitted() throws IOException {
		Recipe trips = read("outbox", "trips").start();
		trips.call("finish", trips.create("Trip", "t1", 5));
		assertThatExceptionOfType(DuplicateKeyException.class)
			.isThrownBy(() -> trips.call("finish", trips.create("Trip", "t1", 6)));
		trips.call("finish", trips.create("Trip", "t2", 7));

		assertThat(trips.awaitRecords("trips", 2)).extracting((record) -> new String(record.key()))
			.containsExactlyInAnyOrder("t1", "t2");
	}

	@Test
	void confirmationCancelsTheExpiry() throws IOException {
		Recipe reservations = read("cancel-a-reminder", "expiries").start();
		Stream.of("r1", "r1", "r2").forEach((id) -> reservations.call("reserve", id));

		assertThat(reservations.call("confirm", "r1")).isEqualTo(true);
		assertThat(reservations.db()
			.sql("select name from kafka_queue_outbox where name is not null")
			.query(String.class)
			.list()).containsExactly("r2");
	}

	@Test
	void reminderWaitsForItsTime() throws IOException {
		CompletableFuture<Instant> reminded = new CompletableFuture<>();
		Recipe reminders = read("reminder", "reminders")
			.answering("remind", (customer) -> reminded.complete(Instant.now()))
			.start();
		Instant due = Instant.ofEpochMilli(System.currentTimeMillis() + 2000);
		reminders.call("schedule", "acme", due);

		assertThat(QueueApp.eventually().until(() -> reminded.getNow(null), Objects::nonNull)).isAfterOrEqualTo(due);
		assertThat(reminders.calls()).containsExactly("remind[acme]");
	}

	@Test
	void delayHoldsYoungRecords() throws IOException {
		Recipe ratings = read("delay", "trips");
		Broker.send(ratings.record("trips", null, TRIP, HOUR));
		ratings.send("trips", null, "{'card':'young','cents':1}");
		ratings.start().awaitCommit("rating-svc", "trips", 1);

		assertThat(ratings.calls()).containsExactly("askForRating[Trip[card=visa, cents=5]]");
	}

	@Test
	void oldCodeIsDeadLettered() throws IOException {
		Recipe codes = read("too-old", "codes");
		Broker.send(codes.record("codes", null, "{'phone':'1','digits':'old'}", HOUR));
		codes.send("codes", null, "{'phone':'1','digits':'new'}");
		codes.start().awaitCommit("code-svc", "codes", 2);

		assertThat(codes.calls()).containsExactly("send[Code[phone=1, digits=new]]");
		assertThat(DeadLetter.awaitOne(codes.named("codes")).reason()).isEqualTo("too_old");
	}

	@Test
	void urgentTopicGoesFirst() throws IOException {
		// With one slot, the calls have an order.
		Recipe previews = read("priority", "web-events", "sync.events")
			.with("kafka-queue.defaults.dispatch.max-in-flight", 1);
		Stream.of("sync.events", "web-events")
			.forEach((topic) -> Broker.sendAll(IntStream.range(0, 10)
				.mapToObj((number) -> previews.record(topic, null, "{'file':'" + topic + "'}", Duration.ZERO))));

		assertThat(previews.start().awaitCalls(20).subList(0, 10)).containsOnly("render[Upload[file=web-events]]");
	}

	@Test
	void newOrderPassesTheBacklog() throws IOException {
		// At this rate, the backlog needs over three minutes.
		Recipe mails = read("fresh-first", "orders").with("kafka-queue.defaults.dispatch.rate.records", 50);
		Broker.sendAll(
				IntStream.range(0, 10_000).mapToObj((number) -> mails.record("orders", null, "{'id':'old'}", HOUR)));
		mails.start();
		QueueApp.eventually().until(() -> mails.app().queue("mails").figures().freshFirst().backlog() > 0);
		mails.send("orders", null, "{'id':'new'}");

		QueueApp.eventually()
			.untilAsserted(
					() -> assertThat(mails.calls()).contains("confirm[Order[id=new]]", "confirm[Order[id=old]]"));
	}

	@Test
	void hangingProviderDelaysNoOther() throws IOException {
		CompletableFuture<Object> visa = new CompletableFuture<>();
		Recipe billing = read("slow-provider", "trips").answering("charge",
				(arguments) -> arguments[0].equals("visa") ? visa.join() : null);
		Broker.sendAll(IntStream.range(0, 300)
			.mapToObj((number) -> billing.record("trips", null, TRIP, Duration.ZERO, "provider", "visa")));
		try {
			billing.start().awaitCalls(100);
			billing.send("trips", null, TRIP, "provider", "amex");

			assertThat(billing.awaitCalls(101)).hasSize(101).contains("charge[amex, Trip[card=visa, cents=5]]");
		}
		finally {
			visa.complete(null);
		}
	}

	@Test
	void refusedCallWaitsAndCostsNoAttempt() throws IOException {
		List<Instant> requests = new CopyOnWriteArrayList<>();
		String url = serve((body) -> {
			requests.add(Instant.now());
			return (requests.size() != 1) ? 204 : 429;
		});
		Recipe billing = read("rate-limited-api", "trips").with("provider.url", url)
			.with("kafka-queue.defaults.retry.max-attempts", 1)
			.start();
		billing.send("trips", null, TRIP);
		billing.awaitCommit("billing-svc", "trips", 1);

		assertThat(requests).hasSize(2);
		assertThat(requests.get(1)).isAfter(requests.get(0).plusMillis(1900));
	}

	@Test
	void webhookThatIsRedirectedBecomesALetter() throws IOException {
		String url = serve((body) -> body.isEmpty() ? 204 : Integer.parseInt(body));
		Recipe webhooks = read("webhooks", "events").with("kafka-queue.defaults.retry.max-attempts", 1).start();
		webhooks.db().sql("insert into customer values ('acme', ?, null)").param(url).update();

		Stream.of("308", "302", "200").forEach((status) -> webhooks.send("events", null, status, "customer", "acme"));

		webhooks.awaitCommit("webhook-svc", "events", 3);
		assertThat(webhooks.awaitRecords("events-dlq", 2))
			.map((letter) -> new String(letter.value(), StandardCharsets.UTF_8))
			.containsExactlyInAnyOrder("308", "302");
	}

	@Test
	void eachCustomerOfWebhooksHasItsOwnPace() throws IOException {
		Map<String, List<Instant>> calls = new ConcurrentHashMap<>();
		Function<String, List<Instant>> callsOf = (customer) -> calls.computeIfAbsent(customer,
				(name) -> new CopyOnWriteArrayList<>());
		AtomicBoolean isDown = new AtomicBoolean(true);
		String url = serve((body) -> {
			String customer = body.replaceAll(".*:\"|\"}", "");
			callsOf.apply(customer).add(Instant.now());
			return (customer.equals("down") && isDown.get()) ? 503
					: (customer.equals("busy") && callsOf.apply(customer).size() == 1) ? 429 : 204;
		});
		// With one call at a time, none is under way when a customer asks for a delay.
		Recipe webhooks = read("webhooks", "events")
			.with("kafka-queue.listeners.webhooks.dispatch.tenant-max-in-flight", 1)
			.withEndpoints()
			.start();
		Http http = Http.actuator(webhooks.app());
		assertThat(
				http.post("queues/webhooks", Map.of("action", "pause", "tenant", "paused", "reason", "asked")).status())
			.isEqualTo(200);
		for (String customer : List.of("down", "paused", "busy", "slow", "healthy")) {
			webhooks.db()
				.sql("insert into customer values (?, ?, ?)")
				.params(customer, url, customer.equals("slow") ? 60 : null)
				.update();
			IntStream.range(0, 4)
				.forEach((event) -> webhooks.send("events", null, "{'to':'" + customer + "'}", "customer", customer));
		}

		QueueApp.eventually()
			.until(() -> callsOf.apply("slow").size() == 4 && callsOf.apply("busy").size() == 5
					&& callsOf.apply("healthy").size() == 4);
		// The first call also starts the client, so it may arrive late.
		assertThat(callsOf.apply("slow").get(3)).isAfter(callsOf.apply("slow").get(0).plusMillis(1_500));
		assertThat(callsOf.apply("busy").get(1)).isAfter(callsOf.apply("busy").get(0).plusMillis(1_900));
		assertThat(callsOf.apply("down")).isNotEmpty();
		assertThat(callsOf.apply("paused")).isEmpty();

		isDown.set(false);
		http.post("queues/webhooks", Map.of("action", "resume", "tenant", "paused"));
		QueueApp.eventually().until(() -> webhooks.app().queue("webhooks").outcomes().acknowledgedCount() == 20);
		assertThat(callsOf.apply("paused")).hasSize(4);
	}

	@Test
	void pushQueueNeedsNoCode() throws IOException {
		List<String> bodies = new CopyOnWriteArrayList<>();
		String url = serve((body) -> {
			bodies.add(body);
			return 204;
		});
		Recipe billing = read("push", "trips").with("kafka-queue.listeners.billing.push.url", url).start();
		billing.send("trips", null, TRIP);
		billing.awaitCommit("billing-svc", "trips", 1);

		assertThat(bodies).containsExactly(TRIP.replace('\'', '"'));
	}

	/**
	 * Starts a service that answers a body with a status, and returns its address. A 429
	 * asks for two seconds.
	 */
	private String serve(ToIntFunction<String> status) throws IOException {
		this.server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
		this.server.createContext("/", (exchange) -> {
			exchange.getResponseHeaders().add("Retry-After", "2.0");
			exchange.getResponseHeaders().add("Location", "/moved");
			exchange.sendResponseHeaders(status.applyAsInt(new String(exchange.getRequestBody().readAllBytes())), -1);
			exchange.close();
		});
		this.server.start();
		return "http://localhost:" + this.server.getAddress().getPort();
	}

	@Test
	void laneHasItsOwnHandler() throws IOException {
		Recipe billing = read("test-traffic", "trips").start();
		billing.send("trips", null, TRIP);
		billing.send("trips", null, TRIP, "tenancy", "load-test");

		assertThat(billing.awaitCalls(2)).containsExactlyInAnyOrder(CHARGE, CHARGE.replace("charge", "pretend"));
	}

	@Test
	void relayKeepsTheKeyAndAddsAnId() throws IOException {
		Recipe relay = read("more-instances", "trips", "trips-wide").start();
		relay.send("trips", "visa", TRIP);

		ConsumerRecord<byte[], byte[]> copy = relay.awaitRecords("trips-wide", 1).get(0);
		assertThat(copy.key()).asString().isEqualTo("visa");
		assertThat(copy.headers().lastHeader("trip-id").value()).isNotEmpty();
	}

	@Test
	@Variant(of = "filterDiscardsHeartbeats")
	void triggersOfKedaSeeLagExactlyWhileRecordsWait() throws IOException {
		List<Map<String, Map<String, String>>> triggers = new Yaml()
			.load(Recipe.pageOf("keda").split("```yaml\n")[2].split("```")[0]);
		// The recipe with a filter has the names that the triggers use.
		Recipe billing = read("filter", "trips");
		Broker.createTopic(billing.named("trips-billing-retry-scheduled"), 8, Map.of());
		billing.answering("charge", (trip) -> {
			if (trip[0].toString().contains("closed")) {
				throw new QueueRetryException(HOUR);
			}
			return null;
		}).start();
		Callable<Long> lag = () -> triggers.stream()
			.map((trigger) -> trigger.get("metadata"))
			.mapToLong((trigger) -> lagForKeda(billing.named(trigger.get("consumerGroup")),
					billing.named(trigger.get("topic"))))
			.sum();

		// A record that is due sooner would not pass through the schedule topic.
		billing.send("trips", null, TRIP, "kafka_queue-deliver-at", Instant.now().plusSeconds(20).toString());
		billing.awaitCommit("billing-svc", "trips", 1);
		QueueApp.eventually()
			.atMost(Duration.ofMinutes(1))
			.pollInterval(Duration.ofMillis(500))
			.during(Duration.ofSeconds(1))
			.until(lag, (records) -> records == 0);
		assertThat(billing.calls()).as("calls when the lag stays 0").containsExactly(CHARGE);

		billing.send("trips", null, "{'card':'closed','cents':1}");
		billing.awaitCommit("billing-svc", "trips", 2);
		billing.close();
		QueueApp.eventually().until(lag, (records) -> records > 0);
	}

	/**
	 * With {@code offsetResetPolicy: earliest}, KEDA counts all records of a partition
	 * without a commit.
	 */
	private static long lagForKeda(String group, String topic) {
		return IntStream.range(0, Broker.partitionsOf(topic))
			.mapToLong((partition) -> Broker.end(new TopicPartition(topic, partition))
					- Math.max(0, Broker.committedOffset(group, topic, partition)))
			.sum();
	}

}
