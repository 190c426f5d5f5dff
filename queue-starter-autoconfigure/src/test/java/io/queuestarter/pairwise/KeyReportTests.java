package io.queuestarter.pairwise;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.QueuePayloadMask;
import io.queuestarter.internal.actuate.content.ContentView;
import io.queuestarter.internal.actuate.content.Excerpt;
import io.queuestarter.internal.actuate.content.GroupContents;
import io.queuestarter.internal.control.browse.search.ContentReader;
import io.queuestarter.internal.engine.delivery.ErrorMessage;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.status.MessagePolicy;
import io.queuestarter.internal.view.report.verdict.Group;
import io.queuestarter.internal.view.report.verdict.GroupSummary;
import io.queuestarter.internal.view.report.verdict.KeyVerdict;
import io.queuestarter.internal.view.report.verdict.LastHour;
import io.queuestarter.internal.view.report.verdict.Verdict;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/** What the instance that does not own a partition knows of its keys. */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class KeyReportTests {

	private World world;

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void failingKeyIsReportedWithItsCountAndWait(boolean isDeferred) {
		start(ordered());
		this.world.defersEarly = isDeferred;
		send("acct-7", 30, 0).get(0).isPoison = true;
		this.world.run(95_000);

		assertThat(other().reports.of(other().queue).keys()).singleElement().satisfies((key) -> {
			assertThat(key.status().position()).isEqualTo("trips-0@0");
			assertThat(key.status().records()).isEqualTo(30);
			assertThat(key.status().first().deferred()).isEqualTo(isDeferred);
			assertThat(key.failingFor()).isBetween(Duration.ofSeconds(92), Duration.ofSeconds(96));
		});
		LastHour history = other().reports.history(other().queue);
		assertThat(history.samples().get(history.samples().size() - 1).waitingSeconds()).isGreaterThan(75);
		assertThat(history.catchUp()).isNull();
		assertThat(verdict()).matches(
				"Key 'acct' has failed for 9\\d s with IllegalStateException, and (about )?29 records wait behind it. "
						+ "Offset 0 has held trips-0 for 9\\d s.");
	}

	@Test
	void recordsWithoutAKeyAreReportedAsTheNullKey() {
		start(ordered());
		send(null, 3, 0).get(0).isPoison = true;
		this.world.run(20_000);
		KeyVerdict.Contents contents = mock(KeyVerdict.Contents.class);
		given(contents.isNullKey(any())).willReturn(true);

		assertThat(verdict(contents)).containsPattern("The null key of trips-0 has failed for .*, and 2 records wait");
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void busyKeyIsReportedWithItsRate(boolean isDeferred) {
		start(ordered());
		this.world.defersEarly = isDeferred;
		send("acct-9", 500, 200);
		this.world.run(30_000);

		assertThat(other().reports.of(other().queue).keys()).singleElement().satisfies((key) -> {
			assertThat(key.status().isBusy()).isTrue();
			assertThat(key.status().perSecond()).isBetween(3.0, 5.5);
			assertThat(key.status().records()).isBetween(340L, 410L);
		});
		assertThat(verdict()).matches(
				"The queue is \\d+ records behind. Key 'acct' is busy: it finishes \\d.\\d records a second, and has .* left.");
	}

	@Test
	void failingKeyBehindAnOlderBacklogMakesTheVerdictBad() {
		start(ordered());
		send("acct-9", 1_000, 200);
		send("acct-7", 3, 0).get(0).isPoison = true;
		this.world.run(70_000);

		assertThat(other().summary().verdict().level()).isEqualTo(Verdict.Level.BAD);
		assertThat(verdict()).startsWith("Key 'acct' has failed for");

		this.world.operator.pause("");
		this.world.run(15_000);

		assertThat(other().summary().verdict().level()).isEqualTo(Verdict.Level.WAITING);
	}

	@ParameterizedTest
	@CsvSource({ "true,true,true", "true,false,false", "false,true,false" })
	void messagesLeaveTheOwnerOnlyIfBothSettingsAllowIt(boolean hasMessages, boolean hasDetails, boolean isReported) {
		start(ordered().with("reports.exception-messages", hasMessages).with("dlq.exception-details", hasDetails));
		send("acct-7", 2, 0).get(0).isPoison = true;
		this.world.run(10_000);

		Map<String, ErrorMessage> known = owner().reports.of(owner().queue).reports().get(0).status().messages();
		assertThat(known).containsOnlyKeys("trips-0@0");
		List<String> written = writtenReports();
		assertThat(written.stream().anyMatch((report) -> report.contains(known.get("trips-0@0").text())))
			.isEqualTo(isReported);
		assertThat(written).noneMatch((report) -> report.contains("acct-7"));
	}

	@Test
	void messageIsMaskedOnceBeforeItLeavesItsOwner() {
		List<QueuePayloadMask> masks = List.of((queue, part, text) -> "[" + text.replace("Poison", part) + "]");

		assertThat(shownByOther(masks)).isEqualTo(Excerpt.ofText("[exception]", 100));
		assertThat(writtenReports()).noneMatch((report) -> report.contains("Poison"));
	}

	@Test
	void messageIsHiddenIfAMaskFails() {
		List<QueuePayloadMask> masks = List.of((queue, part, text) -> {
			throw new StackOverflowError();
		});

		assertThat(shownByOther(masks)).isEqualTo(Excerpt.HIDDEN);
		assertThat(writtenReports()).noneMatch((report) -> report.contains("Poison"));
	}

	private Excerpt shownByOther(List<QueuePayloadMask> masks) {
		start(ordered());
		this.world.instances.forEach((instance) -> instance.reports.setMessagePolicy(new MessagePolicy(true, masks)));
		send("acct-7", 2, 0).get(0).isPoison = true;
		this.world.run(10_000);
		Queue queue = other().queue;
		Group group = other().reports.of(queue);
		return new GroupContents(queue, group, new ContentView(queue.id(), true, masks, 100, new ContentReader(queue)),
				null, null)
			.message(group.keys().get(0).report(), "trips-0@0");
	}

	private List<String> writtenReports() {
		return this.world.kafka.records(World.REPORTS)
			.stream()
			.flatMap((report) -> Stream.ofNullable(report.value()))
			.map((value) -> new String(value, StandardCharsets.UTF_8))
			.toList();
	}

	@Test
	void scheduledRecordsOfAKeyDoNotCount() {
		start(ordered());
		this.world.send(5, (trip, number) -> {
			trip.key = "acct-7";
			trip.partition = 0;
			trip.due = this.world.millis() + 600_000;
		});
		this.world.run(30_000);

		assertThat(other().reports.of(other().queue).keys()).isEmpty();
	}

	private static Setup ordered() {
		return new Setup().withReports().with("ordering", "key").with("dlq.enabled", false).on(2, 2);
	}

	private void start(Setup setup) {
		this.world = setup.start();
		this.world.isWatched = false;
		this.world.run(5_000);
	}

	private List<Trip> send(String key, int count, long millis) {
		return this.world.send(count, (trip, number) -> {
			trip.partition = 0;
			trip.key = key;
			trip.millis = millis;
		});
	}

	private Instance owner() {
		return this.world.instances.stream()
			.filter((instance) -> instance.queue.partitions()
				.stream()
				.anyMatch((view) -> view.partition().toString().equals("trips-0")))
			.findAny()
			.orElseThrow();
	}

	private Instance other() {
		return this.world.instances.stream().filter((instance) -> instance != owner()).findAny().orElseThrow();
	}

	/** {@code KeyPageTests} reads the real keys. */
	private String verdict() {
		KeyVerdict.Contents contents = mock(KeyVerdict.Contents.class);
		given(contents.keyOf(any())).willReturn("acct");
		return verdict(contents);
	}

	private String verdict(KeyVerdict.Contents contents) {
		GroupSummary summary = other().summary();
		return new KeyVerdict(other().reports.of(other().queue), contents)
			.addTo(summary.verdict(), summary.load().backlog())
			.text();
	}

}
