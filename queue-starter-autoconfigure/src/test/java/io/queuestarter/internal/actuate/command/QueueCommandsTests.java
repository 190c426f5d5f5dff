package io.queuestarter.internal.actuate.command;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.actuate.audit.AuditEvent;
import org.springframework.boot.actuate.audit.listener.AuditApplicationEvent;
import org.springframework.context.event.EventListener;

import io.queuestarter.QueueListener;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Hold;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.Http.Answer;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("broker")
class QueueCommandsTests {

	@Test
	void unclearCommandsAreRefusedWithAllowedValuesAndOthersAreAudited() {
		String topic = Broker.newTopic("commands", 1);
		try (QueueApp app = QueueApp.of(Handler.class)
			.web()
			.with("topic", topic)
			.with("management.endpoints.web.exposure.include", "queues,queuedlq")
			.with("management.endpoint.queuedlq.access", "unrestricted")
			.with("management.endpoint.queues.access", "unrestricted")
			.with("kafka-queue.security.write-roles", "*")
			.start()) {
			Http http = Http.actuator(app);
			Broker.send(topic, null, "fine");
			Broker.send(topic, null, "stuck");
			Handler handler = app.bean(Handler.class);
			handler.hold.awaitArrived(1);
			QueueApp.eventually()
				.until(() -> http.get("queues/billing").at("/partitionList/0/head/offset").equals("1"));

			refuse(http, Map.of("action", "stop"), "dead-letter, end-search, pause, resume, retry, skip");
			refuse(http, Map.of("action", "pause"), "a text of up to 300 characters");
			refuse(http, Map.of("action", "pause", "reason", "x", "target", "other-0"), topic + "-0");
			refuse(http, Map.of("action", "pause", "reason", "x", "duration", "15"), "a duration such as 15m");
			refuse(http, Map.of("action", "pause", "reason", "x", "target", ""), "omit the parameter");
			refuse(http, Map.of("action", "pause", "reason", "x", "duration", ""), "omit the parameter");
			refuse(http, Map.of("action", "resume", "target", " "), "omit the parameter");
			for (String unset : List.of("tenant", "target", "duration")) {
				refuseNull(http, "queues/billing", Map.of("action", "pause", "reason", "x"), unset);
				refuseNull(http, "queues/billing", Map.of("action", "resume"), unset);
				refuseNull(http, "queues/billing/rate", Map.of("value", "5", "reason", "x"), unset);
			}
			Stream.of("partition", "lane", "key")
				.forEach((unset) -> refuseNull(http, "queuedlq/billing", Map.of("action", "merge"), unset));
			refuse(http, Map.of("action", "skip", "reason", "x"), "a record, such as trips-0@1042");
			refuse(http, Map.of("action", "skip", "reason", "x", "target", topic + "-0"), "a record, such as");
			Answer finished = http.post("queues/billing",
					Map.of("action", "skip", "reason", "x", "target", topic + "-0@0"));
			assertThat(finished.status()).isEqualTo(404);
			assertThat(finished.at("/detail")).contains(topic + "-0@0");
			assertThat(handler.audited).isEmpty();

			Answer records = QueueApp.eventually()
				.until(() -> http.get("queues/billing/" + topic + "-0"),
						(answer) -> answer.at("/committed").equals("1"));
			assertThat(records.body()).contains("\"cells\":[\"RUNNING\"]");
			assertThat(records.at("/records/0/detail/offset")).isEqualTo("1");
			assertThat(http.get("queues/billing?group=true").at("/group/0/reader")).contains(" at ");

			assertThat(http.post("queues/billing", Map.of("action", "skip", "reason", "x", "target", topic + "-0@1"))
				.status()).isEqualTo(200);
			assertThat(handler.audited).singleElement().satisfies((event) -> {
				assertThat(event.getType()).isEqualTo("QUEUE_SKIPPED");
				assertThat(event.getData()).containsEntry("target", topic + "-0@1").containsEntry("reason", "x");
			});
		}
	}

	private static void refuse(Http http, Map<String, Object> command, String allowed) {
		Answer answer = http.post("queues/billing", command);
		assertThat(answer.status()).as(answer.body()).isEqualTo(400);
		assertThat(answer.body()).contains(allowed.split(", "));
	}

	private static void refuseNull(Http http, String path, Map<String, Object> others, String unset) {
		Map<String, Object> command = new HashMap<>(others);
		command.put(unset, null);
		Answer answer = http.post(path, command);
		assertThat(answer.status()).as("%s %s", path, command).isEqualTo(400);
		assertThat(answer.body()).contains(unset, "omit the parameter");
	}

	static class Handler {

		final Hold hold = new Hold();

		final List<AuditEvent> audited = new CopyOnWriteArrayList<>();

		@QueueListener(id = "billing", topics = "${topic}", groupId = "${topic}")
		void charge(String trip) throws InterruptedException {
			if (trip.equals("stuck")) {
				this.hold.await();
			}
		}

		@EventListener
		void keep(AuditApplicationEvent event) {
			this.audited.add(event.getAuditEvent());
		}

	}

}
