package io.queuestarter.actuate;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.actuate.audit.listener.AuditApplicationEvent;
import org.springframework.boot.actuate.endpoint.InvocationContext;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.annotation.DiscoveredEndpoint;
import org.springframework.boot.actuate.endpoint.jmx.JmxEndpointsSupplier;
import org.springframework.boot.actuate.endpoint.jmx.JmxOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointsSupplier;
import org.springframework.boot.actuate.endpoint.web.WebOperation;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.http.HttpMethod;
import org.springframework.security.authentication.ReactiveAuthenticationManager;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.web.server.ServerHttpSecurity;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetails;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.server.SecurityWebFilterChain;
import reactor.core.publisher.Mono;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.QueueRetryException;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.commands.Commands;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Hold;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.Http.Answer;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

/**
 * Sends each operation of each endpoint as each kind of caller. It fails for an operation
 * or action that {@link #reads()} and {@link #changes()} do not list.
 * <p>
 * The refused changes come first, and must leave everything as it was. The operator then
 * sends the same requests, which shows that they would have had an effect.
 */
@Tag("broker")
class AccessWalkTests {

	/** It is in each key, payload, header and exception message. */
	private static final String CARD = "4111111111111111";

	private static final String QUEUE = "queues/cards";

	/** A queue without order, because only there does a merge wait for the handler. */
	private static final String LETTERS = "queuedlq/refunds";

	private final String topic = Broker.newTopic("walk", 1);

	private final String refunds = Broker.newTopic("walk", 1);

	private QueueApp app;

	private Roles roles;

	/** The path of a job that runs until {@link Cards#hold} is released. */
	private String job;

	@ParameterizedTest
	@EnumSource
	@Variant(of = "onWebFlux")
	void onMvc(Roles roles) {
		walk(roles, QueueApp.of(Cards.class, Mvc.class).secured());
	}

	@ParameterizedTest
	@Cases(value = { "NONE", "NAMED" }, variants = "LEFT_TO_THE_APPLICATION")
	void onWebFlux(Roles roles) {
		assumeFalse(SpringBootVersion.getVersion().startsWith("3."), "Its tests have no WebFlux");
		walk(roles,
				QueueApp.of(Cards.class, WebFlux.class).secured().with("spring.main.web-application-type", "reactive"));
	}

	private List<Read> reads() {
		List<Read> reads = new ArrayList<>();
		Stream.of("queueui", "queueui/index.html").forEach((path) -> reads.add(new Read(path, Content.PAGE)));
		Stream
			.of("queues", QUEUE, QUEUE + "?group=true", QUEUE + "/access", QUEUE + "/history", QUEUE + "/tenants",
					QUEUE + "/rate/preview?value=5", "queuedlq", "queuejobs", this.job, "queuesearch/cards/retries")
			.forEach((path) -> reads.add(new Read(path, Content.ANY)));
		Stream
			.of(QUEUE + "/keys", QUEUE + "/" + this.topic + "-0", LETTERS, LETTERS + "/0/1", LETTERS + "?header=card",
					"queuesearch/cards?record=" + record(0))
			.forEach((path) -> reads.add(new Read(path, Content.RECORDS)));
		for (String search : List.of(LETTERS, "queuesearch/cards")) {
			Stream.of("?key=1-" + CARD, "?contains=" + CARD, "?header=card=" + CARD)
				.forEach((query) -> reads.add(new Read(search + query, Content.SEARCH)));
		}
		return reads;
	}

