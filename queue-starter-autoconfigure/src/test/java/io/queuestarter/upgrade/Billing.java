package io.queuestarter.upgrade;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.springframework.core.env.Environment;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.view.observe.Doctor;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Hold;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A queue for recording and opening stored data. The beginning of a value says how it
 * fails until it is repaired.
 */
class Billing {

	static final String ID = "billing";

	/** Processed values, each with the id of its record. */
	final Collection<Map.Entry<String, String>> processed = new ConcurrentLinkedQueue<>();

	final Hold hold = new Hold(Duration.ofMinutes(10));

	volatile boolean isRepaired;

	Billing(Environment environment) {
		this.isRepaired = environment.getProperty("repaired", Boolean.class, false);
	}

	@QueueListener(id = "${id:billing}", topics = "${topic}", groupId = "${topic}", timeout = "${timeout:10m}")
	void charge(String value, QueueContext context) throws InterruptedException {
		switch (this.isRepaired ? "" : value.split("-")[0]) {
			case "bad" -> throw new QueueRejectException("Declined");
			case "failing" -> throw new IllegalStateException("Not now");
			case "stuck" -> this.hold.await();
			default -> this.processed.add(Map.entry(value, context.id()));
		}
	}

	static QueueApp.Builder app(String topic, Class<?>... beans) {
		return QueueApp.of(Stream.concat(Stream.of(Billing.class), Stream.of(beans)).toArray(Class<?>[]::new))
			.with("topic", topic)
			// Stuck records would delay each stop.
			.with("kafka-queue.defaults.shutdown.drain-timeout", "0s");
	}

	/** The billing application with a web server, and all endpoints open. */
	static QueueApp.Builder web(String topic, Class<?>... beans) {
		return exposed(app(topic, beans));
	}

	static QueueApp.Builder exposed(QueueApp.Builder app) {
		return app.web()
			.with("management.endpoints.web.exposure.include",
					"health,prometheus,queues,queuedlq,queuejobs,queuesearch")
			.with("kafka-queue.dlq.show-payloads", "always")
			.with("management.endpoints.access.default", "unrestricted")
			.with("kafka-queue.security.write-roles", "*")
			.with("management.endpoint.health.show-details", "always");
	}

	static List<String> values(QueueApp... apps) {
		return Stream.of(apps)
			.flatMap((app) -> app.bean(Billing.class).processed.stream())
			.map(Map.Entry::getKey)
			.toList();
	}

	/**
	 * What the search says about each finished record, with the events of the journal.
	 */
	static List<String> outcomes(QueueApp app) {
		return Stream.of("bad-", "behind-", "settled-")
			.flatMap((kind) -> Http.actuator(app)
				.get("queuesearch/" + ID + "?contains=" + kind)
				.json()
				.get("records")
				.valueStream())
			.map((hit) -> hit.get("payload").asString() + " " + hit.at("/outcome/kind").asString() + " "
					+ hit.at("/outcome/events")
						.valueStream()
						.map((event) -> event.get("kind").asString())
						.sorted()
						.toList())
			.sorted()
			.toList();
	}

	/** Current findings, each with its kind in front. */
	static List<String> findings(QueueApp app) {
		return app.bean(Queues.class)
			.all()
			.stream()
			.flatMap((queue) -> app.bean(Doctor.class).findings(queue).stream())
			.map((finding) -> finding.kind() + " " + finding)
			.toList();
	}

	static void awaitFinding(QueueApp app, String... texts) {
		RigService.patiently()
			.untilAsserted(
					() -> assertThat(findings(app)).anySatisfy((finding) -> assertThat(finding).contains(texts)));
	}

	/** Sends the values {@code prefix-0}, {@code prefix-1} and so on to partition 0. */
	static void send(String topic, String prefix, int count, String... header) {
		Broker.sendAll(IntStream.range(0, count).mapToObj((number) -> {
			ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, 0, Broker.bytes("k" + number),
					Broker.bytes(prefix + "-" + number));
			for (int name = 0; name < header.length; name += 2) {
				record.headers().add(header[name], Broker.bytes(header[name + 1]));
			}
			return record;
		}));
	}

	/** Merges or purges dead letters, and returns the ended job. */
	static Http.Answer runJob(QueueApp app, String action, String offsets) {
		Http http = Http.actuator(app);
		String topic = app.context().getEnvironment().getProperty("topic");
		Http.Answer started = http.post("queuedlq/" + ID, Map.of("action", action, "offsets", offsets, "dryRun",
				"false", "rate", "0", "confirm", topic + "-dlq"));
		assertThat(started.status()).as(started.body()).isEqualTo(202);
		Http.Answer job = RigService.patiently()
			.until(() -> http.get("queuejobs/" + started.at("/job/id")), (answer) -> !answer.at("/ended").isEmpty());
		assertThat(job.at("/status")).as(job.body()).isEqualTo("COMPLETED");
		return job;
	}

}
