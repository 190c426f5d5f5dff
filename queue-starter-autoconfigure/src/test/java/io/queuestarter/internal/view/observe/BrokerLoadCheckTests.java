package io.queuestarter.internal.view.observe;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.MemberAssignment;
import org.apache.kafka.clients.admin.MemberDescription;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.base.finding.Finding.Kind;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Trial;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("broker")
class BrokerLoadCheckTests {

	private static final Instant NOW = Instant.parse("2026-01-01T12:00:00Z");

	@Test
	void consumerWithMoreThan300PartitionsIsAFinding() {
		assertThat(BrokerLoadCheck.fetchProblem(300, 1)).isEmpty();
		assertThat(BrokerLoadCheck.fetchProblem(301, 1)).hasValueSatisfying(
				(text) -> assertThat(text).contains("301 partitions", "over 2 consumers").doesNotContain("fetch.min"));
		assertThat(BrokerLoadCheck.fetchProblem(4742, 1))
			.hasValueSatisfying((text) -> assertThat(text).contains("over 16 consumers"));
	}

	@Test
	void consumerThatWaitsForMoreDataMayHaveFewerPartitions() {
		assertThat(BrokerLoadCheck.fetchProblem(100, 65536)).isEmpty();
		assertThat(BrokerLoadCheck.fetchProblem(101, 65536))
			.hasValueSatisfying((text) -> assertThat(text).contains("fetch.min.bytes=65536", "remove 'fetch.min.bytes'")
				.doesNotContain("instances"));
		assertThat(BrokerLoadCheck.fetchProblem(301, 65536)).hasValueSatisfying(
				(text) -> assertThat(text).contains("remove 'fetch.min.bytes', and split them over 2 consumers"));
	}

	@Test
	void tooManyPartitionsAreReportedUnlessADeploymentIsTheReason() {
		try (Trial trial = Trial.on("wide", 101)) {
			QueueApp app = trial.start("spring.kafka.consumer.fetch-min-size=64KB");
			Trial.awaitPartitions(app, 101);
			BrokerLoadCheck check = new BrokerLoadCheck();

			assertThat(look(check, Trial.queue(app), NOW)).isEmpty();
			assertThat(look(check, Trial.queue(app), NOW.plusSeconds(599))).isEmpty();
			assertThat(look(check, Trial.queue(app), NOW.plusSeconds(600))).singleElement().satisfies((finding) -> {
				assertThat(finding.kind()).isEqualTo(Kind.FETCH_TOO_WIDE);
				assertThat(finding.since()).isEqualTo(NOW);
				assertThat(finding.text()).contains("101 partitions and fetch.min.bytes=65536");
			});

			Trial.container(app).stop();
			assertThat(look(check, Trial.queue(app), NOW.plusSeconds(601))).isEmpty();
		}
	}

	@Test
	void patternThatKeepsGrowingIsAFinding() {
		String prefix = Broker.newTopic("tenant", 1);
		try (QueueApp app = QueueApp.of(Tenants.class).with("prefix", prefix).start()) {
			Queue queue = app.queue("tenants");
			BrokerLoadCheck check = new BrokerLoadCheck();
			for (int hour = 0; hour < 3; hour++) {
				assertThat(look(check, queue, NOW.plus(Duration.ofHours(hour)))).isEmpty();
				for (int tenant = 0; tenant < 4; tenant++) {
					Broker.createTopic(prefix + "-" + hour + tenant, 1, Map.of());
				}
			}

			assertThat(look(check, queue, NOW.plus(Duration.ofHours(3)))).singleElement().satisfies((finding) -> {
				assertThat(finding.kind()).isEqualTo(Kind.PATTERN_GROWING);
				assertThat(finding.text()).contains("'" + prefix + ".*' matches 13 topics, 12 more than 3 hours ago");
			});
		}
	}

	@Test
	void topicsOfADeploymentAndReplacedTopicsAreNoGrowth() {
		assertThat(growth(IntStream.of(0, 40, 60, 60, 60))).isEmpty();
		assertThat(growth(IntStream.of(5, 6, 7, 8, 9, 10))).isEmpty();
		assertThat(growth(IntStream.range(0, 100).map((hour) -> 24 + hour % 2))).isEmpty();
	}

	@Test
	void growthEndsAfterADayWithoutNewTopics() {
		IntStream grown = IntStream.of(10, 20, 30, 40);

		assertThat(growth(IntStream.concat(grown, IntStream.generate(() -> 40).limit(20)))).isPresent();
		assertThat(growth(IntStream.concat(IntStream.of(10, 20, 30, 40), IntStream.generate(() -> 40).limit(24))))
			.isEmpty();
	}

	private static Optional<String> growth(IntStream hourly) {
		TopicGrowth growth = new TopicGrowth("tenant-.*");
		hourly.forEach((topics) -> growth.add(topics, NOW));
		return growth.problem();
	}

	@Test
	void deploymentsAndNewInstancesAreNoRestarts() {
		MemberHistory group = new MemberHistory("billing");
		for (int version = 0; version < 3; version++) {
			for (int replaced = 0; replaced <= 6; replaced++) {
				int next = version * 6 + replaced;
				group.add(members("proxy", next, next + 6), NOW.plusSeconds(60 * next));
			}
		}
		group.add(members("proxy", 18, 100), NOW.plusSeconds(1200));

		assertThat(group.problem()).isEmpty();
	}

	@Test
	void instanceThatRestartsAgainAndAgainIsAFinding() {
		MemberHistory group = new MemberHistory("billing");
		for (int restart = 0; restart < 5; restart++) {
			assertThat(group.problem()).isEmpty();
			group.add(Stream
				.concat(members("10.0.0.1", 100, 103).stream(), members("10.0.0.7", restart, restart + 1).stream())
				.toList(), NOW.plusSeconds(restart * 300));
		}

		assertThat(group.problem()).hasValueSatisfying((text) -> assertThat(text)
			.contains("5 consumers at 10.0.0.7 joined group 'billing' within an hour, at most 1 at a time"));
		group.add(members("10.0.0.1", 100, 103), NOW.plus(Duration.ofHours(2)));
		assertThat(group.problem()).isEmpty();
	}

	private static Collection<MemberDescription> members(String host, int first, int end) {
		return IntStream.range(first, end)
			.mapToObj((number) -> new MemberDescription("member-" + number, "client", "/" + host,
					new MemberAssignment(null)))
			.toList();
	}

	private static List<Finding> look(BrokerLoadCheck check, Queue queue, Instant now) {
		return check.check(List.of(queue), now).getOrDefault(queue.id(), List.of());
	}

	static class Tenants {

		@QueueListener(id = "tenants", topicPattern = "${prefix}.*", groupId = "${prefix}")
		void handle(String value) {
		}

	}

}