	/** In an order in which each can be carried out. */
	private List<Change> changes() {
		List<Change> changes = new ArrayList<>();
		Stream.of(QUEUE, LETTERS, this.job).forEach((path) -> changes.add(post(path, "action", "check")));
		changes.add(post(this.job, "action", "pause"));
		changes.add(post(this.job, "action", "resume"));
		changes.add(new Change(this.job, null));
		changes.add(post(LETTERS, "action", "merge"));
		changes.add(onLetters("merge", "offsets", "0@1"));
		changes.add(onLetters("replay", "offsets", "0@2", "value", "fine"));
		changes.add(onLetters("purge", "offsets", "0@3", "confirm", this.refunds + "-dlq"));
		changes.add(onLetters("give-up"));
		changes.add(command("skip", "target", record(0)));
		changes.add(command("dead-letter", "target", record(1)));
		changes.add(command("retry", "target", record(2)));
		changes.add(command("skip-key", "target", record(3)));
		changes.add(command("skip-key", "planId", planId("skip-key", 3)));
		changes.add(command("dead-letter-key", "planId", planId("dead-letter-key", 4)));
		changes.add(command("cancel-key", "target", record(4) + "-5"));
		changes.add(command("skip-failing-keys", "planId", planId("action", "skip-failing-keys")));
		changes.add(command("cancel-key", "target", "failing-keys"));
		Stream.of("skip-failing-keys", "dead-letter-failing-keys", "retry-all", "end-search", "pause", "resume")
			.forEach((action) -> changes.add(command(action)));
		changes.add(post(QUEUE + "/rate", "value", "5", "reason", "INC-7"));
		Stream.of("pause", "resume", "dead-letter-tenant")
			.forEach((action) -> changes.add(command(action, "tenant", "")));
		changes.add(post(QUEUE + "/rate", "value", "30/m", "tenant", CARD, "reason", "INC-7"));
		changes.add(command("skip-tenant", "planId", planId("action", "skip-tenant", "tenant", CARD)));
		changes.add(command("cancel-tenant", "tenant", CARD));
		return changes;
	}

	private void walk(Roles named, QueueApp.Builder builder) {
		this.roles = named;
		named.settings.forEach((key, value) -> builder.with("kafka-queue.security." + key, value));
		Stream.of("queues", "queuedlq", "queuejobs")
			.forEach((endpoint) -> builder.with("management.endpoint." + endpoint + ".access", "unrestricted"));
		builder.prepare((context) -> context.registerBean(Roles.class, () -> named))
			.with("topic", this.topic)
			.with("kafka-queue.listeners.cards.dispatch.tenant-header", "card")
			.with("refunds", this.refunds)
			.with("management.endpoints.web.exposure.include", "*")
			.with("management.endpoints.jmx.exposure.include", "queues,queuedlq,queuejobs")
			.with("management.endpoints.jmx.domain", this.topic)
			.with("spring.jmx.enabled", true)
			.with("spring.jmx.default-domain", this.topic)
			.with("kafka-queue.dlq.show-payloads", "when-authorized")
			.with("kafka-queue.dlq.key-lookup", "when-authorized");
		try (QueueApp started = builder.start()) {
			this.app = started;
			try {
				prepare();
				List<Change> changes = changes();
				assertNothingIsUnknown(changes);
				List<Object> before = state();
				for (Caller caller : Caller.values()) {
					reads().forEach((read) -> assertRead(caller, read));
					if (!named.letsChange(caller)) {
						changes.forEach((change) -> assertRefused(caller, change));
					}
				}
				assertThat(state()).isEqualTo(before);
				if (named.letsChange(Caller.OPERATOR)) {
					changes.forEach(this::assertCarriedOut);
				}
			}
			finally {
				cards().hold.release();
			}
		}
	}

	/** Leaves four letters, records that wait, and a job. JMX needs no role. */
	private void prepare() {
		// A key is listed if a record waits behind its first.
		IntStream.of(0, 1, 2, 3, 4, 4).forEach((key) -> send(this.topic, key));
		// The others only ask for a delay, so no action on failing keys covers them.
		Broker.send(this.topic, "5-" + CARD, "fails");
		IntStream.range(0, 4).forEach((key) -> send(this.refunds, key));
		DeadLetter.await(this.refunds, 4);
		QueueApp.eventually().until(() -> jmx("queues", "detail").at("/summary/retryWaiting").asInt() == 6);
		// A console sends an empty text for a missing tenant.
		assertThat(jmx("queues", "act", "action", "skip-tenant", "tenant", "").get("status").asInt()).isEqualTo(400);
		cards().holdsLetters = true;
		JsonNode started = jmx("queuedlq", "act", "action", "merge", "offsets", "0@0", "dryRun", "false");
		this.job = "queuejobs/" + started.at("/job/id").asString();
		cards().hold.awaitArrived(1);
		QueueApp.eventually().until(() -> !jmx("queues", "records", "partition", "keys").get("keys").isEmpty());
	}

