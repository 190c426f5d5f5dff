package io.queuestarter.internal.base.cluster;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

import io.queuestarter.internal.base.cluster.TopicSafety.Content;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * How long new topics keep their copies, and where.
 */
class TopicSafetyTests {

	private static final String WEEK = "retention.ms=604800000";

	private static final String TIERED = "remote.storage.enable=true ";

	private static final TopicState SOURCE = TopicState.of(new TopicDescription("trips", false,
			List.of(new TopicPartitionInfo(0, Node.noNode(), List.of(Node.noNode()), List.of()))));

	@ParameterizedTest
	@CsvSource({ "1000, P7D", "8640000000, P100D", "-1,", "9223372036854775807," })
	void lettersHaveNoLimitAndResolvedOnesFollowTheSource(String source, Duration resolved) {
		Map<String, String> settings = safety(Content.LETTERS, "retention.bytes=1000 retention.ms=" + source)
			.settings();

		assertThat(settings).containsAllEntriesOf(TopicRetention.UNLIMITED);
		assertThat(retention(settings)).isEqualTo(new TopicRetention(false, null, null, resolved, null, false));
	}

	@Test
	void resolvedLettersStayIfTheRetentionOfTheSourceIsUnknown() {
		assertThat(retention(new TopicSafety(Content.LETTERS, List.of(SOURCE), Map.of()).settings()))
			.isEqualTo(new TopicRetention(false, null, null, null, null, false));
	}

	@ParameterizedTest
	@CsvSource({ "retention.ms=-1", "retention.ms=-1 delete.retention.ms=604800000",
			"retention.ms=-1 retention.bytes=9223372036854775807", "retention.ms=-1 retention.bytes=604800451",
			"retention.ms=9000000000 delete.retention.ms=604800451" })
	void topicOfAnOperatorHasNoMark(String settings) {
		assertThat(retention(parse(settings)).ofResolved()).isNull();
	}

	@Test
	void clusterThatAllowsFewSettingsGetsTheMarkInTheSize() {
		Map<String, String> accepted = firstAccepted(safety(Content.LETTERS, WEEK),
				(settings) -> Set.of("cleanup.policy", "retention.ms", "retention.bytes")
					.containsAll(settings.keySet()));

		assertThat(retention(accepted))
			.isEqualTo(new TopicRetention(false, null, null, Duration.ofDays(7), null, false));
	}

	@Test
	void clusterThatDemandsALimitGetsTheRetentionOfTheSource() {
		Map<String, String> accepted = firstAccepted(safety(Content.LETTERS, "retention.ms=8640000000"),
				(settings) -> !"-1".equals(settings.get("retention.ms")));

		assertThat(retention(accepted))
			.isEqualTo(new TopicRetention(false, Duration.ofDays(100), null, null, null, false));
	}

	@ParameterizedTest
	@CsvSource({ "SCHEDULED, retention.ms=1000, P37D", "SCHEDULED, retention.ms=8640000000, P130D",
			"SCHEDULED, retention.ms=-1,", "RETRIES, retention.ms=1000, P7D",
			"RETRIES, retention.ms=-1 delete.retention.ms=864000451, P10D" })
	void waitingCopyIsKeptBeyondItsDueTime(Content content, String source, Duration time) {
		assertThat(retention(safety(content, source).settings()))
			.isEqualTo(new TopicRetention(false, time, null, null, null, false));
	}

	@ParameterizedTest
	@EnumSource
	void tieringIsCopied(Content content) {
		String tiering = TIERED + "local.retention.ms=3600000 local.retention.bytes=1000000";

		assertThat(safety(content, tiering + " retention.ms=-1").choices().best()).containsAllEntriesOf(parse(tiering));
		assertThat(safety(content, "remote.storage.enable=false local.retention.ms=3600000").choices().best())
			.doesNotContainKeys("remote.storage.enable", "local.retention.ms");
	}

	@Test
	void lettersStayOnTheDisksNoLongerThanTheirSource() {
		TopicSafety safety = safety(Content.LETTERS,
				TIERED + WEEK + " retention.bytes=-1 local.retention.ms=-2 local.retention.bytes=-2");

		assertThat(safety.settings()).containsEntry("local.retention.ms", "604800000")
			.doesNotContainKey("local.retention.bytes");
	}

	@ParameterizedTest
	@CsvSource({ "local.retention.ms, true", "remote.storage.enable," })
	void refusedTieringCostsNoRetention(String refused, String remote) {
		Map<String, String> accepted = firstAccepted(
				safety(Content.RETRIES, TIERED + "local.retention.ms=3600000 retention.ms=-1"),
				(settings) -> !settings.containsKey(refused));

		assertThat(accepted).containsAllEntriesOf(TopicRetention.UNLIMITED);
		assertThat(accepted.get("remote.storage.enable")).isEqualTo(remote);
	}

	@Test
	void repairOfTheRetentionBringsMarkAndTiering() {
		TopicSafety safety = safety(Content.LETTERS, TIERED + "local.retention.ms=3600000 " + WEEK);
		KafkaScripts scripts = new KafkaScripts("kafka:9092");

		assertThat(safety.weakness(SOURCE, config(parse("retention.ms=1000")), scripts)).endsWith(
				"delete.retention.ms=604800451,local.retention.ms=3600000,remote.storage.enable=true,retention.ms=-1");
		assertThat(safety.weakness(SOURCE, config(parse(WEEK)), scripts)).isNull();
	}

	private static Map<String, String> firstAccepted(TopicSafety safety, Predicate<Map<String, String>> policy) {
		return safety.choices().all().stream().filter(policy).findFirst().orElseThrow();
	}

	private static TopicSafety safety(Content content, String source) {
		return new TopicSafety(content, List.of(SOURCE), Map.of("trips", config(parse(source))));
	}

	private static TopicRetention retention(Map<String, String> settings) {
		return TopicRetention.of(config(settings));
	}

	private static Map<String, String> parse(String settings) {
		return Stream.of(settings.split(" "))
			.map((setting) -> setting.split("="))
			.collect(Collectors.toMap((setting) -> setting[0], (setting) -> setting[1]));
	}

	private static Config config(Map<String, String> settings) {
		return new Config(settings.entrySet()
			.stream()
			.map((entry) -> new ConfigEntry(entry.getKey(), entry.getValue()))
			.toList());
	}

}
