package io.queuestarter.internal.control.jobs;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.QueueListener;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Hold;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.LetterDesk;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What operators see of jobs on two instances, while a handler holds the 15th letter.
 */
@Tag("slow")
class JobProgressTests {

	private static final String LETTERS = "queuedlq/" + Charges.ID;

	private final String topic = Broker.newTopic("progress", 1);

	@Test
	void jobsCountTheirOwnLettersWithAndWithoutAPlan() {
		Broker.createTopic(this.topic + "-dlq", 1, Map.of());
		// Letter 0 keeps the watermark before the 600 resolved ones.
		LetterDesk.write(Map.of("bootstrap.servers", Broker.bootstrap()), this.topic, 901,
				(number) -> (number == 0 || number > 800) ? "Other" : (number <= 600) ? "Done" : "Declined");
		try (LetterDesk here = desk(); LetterDesk there = desk()) {
			Http http = Http.actuator(here.app());
			Http other = Http.actuator(there.app());
			Handler handler = here.app().bean(Handler.class);
			Http.Answer purge = start(http,
					Map.of("action", "purge", "exception", "Done", "confirm", this.topic + "-dlq"));
			awaitJob(other, purge, "COMPLETED 600 of 600");

			Http.Answer merge = start(http, Map.of("action", "merge", "exception", "Declined", "rate", 0));
			Http.Answer seen = awaitJob(other, merge, "RUNNING 14 of 200");
			assertThat(seen.at("/filter/exception")).isEqualTo("Declined");
			assertThat(seen.at("/eta")).isNotEmpty();
			handler.hold.awaitArrived(1);
			http.delete("queuejobs/" + merge.at("/job/id"));
			awaitJob(other, merge, "CANCELLED 14 of 200");
			handler.hold.release();

			// Letter 616 has waited for a slot, and 617 was among the next.
			QueueApp.eventually()
				.untilAsserted(() -> assertThat(IntStream.of(0, 615, 616, 617, 800)
					.filter((offset) -> other.get(LETTERS + "/0/" + offset).at("/outcome/mayHaveRun").equals("true")))
					.containsExactly(615));

			Http.Answer plan = http.post(LETTERS, Map.of("action", "merge", "contains", "80", "max", 5));
			Http.Answer planned = start(http, Map.of("action", "merge", "planId", plan.at("/planId")));
			assertThat(planned.at("/job/planned")).isEqualTo("5");
			assertThat(awaitJob(other, planned, "COMPLETED 5 of 5").at("/filter/contains")).isEqualTo("(hidden)");
			awaitJob(other, start(http, Map.of("action", "replay", "offsets", "0@0", "value", "1")),
					"COMPLETED 1 of 1");
			awaitJob(other, start(http, Map.of("action", "merge", "exception", "None")), "COMPLETED 0 of 0");
		}
	}

	private LetterDesk desk() {
		// With one slot, it is known which letter the handler holds.
		return LetterDesk.of(QueueApp.of(Handler.class)
			.with("topic", this.topic)
			.with("kafka-queue.dlq.show-payloads", "always")
			.with("kafka-queue.defaults.timeout", "20m")
			.with("kafka-queue.defaults.dispatch.max-in-flight", 1));
	}

	private static Http.Answer start(Http http, Map<String, Object> parameters) {
		Map<String, Object> request = new HashMap<>(parameters);
		request.put("dryRun", false);
		// The last job may still be leaving its group.
		Http.Answer started = QueueApp.eventually()
			.until(() -> http.post(LETTERS, request), (answer) -> answer.status() != 409);
		assertThat(started.status()).as(started.body()).isEqualTo(202);
		return started;
	}

	private static Http.Answer awaitJob(Http http, Http.Answer started, String progress) {
		return QueueApp.eventually()
			.until(() -> http.get("queuejobs/" + started.at("/job/id")),
					(job) -> (job.at("/status") + " " + job.at("/finished") + " of " + job.at("/planned"))
						.equals(progress));
	}

	static class Handler {

		final Hold hold = new Hold(Duration.ofMinutes(20));

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}")
		void handle(String value) throws InterruptedException {
			if (value.equals("615")) {
				this.hold.await();
			}
		}

	}

}
