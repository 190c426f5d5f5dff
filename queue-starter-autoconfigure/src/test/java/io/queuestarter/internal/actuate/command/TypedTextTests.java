package io.queuestarter.internal.actuate.command;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import ch.qos.logback.classic.Level;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.boot.actuate.audit.AuditEvent;

import io.queuestarter.internal.control.commands.Commands;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.Http.Answer;
import io.queuestarter.testkit.LogLines;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What becomes of the text that operators type or paste into requests.
 */
@Tag("broker")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class TypedTextTests {

	private static final String HUGE = "x".repeat(2_000_000);

	private static final String LETTERS = "queuedlq/charges";

	private final String topic = Broker.newTopic("typed", 1);

	private final QueueApp app = Checkout.app(this.topic).start();

	private final Http http = Http.actuator(this.app);

	@BeforeAll
	void writeLetters() {
		Broker.send(this.topic, "key", "bad 1");
		Broker.send(this.topic, "key", "bad 2");
		DeadLetter.await(this.topic, 2);
	}

	@AfterAll
	void stop() {
		this.app.close();
	}

	@Test
	void timeHasTheFormsOfTheScheduleHeader() {
		for (String time : List.of("2026-11-30 08:00:00Z", "2026-11-30T08:00:00Z", "2026-11-30 09:00:00+01",
				"2026-11-30 09:00 Europe/Berlin", "1796025600", "1796025600000", "2026-11-29T24:00:00-08:00")) {
			Answer plan = this.http.post(LETTERS, Map.of("action", "merge", "from", time));
			Answer found = this.http.get(LETTERS + "?to=" + URLEncoder.encode(time, StandardCharsets.UTF_8));

			assertThat(List.of(plan.at("/filter/from"), found.at("/filter/to"))).as(plan.body())
				.containsOnly("2026-11-30T08:00:00Z");
		}
		assertThat(this.http.get(LETTERS + "?from=2026-11-30T08:00:00").body()).contains("with a zone");
		// The plus arrives as a space.
		assertThat(this.http.get(LETTERS + "?from=2026-11-30T08:00:00+01:00").body()).contains("%2B");
	}

	@Test
	void replayReadsHeadersWithAColonAndWindowsLineEnds() {
		Map<String, String> replay = Map.of("action", "replay", "offsets", "0@0", "target", "source", "value", "fine");

		Answer refused = this.http.post(LETTERS, with(replay, "headers", "tenant blue"));
		this.http.runJob("charges", with(replay, "headers", "tenant: blue\r\nzone=eu\r\n"));

		assertThat(refused.at("/detail")).startsWith("'headers' is 'tenant blue'");
		ConsumerRecord<byte[], byte[]> copy = Broker.records(this.topic).get(2);
		assertThat(copy.headers().lastHeader("tenant").value()).asString().isEqualTo("blue");
		assertThat(copy.headers().lastHeader("zone").value()).asString().isEqualTo("eu");
	}

	@Test
	void reasonIsOneLineInLogAndAudit() {
		try (LogLines log = LogLines.of(Commands.class.getName(), Level.INFO)) {
			this.http.post("queues/charges",
					Map.of("action", "pause", "duration", "1h\r\n", "reason", "INC-7\r\nERROR\u2028forged\n"));
			this.http.post("queues/charges", Map.of("action", "resume", "reason", "INC-7\nERROR forged"));

			assertThat(log.textsFrom(Level.INFO)).filteredOn((line) -> line.contains("forged"))
				.isNotEmpty()
				.allSatisfy((line) -> assertThat(line).contains(": INC-7 ERROR forged").hasLineCount(1));
		}
		assertThat(events("QUEUE_PAUSED")).singleElement()
			.satisfies((data) -> assertThat(data).containsEntry("reason", "INC-7 ERROR forged")
				.containsEntry("duration", "1h"));
		assertThat(events("QUEUE_RESUMED")).singleElement()
			.satisfies((data) -> assertThat(data).containsEntry("reason", "INC-7 ERROR forged"));
	}

	@Test
	void jobKeepsItsReasonWholeAndItsFilterShort() {
		String reason = "\uD83D\uDE91".repeat(298);

		this.http.runJob("charges", Map.of("action", "merge", "reason", "a\n" + reason, "exception", "No\nSuch" + HUGE,
				"offsets", "0@7,".repeat(300_000) + "0@7", "contains", "two\nlines"));

		Answer jobs = this.http.get("queuejobs");
		assertThat(jobs.body().length()).isLessThan(20_000);
		assertThat(jobs.at("/jobs/0/reason")).isEqualTo("a " + reason);
		assertThat(jobs.at("/jobs/0/filter/contains")).isEqualTo("two\nlines");
		assertThat(events("QUEUE_JOB_STARTED").toString()).contains(reason, "No Such")
			.hasLineCount(1)
			.hasSizeLessThan(10_000);
	}

	@Test
	void eachOperationHasTheSameLimitForItsReason() {
		for (String reason : List.of("x".repeat(301), HUGE)) {
			for (String action : List.of("pause", "resume", "retry", "skip", "dead-letter", "retry-all", "end-search",
					"skip-key", "dead-letter-key", "cancel-key")) {
				assertLimit(this.http.post("queues/charges", Map.of("action", action, "reason", reason)));
			}
			assertLimit(this.http.post("queues/charges/rate", Map.of("value", "configured", "reason", reason)));
			for (String action : List.of("merge", "purge", "replay", "give-up")) {
				assertLimit(this.http.post(LETTERS, Map.of("action", action, "reason", reason)));
			}
		}
	}

	@Test
	void refusalIsShortWhateverWasSent() {
		Map<String, String> merge = Map.of("action", "merge");
		Map<String, String> pause = Map.of("action", "pause", "reason", "INC-7");
		String name = "x".repeat(5_000);

		List<Answer> answers = List.of(this.http.post(LETTERS, Map.of("action", HUGE)),
				this.http.post(LETTERS, with(merge, "from", HUGE)), this.http.post(LETTERS, with(merge, "lane", HUGE)),
				this.http.post(LETTERS, with(merge, "value", HUGE)), this.http.post(LETTERS, with(merge, name, "1")),
				this.http.post("queues/charges", with(pause, "target", HUGE)),
				this.http.post("queues/charges/rate", Map.of("value", "configured", "duration", HUGE)),
				this.http.post("queues/" + name, with(pause, "id", "charges")), this.http.get("queuedlq/" + name),
				this.http.get("queuejobs/" + name), this.http.get(LETTERS + "?header=tenant:+blue"));

		assertThat(answers).allSatisfy((answer) -> {
			assertThat(answer.status()).isIn(400, 404);
			assertThat(answer.body().length()).isLessThan(1_000);
			assertThat(answer.at("/type")).startsWith("queue/");
		});
	}

	private static void assertLimit(Answer answer) {
		assertThat(answer.status()).isEqualTo(400);
		assertThat(answer.body().length()).isLessThan(500);
		assertThat(answer.at("/allowed/0")).isEqualTo("a text of up to 300 characters");
	}

	private List<Map<String, Object>> events(String type) {
		return this.app.bean(Checkout.class).audited.stream()
			.filter((event) -> event.getType().equals(type))
			.map(AuditEvent::getData)
			.toList();
	}

	private static Map<String, String> with(Map<String, String> request, String name, String value) {
		Map<String, String> all = new HashMap<>(request);
		all.put(name, value);
		return all;
	}

}
