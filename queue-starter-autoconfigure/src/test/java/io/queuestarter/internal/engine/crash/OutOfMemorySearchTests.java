package io.queuestarter.internal.engine.crash;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.view.observe.Doctor;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Hold;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A record runs out of memory each time, and the application is started again.
 */
@Tag("slow")
class OutOfMemorySearchTests {

	private final String topic = Broker.newTopic("huge", 1);

	private final Hold hold = new Hold();

	@Test
	void searchIsAFindingAndEndsWithADeadLetter() {
		Broker.sendAll(Stream.of("huge", "small")
			.map((value) -> new ProducerRecord<>(this.topic, 0, null, Broker.bytes(value))));
		for (int crashes = 0; crashes < 2; crashes++) {
			runOutOfMemory();
		}
		try (QueueApp app = start(this.hold)) {
			this.hold.awaitArrived(1);
			QueueApp.eventually().until(() -> findings(app).contains(Finding.Kind.CRASH_SEARCH));
			this.hold.release();
			QueueApp.eventually().until(() -> app.queue("huge").failure() != null);
		}
		runOutOfMemory();
		runOutOfMemory();

		try (QueueApp app = start(null)) {
			assertThat(DeadLetter.awaitOne(this.topic).reason()).isEqualTo("crash");
			QueueApp.eventually().until(() -> Broker.committedSum(this.topic, this.topic) == 2);
			QueueApp.eventually().until(() -> !findings(app).contains(Finding.Kind.CRASH_SEARCH));
			assertThat(app.queue("huge").failure()).isNull();
		}
	}

	@Test
	@Variant(of = "searchIsAFindingAndEndsWithADeadLetter")
	void operatorEndsTheSearch() {
		Stream.of("huge", "huge").forEach((value) -> Broker.send(this.topic, null, value));
		runOutOfMemory();
		runOutOfMemory();
		try (QueueApp app = app(this.hold).web()
			.with("management.endpoints.web.exposure.include", "queues")
			.with("management.endpoint.queues.access", "unrestricted")
			.with("kafka-queue.security.write-roles", "*")
			.start()) {
			QueueApp.eventually().until(() -> findings(app).contains(Finding.Kind.CRASH_SEARCH));

			Http.Answer answer = Http.actuator(app)
				.post("queues/huge", Map.of("action", "end-search", "reason", "INC-7"));

			assertThat(answer.at("/command/detail")).contains("ended: 1.");
			this.hold.awaitArrived(2);
			assertThat(findings(app)).doesNotContain(Finding.Kind.CRASH_SEARCH);
			this.hold.release();
		}
	}

	private void runOutOfMemory() {
		try (QueueApp app = start(null)) {
			QueueApp.eventually().until(() -> app.queue("huge").failure() != null);
		}
	}

	private QueueApp start(Hold before) {
		return app(before).start();
	}

	private QueueApp.Builder app(Hold before) {
		return QueueApp.of()
			.with("topic", this.topic)
			.prepare((context) -> context.registerBean(Handler.class, () -> new Handler(before)));
	}

	private static List<Finding.Kind> findings(QueueApp app) {
		return app.bean(Doctor.class).findings(app.queue("huge")).stream().map(Finding::kind).toList();
	}

	record Handler(Hold before) {

		@QueueListener(id = "huge", topics = "${topic}", groupId = "${topic}")
		void handle(String value) throws InterruptedException {
			if (value.equals("huge")) {
				if (this.before != null) {
					this.before.await();
				}
				throw new OutOfMemoryError("Java heap space");
			}
		}

	}

}
