package io.queuestarter.upgrade;

import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import tools.jackson.databind.JsonNode;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;

/**
 * The JSON fields, meters and headers that the version on the class path shows while it
 * runs, one to a line.
 */
final class RunningApi {

	/** Objects whose names are data. */
	private static final Set<String> MAPS = Set.of("settings", "perException", "perTarget", "skipped", "obstacles",
			"filter");

	/** Tags whose values dashboards select. */
	private static final Set<String> CHOICES = Set.of("outcome", "reason", "kind", "action", "result");

	private final Set<String> lines = new TreeSet<>();

	private final QueueApp app;

	private final Http http;

	private RunningApi(QueueApp app) {
		this.app = app;
		this.http = Http.actuator(app);
	}

	static Set<String> lines() {
		String topic = Broker.newTopic("api", 1, Map.of("retention.ms", "604800000"));
		QueueApp.Builder builder = Billing.web(topic, Database.Beans.class)
			.with("url", Database.h2())
			.with("kafka-queue.outbox.enabled", true)
			.with("kafka-queue.defaults.lanes.header", "tenancy")
			.with("management.endpoint.health.probes.enabled", true)
			// So the held record causes a finding with a topic, partition and offset.
			.with("kafka-queue.doctor.retention-share", "0.000000001")
			.with("kafka-queue.doctor.interval", "500ms");
		Billing.send(topic, "stuck", 1);
		Billing.send(topic, "bad", 2, "tenancy", "default");
		Billing.send(topic, "ok", 1);
		try (QueueApp app = builder.start()) {
			RunningApi api = new RunningApi(app);
			DeadLetter.await(topic, 2)
				.get(0)
				.record()
				.headers()
				.forEach((header) -> api.lines.add("header " + header.key()));
			api.lines.remove("header tenancy");
			api.addLetters(topic);
			api.addQueues(topic);
			api.addMeters();
			// Only some versions of Micrometer add this meter to each observation.
			api.lines.removeIf((line) -> line.matches("(meter|prometheus) kafka.queue.process.active.*"));
			return api.lines;
		}
	}

	private void addLetters(String topic) {
		add("queuedlq", this.http.get("queuedlq"));
		add("queuedlq/{id}", this.http.get("queuedlq/billing"));
		add("queuedlq/{id}/{partition}/{offset}", this.http.get("queuedlq/billing/0/0"));
		add("plan", this.http.post("queuedlq/billing", Map.of("action", "merge")));
		add("give-up", this.http.post("queuedlq/billing", Map.of("action", "give-up")));
		JsonNode problem = this.http.get("queuedlq/billing?reason=none").json();
		add("json problem ", problem, false);
		problem.get("allowed").forEach((reason) -> this.lines.add("filter reason=" + reason.asString()));
		// It has no origin, so the job lists it as skipped.
		Broker.send(topic + "-dlq", null, "stray");
		add("queuejobs/{id}", Billing.runJob(this.app, "merge", "0@2"));
		add("queuejobs", this.http.get("queuejobs"));
	}

	private void addQueues(String topic) {
		QueueApp.eventually()
			.until(() -> Billing.values(this.app).size() == 1
					&& this.http.get("queues/billing").at("/partitionList/0/head/state").equals("IN_FLIGHT"));
		QueueApp.eventually().until(() -> this.http.get("health/queues/billing").body().contains("RETENTION"));
		this.http.post("queues/billing", Map.of("action", "pause", "reason", "INC-7"));
		add("queues", this.http.get("queues"));
		add("queues/{id}", this.http.get("queues/billing"));
		add("queues/{id}", this.http.get("queues/billing?group=true"));
		add("queues/{id}/{partition}", this.http.get("queues/billing/" + topic + "-0"));
		add("queues/{id}/tenants", this.http.get("queues/billing/tenants"));
		add("queues/{id}/keys", this.http.get("queues/billing/keys"));
		Http.Answer history = QueueApp.eventually()
			.until(() -> this.http.get("queues/billing/history"), (answer) -> answer.body().contains("[{"));
		add("queues/{id}/history", history);
		// The sample with the start is left out if it was taken before the assignment.
		add("json queues/{id}/history .samples[].starts", history.json().get("starts"), false);
		add("queuesearch/{id}",
				QueueApp.eventually()
					.until(() -> this.http.get("queuesearch/billing?contains=ok-"),
							(found) -> found.body().contains("\"events\":[{")));
		add("json health .components.queues", this.http.get("health").json().at("/components/queues"), false);
		add("health/queues", this.http.get("health/queues"));
		add("health/queues/{id}", this.http.get("health/queues/billing"));
		// Health has these fields only while a problem lasts.
		this.lines.removeIf((line) -> line.startsWith("json health") && line.endsWith("Problem"));
	}

	/** A request that this version does not know adds nothing. */
	private void add(String name, Http.Answer answer) {
		if (answer.status() == 200) {
			add("json " + name + " ", answer.json(), false);
		}
	}

	private void add(String path, JsonNode node, boolean isMap) {
		if (node.isArray()) {
			node.forEach((element) -> add(path + "[]", element, false));
		}
		node.properties().forEach((field) -> {
			boolean isData = isMap || field.getKey().equals(Billing.ID) || !field.getKey().matches("[a-zA-Z]+");
			String next = path + "." + (isData ? "*" : field.getKey());
			this.lines.add(next);
			add(next, field.getValue(), MAPS.contains(field.getKey()));
		});
	}

	private void addMeters() {
		this.app.bean(MeterRegistry.class)
			.getMeters()
			.stream()
			.map(Meter::getId)
			.filter((id) -> id.getName().startsWith("kafka.queue."))
			.forEach((id) -> id.getTags()
				.forEach((tag) -> this.lines.add("meter " + id.getName() + " " + id.getType() + " " + tag.getKey()
						+ (CHOICES.contains(tag.getKey()) ? "=" + tag.getValue() : ""))));
		this.http.get("prometheus")
			.body()
			.lines()
			.filter((line) -> line.startsWith("kafka_queue_"))
			.forEach((line) -> this.lines.add("prometheus " + line.split("[{ ]")[0]));
	}

}
