package io.queuestarter.pairwise;

import java.time.Duration;
import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.actuate.answer.KeyPlan;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.engine.consumer.snapshot.KeyFigures;
import io.queuestarter.internal.view.report.verdict.Verdict;

import static org.assertj.core.api.Assertions.assertThat;

/** What an operator sees of a queue with {@code ordering = "latest"}. */
@Tag("simulation")
@ExtendWith(Quiet.class)
class LatestReportTests {

	private final Setup setup = new Setup().with("ordering", "latest").withReports();

	private World world;

	/** A slow call has a successor when it fails, so no failed record ever waits. */
	@ParameterizedTest
	@ValueSource(ints = { 0, 2_500 })
	void keyThatAlwaysFailsIsReportedAlthoughItKeepsChanging(int callMillis) {
		start(this.setup);
		for (int second = 0; second < 90; second++) {
			Trip bad = change("bad");
			bad.isPoison = true;
			bad.millis = callMillis;
			this.world.send(20, (trip, number) -> trip.key = "good" + number);
			this.world.run(1_000);
		}
		assertThat(keys().failing()).isOne();
		assertThat(keys().longestFailing()).isBetween(Duration.ofSeconds(85), Duration.ofSeconds(91));
		assertThat(verdict().level()).isEqualTo(Verdict.Level.BAD);
		assertThat(verdict().text()).contains("has failed for");
		change("bad");
		this.world.run(15_000);
		assertThat(keys().failing()).isZero();
		assertThat(verdict().level()).isEqualTo(Verdict.Level.GOOD);
	}

	@Test
	void keyWhoseRecordsAskForADelayDoesNotFail() {
		start(this.setup);
		change("a").isPoison = true;
		this.world.run(1_000);
		change("a").retryAfter = 60_000;
		this.world.run(1_000);
		change("a").millis = 5_000;
		this.world.run(2_000);
		assertThat(keys().failing()).isZero();
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "trips-0", "tenant" })
	void pauseKeepsOneRecordForEachKey(String target) {
		start(this.setup.with("dispatch.tenant-header", "tenant"));
		if (target.equals("tenant")) {
			this.world.operator.pauseTenant("a");
		}
		else {
			this.world.operator.pause(target);
		}
		this.world.run(7_000);
		for (int step = 0; step < 40; step++) {
			this.world.send(200, (trip, number) -> trip.key = "k" + number % 10);
			this.world.run(1_000);
		}
		assertThat(this.world.instances.getFirst().summary().load().backlog()).isEqualTo(10);
		if (target.equals("tenant")) {
			this.world.operator.resumeTenant("a");
		}
		else {
			this.world.operator.resume(target);
		}
		this.world.run(15_000);
		assertThat(this.world.started).containsExactlyInAnyOrderElementsOf(this.world.trips.subList(7_990, 8_000));
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void actionOnAKeySparesItsCorrection(boolean skips) {
		start(this.setup);
		Trip bad = change("a");
		bad.isPoison = true;
		this.world.run(2_000);
		Trip worse = change("a");
		worse.isPoison = true;
		this.world.run(2_000);
		this.world.operator.endKey(skips, List.of(bad, worse));
		this.world.run(15_000);
		assertThat(keys().failing()).isZero();
		assertThat(bad.letter).isNull();
		assertThat(worse.letter == null).isEqualTo(skips);
		Trip correction = change("a");
		this.world.run(1_000);
		assertThat(correction.successes).isOne();
	}

	@Test
	void actionOnAllFailingKeysEndsAnUntriedRecordWhosePredecessorHasFailed() {
		start(this.setup);
		change("a").isPoison = true;
		this.world.run(2_000);
		this.world.operator.pause("");
		Trip untried = change("a");
		untried.command = Command.Action.DEAD_LETTER;
		this.world.run(2_000);
		KeyRequests requests = new KeyRequests(this.world);
		Instance instance = this.world.instances.getFirst();

		KeyPlan plan = requests.plan(instance, "dead-letter-failing-keys", null).plan();

		assertThat(keys().failing()).isOne();
		assertThat(plan.keys()).isOne();
		assertThat(requests.execute(instance, "dead-letter-failing-keys", plan).ended()).isOne();
		assertThat(untried.starts).isEmpty();
		assertThat(untried.letter).isNotNull();
	}

	private void start(Setup chosen) {
		this.world = chosen.start();
		this.world.isWatched = false;
		this.world.run(5_000);
	}

	private Trip change(String key) {
		return this.world.send(1, (trip, number) -> trip.key = key).getFirst();
	}

	private KeyFigures keys() {
		return this.world.instances.getFirst().queue.figures().keys();
	}

	private Verdict verdict() {
		return this.world.instances.getFirst().summary().verdict();
	}

}
