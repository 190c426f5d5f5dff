package io.queuestarter.upgrade;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.QueueRetryException;
import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.engine.delivery.attempt.IdentityRule;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.InProcessBroker;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/** Follows the guide's failover from the shared broker to a second one. */
@Tag("slow")
class FailoverTests {

	private static final String MAIN = "procedureOfTheGuideRunsEachRecordOnce";

	/** A retry moves to the side topic if it waits for over a minute. */
	private static final Duration WAIT = Duration.ofSeconds(62);

	@AutoClose
	private final InProcessBroker mirror = InProcessBroker.with(Map.of());

	@AutoClose
	private final Copier copier = new Copier(this.mirror.bootstrap());

	private final String topic = Broker.newTopic("failover", 1);

	private final String url = Database.h2();

	private final Trips trips = new Trips();

	private String inbox = "key";

	@Test
	void procedureOfTheGuideRunsEachRecordOnce() throws IOException {
		runAndMirror(fromGuide("topics"), fromGuide("groups"));

		try (QueueApp app = start(this.mirror.bootstrap())) {
			awaitCharges("moved", "scheduled", "done", "outbox");
			assertThat(Charges.findings(app)).isEmpty();
			assertThat(Broker.letters(this.mirror.bootstrap(), this.topic + "-dlq")).isNotEmpty();
		}
		assertThat(fromGuide("topics")).accepts(this.topic + "-dlq", this.topic + "-charges-retry-scheduled")
			.rejects("queue-reports-" + this.topic);
		assertThat(fromGuide("groups")).accepts(this.topic + ".letters")
			.rejects(this.topic + ".dlq", this.topic + ".letters.control");
	}

	@Test
	@Variant(of = MAIN)
	void idOfARecordChangesUnlessItIsFromTheOutbox() throws IOException {
		this.inbox = "record";
		runAndMirror(fromGuide("topics"), fromGuide("groups"));

		try (QueueApp app = start(this.mirror.bootstrap())) {
			awaitCharges("moved", "scheduled", "done", "done", "outbox");
		}
	}

	@Test
	@Variant(of = MAIN)
	void mirroredControlGroupBringsBackAnEndedPause() throws IOException {
		runAndMirror(fromGuide("topics"), fromGuide("groups").or((this.topic + ".control")::equals));

		try (QueueApp app = start(this.mirror.bootstrap())) {
			Charges.awaitFinding(app, "PAUSED", "INC-7");
		}
	}

	@Test
	@Variant(of = MAIN)
	void missingTopicsAreReportedUntilTheyAreMirrored() throws IOException {
		runAndMirror(this.topic::equals, this.topic::equals);
		try (QueueApp app = start(this.mirror.bootstrap())) {
			QueueApp.eventually()
				.until(() -> QueueControl.of(app.queue(Charges.ID)).commands().missingTopics().size() == 2);
		}

		try (QueueApp one = start(this.mirror.bootstrap()); QueueApp two = start(this.mirror.bootstrap())) {
			Charges.awaitFinding(one, "COPIES_MISSING", "-retry:");
			Charges.awaitFinding(two, "COPIES_MISSING", "-retry-scheduled:");

			this.copier.copyTopics(fromGuide("topics"));

			awaitCharges("moved", "scheduled", "done", "outbox");
			RigService.patiently()
				.untilAsserted(() -> assertThat(List.of(one, two)).flatMap(Charges::findings).isEmpty());
		}
	}

	/** The mirror sees a pause, which ends before the failover. */
	private void runAndMirror(Predicate<String> topics, Predicate<String> groups) {
		try (QueueApp app = start(Broker.bootstrap())) {
			QueueApp.eventually().until(() -> app.queue(Charges.ID).topics().isPrepared(this.topic));
			Broker.send(record("moved"));
			RigService.patiently().until(() -> Broker.committedSum(this.topic, this.topic) == 1);
			assertThat(Broker.records(this.topic + "-charges-retry")).hasSize(1);
			Broker.send(QueueSchedule.at(Instant.now().plus(WAIT), record("scheduled")));
			ProducerRecord<byte[], byte[]> fromOutbox = record("outbox");
			fromOutbox.headers().add(IdentityRule.OUTBOX_ID, Broker.bytes("4711"));
			Broker.sendAll(Stream.of(fromOutbox, record("done"), record("bad")));
			RigService.patiently().until(() -> Broker.committedSum(this.topic, this.topic) == 5);
			Charges.pause(app, "");
			this.copier.copyTopics(topics);
			this.copier.copyGroups(groups);
			QueueControl.of(app.queue(Charges.ID)).commands().end("");
		}
		this.copier.copyGroups(groups);
		this.trips.isOnMirror = true;
	}

	private ProducerRecord<byte[], byte[]> record(String value) {
		return new ProducerRecord<>(this.topic, Broker.bytes(value), Broker.bytes(value));
	}

	private QueueApp start(String cluster) {
		return QueueApp.of(Database.Beans.class)
			.prepare((context) -> context.registerBean(Trips.class, () -> this.trips))
			.with("url", this.url)
			.with("topic", this.topic)
			.with("kafka-queue.listeners.charges.inbox", this.inbox)
			.with("spring.kafka.bootstrap-servers", cluster)
			.start();
	}

	private void awaitCharges(String... values) {
		RigService.patiently()
			.atMost(WAIT.multipliedBy(3))
			.untilAsserted(() -> assertThat(this.trips.charged).containsExactlyInAnyOrder(values));
	}

	private Predicate<String> fromGuide(String key) throws IOException {
		Properties settings = new Properties();
		settings.load(new StringReader(Files.readString(Path.of("../src/docs/operate/failover.md")).split("```")[1]));
		return Pattern
			.compile(settings.getProperty("primary->backup." + key)
				.replace(", ", "|")
				.replaceAll("trips|billing-svc", this.topic))
			.asMatchPredicate();
	}

	static class Trips {

		private final Collection<String> charged = new ConcurrentLinkedQueue<>();

		private volatile boolean isOnMirror;

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}")
		void charge(String value) {
			if (value.equals("bad")) {
				throw new QueueRejectException("Declined");
			}
			if (value.equals("moved") && !this.isOnMirror) {
				throw new QueueRetryException(WAIT);
			}
			this.charged.add(value);
		}

	}

}