	private static void send(String topic, int key) {
		ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, Broker.bytes(key + "-" + CARD),
				Broker.bytes("card " + CARD));
		record.headers().add("card", Broker.bytes(CARD));
		Broker.send(record);
	}

	private void assertNothingIsUnknown(List<Change> changes) {
		List<String> sent = Stream
			.concat(reads().stream().map((read) -> "GET " + read.path().replaceFirst("\\?.*", "")),
					changes.stream().map((change) -> change.method() + " " + change.path()))
			.toList();
		List<String> routes = new ArrayList<>();
		this.app.bean(WebEndpointsSupplier.class)
			.getEndpoints()
			.stream()
			.filter((endpoint) -> ((DiscoveredEndpoint<?>) endpoint).getEndpointBean()
				.getClass()
				.getName()
				.startsWith("io.queuestarter."))
			.flatMap((endpoint) -> endpoint.getOperations().stream())
			.map(WebOperation::getRequestPredicate)
			.forEach((route) -> routes.add(route.getHttpMethod() + " " + route.getPath()));
		assertThat(routes).contains("DELETE queuejobs/{id}", "GET queueui");
		// Some operations have several views, which only this file tells apart.
		OpenApi.FILE.get("paths")
			.forEachEntry((path, methods) -> methods.propertyNames()
				.forEach((method) -> routes.add(method.toUpperCase(Locale.ROOT) + " " + path.substring(1))));
		assertThat(routes).allSatisfy((route) -> assertThat(sent).as(route)
			.anyMatch((request) -> request.matches(route.replaceAll("\\{[^}]+}", "[^/]+"))));
		for (String endpoint : List.of("queues", "queuedlq", "queuejobs")) {
			List<String> actions = jmx(endpoint, "act", "action", "unknown").get("allowed")
				.valueStream()
				.map(JsonNode::asString)
				.toList();
			assertThat(actions).isNotEmpty()
				.isSubsetOf(changes.stream()
					.filter((change) -> change.path().startsWith(endpoint + "/"))
					.map(Change::action)
					.toList());
		}
	}

	private void assertRead(Caller caller, Read read) {
		Answer answer = http(caller).get(read.path());
		String what = caller + " gets " + read.path() + ": " + answer;
		boolean seesContent = this.roles.showsContent(caller);
		if (!this.roles.letsRead(caller)) {
			// The files of the page hold no data.
			assertThat(answer.status()).as(what)
				.isIn(caller.refusal(), (read.content() == Content.PAGE) ? 200 : caller.refusal());
		}
		else {
			assertThat(answer.status()).as(what)
				.isEqualTo((read.content() == Content.SEARCH && !seesContent) ? 403 : 200);
		}
		if (!seesContent) {
			assertThat(answer.body()).as(what).doesNotContain(CARD);
		}
		else if (read.content() == Content.RECORDS || read.content() == Content.SEARCH) {
			// One step of a search may run out of time.
			QueueApp.eventually()
				.until(() -> http(caller).get(read.path()).body(), (body) -> body.contains("-" + CARD));
		}
	}

	private void assertRefused(Caller caller, Change change) {
		Answer answer = change.send(http(caller));
		String what = caller + " sends " + change + ": " + answer;
		assertThat(answer.status()).as(what).isEqualTo((this.roles == Roles.NONE) ? 403 : caller.refusal());
		assertThat(answer.body()).as(what).doesNotContain(CARD);
		if (this.roles == Roles.NONE) {
			assertThat(answer.body()).as(what).contains("kafka-queue.security.write-roles");
		}
	}

	private void assertCarriedOut(Change change) {
		int audited = cards().audited.get();
		// The last job may still be leaving its group.
		Answer answer = QueueApp.eventually()
			.until(() -> change.send(http(Caller.OPERATOR)), (any) -> !any.body().contains("queue/job-running"));
		String what = change + ": " + answer;
		if (change.action().equals("cancel-key") && answer.body().contains("there is none")) {
			// The finished action on that key has removed itself meanwhile.
			return;
		}
		assertThat(answer.status()).as(what).isIn(200, 202);
		if (!this.roles.showsContent(Caller.OPERATOR)) {
			assertThat(answer.body()).as(what).doesNotContain(CARD);
		}
		if (change.body() == null) {
			cards().hold.release();
		}
		if (change.body() == null || (change.body().containsKey("reason") && !answer.body().contains("only a plan"))) {
			QueueApp.eventually().alias(what).until(() -> cards().audited.get() > audited);
		}
	}

	/** All that a change could touch. */
	private List<Object> state() {
		Commands commands = QueueControl.of(this.app.queue("cards")).commands();
		List<Object> state = new ArrayList<>(
				List.of(cards().audited.get(), cards().calls.get(), Broker.letters(this.refunds + "-dlq").size(),
						commands.pauses(), commands.limits(), commands.ofTenants()));
		jmx("queuejobs", "list").get("jobs").forEach((each) -> state.add(each.get("id") + " " + each.get("status")));
		return state;
	}

	private String planId(String action, int offset) {
		return planId("action", action, "target", record(offset));
	}

	private String planId(String... parameters) {
		JsonNode answer = jmx("queues", "act", parameters);
		assertThat(answer.findValue("planId")).as("%s", answer).isNotNull();
		return answer.findValue("planId").asString();
	}

	private JsonNode jmx(String endpoint, String name, String... parameters) {
		JmxOperation operation = this.app.bean(JmxEndpointsSupplier.class)
			.getEndpoints()
			.stream()
			.filter((each) -> each.getEndpointId().toString().equals(endpoint))
			.flatMap((each) -> each.getOperations().stream())
			.filter((each) -> each.getName().equals(name))
			.findAny()
			.orElseThrow();
		Map<String, Object> arguments = new HashMap<>(mapOf(parameters));
		if (!operation.getParameters().isEmpty()) {
			arguments.put("id", endpoint.equals("queues") ? "cards" : "refunds");
		}
		return JsonMapper.shared()
			.valueToTree(operation.invoke(new InvocationContext(SecurityContext.NONE, arguments)));
	}

	private Http http(Caller caller) {
		Http anonymous = Http.actuator(this.app);
		return (caller == Caller.ANONYMOUS) ? anonymous : anonymous.as(caller.name());
	}

	private Cards cards() {
		return this.app.bean(Cards.class);
	}

	private String record(int offset) {
		return this.topic + "-0@" + offset;
	}

	private static Change command(String action, String... more) {
		Change change = post(QUEUE, more);
		change.body().putAll(Map.of("action", action, "reason", "INC-7"));
		return change;
	}

	private static Change onLetters(String action, String... more) {
		Change change = post(LETTERS, more);
		change.body().putAll(Map.of("action", action, "reason", "INC-7", "dryRun", "false"));
		return change;
	}

	private static Change post(String path, String... parameters) {
		return new Change(path, mapOf(parameters));
	}

	private static Map<String, String> mapOf(String... namesAndValues) {
		Map<String, String> map = new HashMap<>();
		for (int index = 0; index < namesAndValues.length; index += 2) {
			map.put(namesAndValues[index], namesAndValues[index + 1]);
		}
		return map;
	}

	private static UserDetails user(String name) {
		return User.withUsername(name).password("{noop}" + name).roles(name).build();
	}

	/** Each user has the role of that name. */
	enum Caller {

		ANONYMOUS, CUSTOMER, READER, OPERATOR;

		int refusal() {
			return (this == ANONYMOUS) ? 401 : 403;
		}

	}

	/** What {@code kafka-queue.security} says. */
	enum Roles {

		/** The application lets everybody do everything. */
		NONE(Map.of()),

		/** So it does here. */
		NAMED(Map.of("read-roles", "READER", "write-roles", "OPERATOR")),

		/** The application lets everybody read, and operators make changes. */
		LEFT_TO_THE_APPLICATION(Map.of("write-roles", "*"));

		private final Map<String, String> settings;

		Roles(Map<String, String> settings) {
			this.settings = settings;
		}

		boolean letsRead(Caller caller) {
			return this != NAMED || caller == Caller.READER || caller == Caller.OPERATOR;
		}

		boolean letsChange(Caller caller) {
			return this != NONE && caller == Caller.OPERATOR;
		}

		boolean showsContent(Caller caller) {
			return this == NAMED && caller == Caller.OPERATOR;
		}

	}

	enum Content {

		/** A static file. */
		PAGE,

		/** An answer that need not quote a record. */
		ANY,

		/** An answer that quotes records for those who may see them. */
		RECORDS,

		/** A search by content, whose matches would reveal it. */
		SEARCH

	}

	record Read(String path, Content content) {
	}

	/** A POST, or without a body a DELETE. */
	record Change(String path, Map<String, String> body) {

		String method() {
			return (this.body != null) ? "POST" : "DELETE";
		}

		String action() {
			return (this.body != null) ? this.body.getOrDefault("action", "") : "";
		}

		Answer send(Http http) {
			return (this.body != null) ? http.post(this.path, this.body) : http.delete(this.path);
		}

	}

	static class Cards {

		private final Hold hold = new Hold(Duration.ofMinutes(10));

		private final AtomicInteger calls = new AtomicInteger();

		private final AtomicInteger audited = new AtomicInteger();

		private volatile boolean holdsLetters;

		@QueueListener(id = "cards", topics = "${topic}", groupId = "${topic}", ordering = "key")
		void charge(String value) {
			if (value.equals("fails")) {
				throw new IllegalStateException("Closed: " + CARD);
			}
			this.calls.incrementAndGet();
			throw new QueueRetryException(Duration.ofMinutes(30), new IllegalStateException("Locked: " + CARD));
		}

		@QueueListener(id = "refunds", topics = "${refunds}", groupId = "${refunds}", timeout = "10m")
		void refund(String value) throws InterruptedException {
			this.calls.incrementAndGet();
			if (!this.holdsLetters) {
				throw new QueueRejectException("Declined: " + CARD);
			}
			this.hold.await();
		}

		@EventListener
		void count(AuditApplicationEvent event) {
			// The end of a job comes late, and would count for the next request.
			if (event.getAuditEvent().getType().matches("QUEUE_(?!JOB_ENDED).*")) {
				this.audited.incrementAndGet();
			}
		}

	}

	static class Mvc {

		@Bean
		UserDetailsService users() {
			return AccessWalkTests::user;
		}

		@Bean
		SecurityFilterChain chain(HttpSecurity http, Roles roles) throws Exception {
			return http.authorizeHttpRequests((requests) -> {
				if (roles == Roles.LEFT_TO_THE_APPLICATION) {
					Stream.of(HttpMethod.POST, HttpMethod.DELETE)
						.forEach((method) -> requests.requestMatchers(method, "/actuator/**").hasRole("OPERATOR"));
				}
				requests.anyRequest().permitAll();
			}).httpBasic(Customizer.withDefaults()).csrf((csrf) -> csrf.disable()).build();
		}

	}

	static class WebFlux {

		/** Spring's own manager would spend 80 ms on each request. */
		@Bean
		ReactiveAuthenticationManager users() {
			return (login) -> Mono.just(UsernamePasswordAuthenticationToken.authenticated(login.getName(), null,
					user(login.getName()).getAuthorities()));
		}

		@Bean
		SecurityWebFilterChain chain(ServerHttpSecurity http, Roles roles) {
			return http.authorizeExchange((requests) -> {
				if (roles == Roles.LEFT_TO_THE_APPLICATION) {
					Stream.of(HttpMethod.POST, HttpMethod.DELETE)
						.forEach((method) -> requests.pathMatchers(method, "/actuator/**").hasRole("OPERATOR"));
				}
				requests.anyExchange().permitAll();
			}).httpBasic(Customizer.withDefaults()).csrf((csrf) -> csrf.disable()).build();
		}

	}

}
