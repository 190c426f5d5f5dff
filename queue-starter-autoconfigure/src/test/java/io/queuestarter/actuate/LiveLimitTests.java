package io.queuestarter.actuate;

import java.math.BigDecimal;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.Http.Answer;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Operators change limits of a running queue.
 */
@Tag("slow")
class LiveLimitTests {

	private static final String QUEUE = "queues/" + Charges.ID;

	private final String topic = Broker.newTopic("limits", 1);

	@Test
	void limitsChangeAtOnceAreAuditedAndSurviveARestart() {
		try (QueueApp app = app().with("kafka-queue.defaults.dispatch.max-in-flight", 2).start()) {
			Http http = Http.actuator(app);
			Checkout handler = app.bean(Checkout.class);
			IntStream.range(0, 12).forEach((number) -> Broker.send(this.topic, null, "stuck"));
			handler.hold.awaitArrived(2);

			Answer raised = limit(http, "max-in-flight", "9");
			handler.hold.awaitArrived(9);
			assertThat(raised.at("/limits/0/configured") + " " + raised.at("/limits/0/value")).isEqualTo("2 9");
			assertThat(handler.audited).singleElement()
				.satisfies((event) -> assertThat(event.getData()).containsEntry("value", "9")
					.containsEntry("reason", "INC-7"));
			assertThat(app.queue(Charges.ID).figures().inFlight()).isEqualTo(9);

			limit(http, "timeout", "50ms");
			limit(http, "max-in-flight", "10");
			QueueApp.eventually().until(() -> app.queue(Charges.ID).outcomes().timedOutCount() > 0);
			http.post(QUEUE + "/timeout", Map.of("value", "configured"));
			limit(http, "rate", "1");
			// Timeouts may have lowered the limit, so that records would wait for a slot.
			handler.hold.release();
			IntStream.range(0, 100).forEach((number) -> Broker.send(this.topic, null, "stuck"));
			QueueApp.eventually().until(() -> app.queue(Charges.ID).figures().waiting().containsKey(WaitReason.RATE));
			refuseBadValues(http);
		}
		try (QueueApp app = app().start()) {
			app.bean(Checkout.class).hold.awaitArrived(1);
			assertThat(Http.actuator(app).get(QUEUE).json().get("limits"))
				.extracting((limit) -> limit.get("value").asString())
				.containsExactly("10", "1", "PT20M", "off");

			Http.actuator(app).post(QUEUE + "/rate", Map.of("value", "configured"));
			Http.actuator(app).post(QUEUE + "/max-in-flight", Map.of("value", 1, "duration", "1s", "reason", "INC-7"));
			QueueApp.eventually().until(() -> app.queue(Charges.ID).figures().maxInFlight() == 250);
		}
	}

	private static void refuseBadValues(Http http) {
		for (String bad : List.of("rate 0", "rate 1.500", "rate 1e13", "max-in-flight -1", "max-in-flight 100001",
				"timeout 30", "timeout +30", "timeout 5mons", "timeout 2d", "timeout 0s", "timeout soon", "delay 1s")) {
			String[] parts = bad.split(" ");
			assertThat(limit(http, parts[0], parts[1]).status()).as(bad).isEqualTo(400);
		}
		assertThat(http.post(QUEUE + "/rate", Map.of("value", new BigDecimal("1.500"), "reason", "INC-7")).body())
			.contains("separator for thousands", "write 1500");
		assertThat(http.post(QUEUE + "/rate", Map.of("value", 5)).at("/detail")).contains("'reason' is missing");
		assertThat(http.post(QUEUE + "/rate", Map.of("value", 5, "reason", "x", "target", "test")).at("/detail"))
			.contains("'target'");
	}

	@Test
	void durationsMeanWhatTheyMeanInTheConfiguration() {
		try (QueueApp app = app().start()) {
			Http http = Http.actuator(app);

			Map.of("5 mins", "PT5M", "6mins", "PT6M", "7 min", "PT7M", "8 Minutes", "PT8M", "2 hrs", "PT2H", "9 secs",
					"PT9S", "1 500 ms", "PT1.5S", "PT3M", "PT3M")
				.forEach((typed, meant) -> assertThat(limit(http, "timeout", typed).at("/limits/2/value")).as(typed)
					.isEqualTo(meant));
			assertThat(limit(http, "fresh-first", "1500 mins").at("/limits/3/value")).isEqualTo("PT25H");
			assertThat(http.get(QUEUE + "/rate/preview?value=1%20500").at("/value")).isEqualTo("1500");
			assertThat(http.get(QUEUE).at("/limits/1/value")).isEmpty();
			assertThat(limit(http, "rate", "30 per minute").at("/limits/1/value")).isEqualTo("30/m");
			assertThat(limit(http, "rate", "1 500").at("/limits/1/value")).isEqualTo("1500");
			assertThat(List.of("1 5s", "1 000", "1m 30s"))
				.allSatisfy((typed) -> assertThat(limit(http, "timeout", typed).status()).isEqualTo(400));

			Answer paused = http.post(QUEUE, Map.of("action", "pause", "reason", "INC-7", "duration", "15 mins"));
			assertThat(Instant.parse(paused.at("/pauses/0/until"))).isBetween(Instant.now().plusSeconds(14 * 60),
					Instant.now().plusSeconds(15 * 60));

			assertThat(http.post(QUEUE, Map.of("action", "pause", "reason", "INC-7", "duration", "360000")).status())
				.isEqualTo(400);
			assertThat(http.post(QUEUE + "/rate", Map.of("value", 5, "reason", "INC-7", "duration", 3600)).status())
				.isEqualTo(400);
		}
	}

	@Test
	void laneWithItsOwnValueKeepsIt() {
		try (QueueApp app = app().with("kafka-queue.defaults.lanes.header", "tenancy")
			.with("kafka-queue.defaults.lanes.serve", "default,test")
			.with("kafka-queue.defaults.lanes.named.test.dispatch.max-in-flight", 2)
			.start()) {
			Http http = Http.actuator(app);

			limit(http, "max-in-flight", "500");
			assertThat(app.queue(Charges.ID).engines())
				.extracting((lane) -> lane.lane() + " " + lane.limits().maxInFlight())
				.containsExactlyInAnyOrder("default 500", "test 2");

			http.post(QUEUE + "/max-in-flight", Map.of("value", 4, "target", "test", "reason", "INC-7"));
			assertThat(app.queue(Charges.ID).figures().maxInFlight()).isEqualTo(504);

			limit(http, "rate", "20");
			assertThat(http.post(QUEUE + "/rate", Map.of("value", 100, "target", "test", "reason", "INC-7")).body())
				.contains("shares the rate of the queue");
		}
	}

	private QueueApp.Builder app() {
		return Checkout.app(this.topic)
			// A failing record must keep using the limit.
			.with("kafka-queue.defaults.retry.max-attempts", 1000)
			.with("kafka-queue.defaults.retry.initial-interval", "10ms");
	}

	private static Answer limit(Http http, String setting, String value) {
		return http.post(QUEUE + "/" + setting, Map.of("value", value, "reason", "INC-7"));
	}

}
