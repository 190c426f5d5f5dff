package io.queuestarter.pairwise;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.commands.LiveSetting;
import io.queuestarter.internal.engine.consumer.snapshot.BacklogFigures;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.view.report.status.Sample;
import io.queuestarter.internal.view.report.verdict.Forecast;
import io.queuestarter.internal.view.report.verdict.LastHour;
import io.queuestarter.internal.view.report.verdict.Verdict;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;

/** What the charts and the verdict of two instances say, compared with what happens. */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class FiguresTests {

	private World world;

	@ParameterizedTest
	@Cases(value = "paused", variants = { "limited", "down", "restarted" })
	void backlogOfATenantWaitsSinceItWasSent(String how) {
		Setup setup = new Setup().with("dispatch.tenant-header", "tenant");
		setup.tenantRate = how.equals("limited") ? (queue, tenant) -> 0.1 : null;
		start(setup);
		if (how.equals("down")) {
			this.world.down.add("a");
		}
		else if (!how.equals("limited")) {
			this.world.operator.pauseTenant("a");
		}
		long sent = this.world.millis() - 600_000;
		this.world.send(4_000, (trip, number) -> trip.age = 600_000);
		for (int second = 0; second < 30; second++) {
			this.world.send(how.equals("limited") ? 0 : 2, (trip, number) -> trip.tenant = "b");
			this.world.run(1_000);
		}
		if (how.equals("restarted")) {
			this.world.deploy(setup);
		}
		this.world.run(30_000);

		if (!how.equals("down")) {
			assertThat(this.world.instances.getFirst().summary().load().moved()).isGreaterThan(3_000);
		}
		assertLongestWaitSince(sent);
	}

	@ParameterizedTest
	@Cases(value = "trips-0", variants = { "", "test", "container", "outage" })
	void pausedRecordsWait(String target) {
		start(new Setup().withLanes());
		switch (target) {
			case "container" ->
				this.world.instances.forEach((instance) -> instance.queue.pausesAndLimits().container().pauseAll(true));
			case "outage" -> this.world.down.add("a");
			default -> this.world.operator.pause(target);
		}
		this.world.run(1_000);
		long sent = this.world.millis();
		this.world.send(2_500, (trip, number) -> trip.lane = "test");
		this.world.run(50_000);

		assertLongestWaitSince(sent);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void recordsBehindAFailingKeyWaitSinceTheyWereSent(boolean isDeferred) {
		start(ordered("key"));
		this.world.defersEarly = isDeferred;
		long sent = this.world.millis();
		sendToOneKey(300, (trip, number) -> trip.isPoison = true);
		this.world.run(30_000);
		this.world.deploy(ordered("key"));
		this.world.run(30_000);

		assertLongestWaitSince(sent);
	}

	@ParameterizedTest
	@ValueSource(strings = { "schedule", "delay", "retry" })
	void recordWaitsOnlyFromItsDueTime(String why) {
		start(new Setup().with("delay", why.equals("delay") ? "60s" : "0s"));
		long due = this.world.millis() + 60_000;
		this.world.send(10, (trip, number) -> {
			trip.due = why.equals("schedule") ? due : 0;
			trip.retryAfter = why.equals("retry") ? 60_000 : 0;
		});
		this.world.run(50_000);
		this.world.operator.pause("");
		assertThat(history().samples()).allMatch((sample) -> sample.waitingSeconds() < 1);
		this.world.run(50_000);

		assertLongestWaitSince(due);
	}

	@Test
	void keyThatKeepsChangingWaitsSinceItsFirstChange() {
		start(new Setup().with("ordering", "latest"));
		this.world.operator.pause("");
		long sent = this.world.millis();
		for (int second = 0; second < 50; second++) {
			sendToOneKey(1, (trip, number) -> trip.millis = 0);
			this.world.run(1_000);
		}

		assertLongestWaitSince(sent);
	}

	/** The queue finishes 20 records a second, and after a change of its limit 40. */
	@ParameterizedTest
	@Cases(value = "resume", variants = { "start", "rebalance", "outage", "limit", "burst" })
	@Variant(of = "backlogWithAPausedPartShrinksButHasNoEnd")
	void forecastIsTrueOrNotKnownYet(String event) {
		Setup setup = new Setup().with("dispatch.max-in-flight", 5);
		start(setup);
		if (event.equals("resume")) {
			this.world.operator.pause("");
		}
		if (event.equals("outage")) {
			this.world.down.add("a");
		}
		this.world.send(event.equals("burst") ? 0 : 4_000, (trip, number) -> trip.millis = 500);
		this.world.run(53_000);
		switch (event) {
			case "resume" -> this.world.operator.resume("");
			case "start" -> this.world.deploy(setup);
			case "rebalance" -> this.world.leave(this.world.instances.getLast());
			case "limit" -> this.world.operator.limit(LiveSetting.MAX_IN_FLIGHT, 10);
			case "burst" -> this.world.send(4_000, (trip, number) -> trip.millis = 500);
			default -> {
				assertThat(history().catchUp()).isNull();
				this.world.down.clear();
				this.world.runUntil(30_000, () -> this.world.instances.stream()
					.noneMatch((instance) -> instance.queue.figures().isPausedByOutage()));
			}
		}
		Map<Long, Duration> forecasts = new TreeMap<>();
		for (int second = 0; second < 50; second++) {
			this.world.run(1_000);
			LastHour history = history();
			assertThat(history.trend()).as("after %d s", second).isNotEqualTo(Forecast.Trend.NOT_SHRINKING);
			if (history.trend() == Forecast.Trend.SHRINKING) {
				forecasts.put(this.world.millis(), history.catchUp());
			}
		}
		this.world.runUntil(400_000, () -> this.world.trips.stream().allMatch(Trip::isFinished));

		assertThat(forecasts).hasSizeGreaterThan(10)
			.allSatisfy((time, left) -> assertThat(left.toMillis()).isCloseTo(this.world.millis() - time,
					withinPercentage(15)));
	}

	@Test
	void backlogWithAPausedPartShrinksButHasNoEnd() {
		start(new Setup().with("dispatch.max-in-flight", 5));
		this.world.operator.pause("trips-0");
		this.world.send(2_000, (trip, number) -> trip.millis = 500);
		this.world.run(50_000);
		assertThat(history()).extracting(LastHour::trend, LastHour::catchUp)
			.containsExactly(Forecast.Trend.SHRINKING, null);
		this.world.run(100_000);
		assertThat(history().trend()).isEqualTo(Forecast.Trend.NOT_SHRINKING);
	}

	@Test
	void timeForOldRecordsIsTrueOrUnknownAroundAPause() {
		start(new Setup().with("dispatch.max-in-flight", 5).with("fresh-first.after", "1s"));
		this.world.send(2_000, (trip, number) -> {
			trip.millis = 500;
			trip.age = 60_000;
		});
		this.world.run(15_000);
		this.world.operator.pause("");
		this.world.run(15_000);
		assertThat(freshFirst().secondsLeft()).isNull();
		this.world.operator.resume("");
		for (int second = 0; second < 15; second++) {
			this.world.run(1_000);
			if (freshFirst().secondsLeft() != null || second > 10) {
				assertThat(freshFirst().secondsLeft()).isCloseTo(freshFirst().backlog() / 20.0, withinPercentage(25));
			}
		}
	}

	@ParameterizedTest
	@Cases(value = { "key, skip", "partition, skip", "unordered, skip" }, variants = { "partition, dead-letter",
			"partition, retry", "partition, resume", "key, restart", "partition, restart", "partition, rebalance" })
	void allIsNotWellWhileTheNextRecordFailsToo(String ordering, String cure) {
		Setup setup = ordered(ordering).with("retry.max-attempts", 1_000);
		start(setup);
		Trip first = sendToOneKey(2, (trip, number) -> trip.isPoison = true).getFirst();
		this.world.run(20_000);
		switch (cure) {
			case "skip" -> this.world.operator.command(Command.Action.SKIP, first);
			case "dead-letter" -> this.world.operator.command(Command.Action.DEAD_LETTER, first);
			case "retry" -> this.world.operator.command(Command.Action.RETRY, first);
			case "restart" -> this.world.deploy(setup);
			case "rebalance" -> this.world.leave(this.world.instances.stream()
				.filter((instance) -> instance.member == this.world.kafka.owners.get(first.source()))
				.findAny()
				.orElseThrow());
			default -> {
				this.world.operator.pause("");
				this.world.run(10_000);
				this.world.operator.resume("");
			}
		}

		for (int second = 1; second <= 12; second++) {
			this.world.run(1_000);
			for (Verdict verdict : verdicts()) {
				assertThat(verdict.text()).as("after %d s", second).doesNotContain("All is well");
				assertThat(second < 4 || verdict.level() == Verdict.Level.WAITING).as("%s", verdict).isTrue();
			}
		}
	}

	@ParameterizedTest
	@Cases(value = { "unordered, 1, false", "key, 3, false" },
			variants = { "key, 1, false", "partition, 1, false", "latest, 1, false", "unordered, 3, false",
					"unordered, 1, true" })
	@Variant(of = "busyKeyWithSlowCallsIsNotBehindIfOnlyItsLatestRecordRuns")
	void callsWithinTheirTimeoutAreGood(String ordering, int batch, boolean isExtended) {
		Setup setup = new Setup().with("ordering", ordering).with("timeout", isExtended ? "30s" : "150s");
		start((batch > 1) ? setup.withBatches(batch) : setup);
		this.world.send(ordering.equals("partition") ? 4 : 12, (trip, number) -> {
			trip.key = "k" + number % 6;
			trip.millis = 85_000;
			trip.extendsTimeout = isExtended;
		});

		for (int second = 0; second < 180; second += 2) {
			this.world.run(2_000);
			assertThat(verdicts()).allMatch((verdict) -> verdict.level() == Verdict.Level.GOOD);
			assertNothingIsStuck();
		}
		assertThat(this.world.trips).allMatch(Trip::isFinished);
	}

	@ParameterizedTest
	@Cases(value = "key", variants = { "unordered", "partition" })
	@Variant(of = "busyKeyWithSlowCallsIsNotBehindIfOnlyItsLatestRecordRuns")
	void backlogBehindLongCallsIsOnlyABacklog(String ordering) {
		start(new Setup().with("ordering", ordering).with("timeout", "150s").with("dispatch.max-in-flight", 5));
		this.world.send(2_000, (trip, number) -> {
			trip.key = "k" + number % 20;
			trip.millis = 85_000;
		});

		for (int second = 0; second < 340; second += 10) {
			this.world.run(10_000);
			assertThat(verdicts()).allMatch((verdict) -> verdict.text().matches("The queue is .* records behind."));
			assertNothingIsStuck();
		}
	}

	@Test
	void longCallThatContinuesOnTheFormerOwnerIsGood() {
		this.world = new Setup().with("timeout", "150s").withReports().on(1, 2).start();
		this.world.run(5_000);
		this.world.send(4, (trip, number) -> trip.millis = 85_000);
		this.world.run(2_000);
		this.world.join();
		this.world.run(75_000);

		assertThat(this.world.instances.getLast().queue.figures().waiting()).containsKey(WaitReason.HANDOVER);
		assertThat(verdicts()).allMatch((verdict) -> verdict.level() == Verdict.Level.GOOD);
		assertNothingIsStuck();
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 3 })
	void callBeyondItsTimeoutIsReported(int batch) {
		Setup setup = new Setup().with("timeout", "150s");
		start((batch > 1) ? setup.withBatches(batch) : setup);
		sendToOneKey(2, (trip, number) -> trip.millis = 3_600_000);
		this.world.run(165_000);

		assertThat(verdicts()).allMatch((verdict) -> verdict.level() != Verdict.Level.GOOD);
	}

	@Test
	void busyKeyWithSlowCallsIsNotBehindIfOnlyItsLatestRecordRuns() {
		start(new Setup().with("ordering", "latest"));
		for (int step = 0; step < 200; step++) {
			sendToOneKey(20, (trip, number) -> trip.millis = 8_000);
			this.world.run(200);
			assertThat(verdicts()).allMatch((verdict) -> verdict.level() == Verdict.Level.GOOD);
		}
	}

	private static Setup ordered(String ordering) {
		return new Setup().with("ordering", ordering);
	}

	private void start(Setup setup) {
		this.world = setup.withReports().on(2, 2).start();
		this.world.isWatched = false;
		this.world.run(10_000);
	}

	private List<Trip> sendToOneKey(int count, BiConsumer<Trip, Integer> change) {
		return this.world.send(count, change.andThen((trip, number) -> {
			trip.partition = 0;
			trip.key = "k";
		}));
	}

	/** Checks the chart, and the figure that the meter shows. */
	private void assertLongestWaitSince(long millis) {
		double seconds = (this.world.millis() - millis) / 1000.0;
		Sample last = history().samples().getLast();
		assertThat(last.waitingSeconds() + Duration.between(last.time(), this.world.now()).toMillis() / 1000.0)
			.isCloseTo(seconds, within(2.0));
		assertThat(this.world.instances.stream()
			.mapToDouble((instance) -> instance.queue.figures().freshFirst().ageSeconds())
			.max()
			.orElseThrow()).isCloseTo(seconds, within(2.0));
	}

	private void assertNothingIsStuck() {
		assertThat(this.world.instances).allSatisfy((instance) -> {
			assertThat(instance.doctor.findings(instance.queue)).isEmpty();
			assertThat(instance.queue.partitions()).allMatch((view) -> view.stuckFor(this.world.now()).isZero());
		});
	}

	private LastHour history() {
		Instance asked = this.world.instances.getFirst();
		return asked.reports.history(asked.queue);
	}

	private BacklogFigures freshFirst() {
		return this.world.instances.getFirst().summary().load().freshFirst();
	}

	private List<Verdict> verdicts() {
		return this.world.instances.stream().map((instance) -> instance.summary().verdict()).toList();
	}

}
