package io.queuestarter.pairwise;

import java.io.IOException;
import java.util.List;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.springframework.http.HttpStatus;
import org.springframework.web.client.HttpClientErrorException;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.view.report.verdict.Verdict;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * In an ordered queue, a failing record holds its key, and slows no other key.
 */
@ExtendWith(Quiet.class)
class HeldKeysTests {

	private static final String MAIN = "failingRecordHoldsItsKeyUntilItSucceeds";

	private World world;

	@ParameterizedTest
	@Cases(value = "plain", variants = { "batches", "lanes", "partition", "no side topic" })
	void failingRecordHoldsItsKeyUntilItSucceeds(String feature) {
		start(switch (feature) {
			case "batches" -> ordered().withBatches(8);
			case "lanes" -> ordered().withLanes();
			case "partition" -> ordered().with("ordering", "partition");
			case "no side topic" -> ordered().with("retry.side-topic", "none").with("ledger.capacity", 5);
			default -> ordered();
		});
		List<Trip> trips = this.world.send(12, (trip, number) -> {
			trip.key = "account-" + number % 4;
			trip.isPoison = number == 0;
			trip.isUnreadable = number == 1;
			trip.looksLikeOutage = number == 2;
		});

		this.world.run(40_000);
		assertThat(trips.subList(4, 7)).allMatch((follower) -> follower.starts.isEmpty() || feature.equals("batches"))
			.noneMatch(Trip::isFinished);
		repair(trips);

		assertThat(trips).allMatch((trip) -> trip.letter == null);
	}

	@Test
	void operatorSeesAHeldKeyAndEndsIt() {
		start(ordered().withReports());
		List<Trip> trips = this.world.send(2, (trip, number) -> {
			trip.key = "account";
			trip.isPoison = number == 0;
		});

		this.world.run(75_000);
		Verdict verdict = this.world.instances.get(0).summary().verdict();
		assertThat(verdict.level()).isEqualTo(Verdict.Level.BAD);
		assertThat(verdict.text()).contains("Offset 0");
		assertThat(this.world.instances.get(0).queue.partitions().get(0).head().decision())
			.isEqualTo("holds its key until it succeeds");
		this.world.operator.command(Command.Action.DEAD_LETTER, trips.get(0));
		this.world.finish(5_000);

		assertThat(trips).extracting((trip) -> trip.letter != null).containsExactly(true, false);
	}

	/** Without a quota, their retries would take all slots, and lower the limit. */
	@Test
	void keysThatHangLeaveTheOthersTheirSlots() {
		start(ordered().with("timeout", "1s").with("retry.max-interval", "100ms").with("dispatch.max-in-flight", 8));
		this.world.isWatched = false;
		for (int key = 0; key < 8; key++) {
			String name = "hanging-" + key;
			this.world.send(101, (trip, number) -> {
				trip.key = (number == 0) ? name : "healthy-" + number;
				trip.millis = (number == 0) ? 2_000 : 0;
			});
			this.world.run(2_000);
		}
		this.world.run(100_000);
		// Successes give back the slots that the first ten timeouts have taken.
		this.world.send(200, (trip, number) -> {
			trip.key = "healthy-" + number;
			trip.millis = 100;
		});
		this.world.run(40_000);

		List<Trip> healthy = this.world.send(6, (trip, number) -> {
			trip.key = "new-" + number;
			trip.millis = 900;
		});
		this.world.run(300);

		assertThat(healthy).allMatch((trip) -> trip.starts.size() == 1);
	}

	@Test
	@Variant(of = MAIN)
	void retriesOfHeldKeysStartNoPauseButAnOutageDoes() {
		start(ordered().with("retry.give-up-after", "10m").with("retry.max-interval", "2s"));
		this.world.isWatched = false;
		List<Trip> held = this.world.send(900, (trip, number) -> {
			trip.key = "account-" + number;
			trip.isPoison = number % 3 == 0;
			trip.looksLikeOutage = number % 9 == 1;
		});

		this.world.runAtMost(120_000, this::isPaused);
		assertThat(isPaused()).isFalse();

		this.world.down.add("a");
		List<Trip> healthy = this.world.send(60, (trip, number) -> trip.key = "new-" + number);
		this.world.run(30_000);
		assertThat(isPaused()).isTrue();

		this.world.down.clear();
		this.world.run(5_000);
		assertThat(healthy).allMatch((trip) -> trip.successes == 1);
		assertThat(held).allMatch((trip) -> trip.letter == null);
	}

	@Test
	@Variant(of = MAIN)
	void throttledKeyDoesNotKeepTheLimitLow() {
		start(ordered().with("retry.max-interval", "1s").with("dispatch.max-in-flight", 8));
		this.world.isWatched = false;
		this.world.outage = () -> new IOException(
				HttpClientErrorException.create(HttpStatus.TOO_MANY_REQUESTS, "", null, null, null));
		this.world.send(1, (trip, number) -> {
			trip.key = "spent";
			trip.looksLikeOutage = true;
		});
		this.world.run(20_000);
		this.world.send(200, (trip, number) -> {
			trip.key = "healthy-" + number;
			trip.millis = 100;
		});
		this.world.run(30_000);

		List<Trip> healthy = this.world.send(7, (trip, number) -> {
			trip.key = "new-" + number;
			trip.millis = 900;
		});
		this.world.run(300);

		assertThat(healthy).allMatch((trip) -> trip.starts.size() == 1);
	}

	@Test
	@Variant(of = MAIN)
	void heldKeyWithoutRetryDelaysDoesNotSpin() {
		start(ordered().with("retry.initial-interval", "0s"));
		Trip held = this.world.send(1, (trip, number) -> {
			trip.key = "account";
			trip.isPoison = true;
		}).get(0);

		this.world.run(10_000);

		assertThat(held.starts).hasSizeBetween(12, 112);
	}

	@Test
	@Variant(of = MAIN)
	void heldRecordsThatFillTheCommitAreAFinding() {
		this.world = Ledgers.start(ordered().withReports());
		List<Trip> trips = this.world.send(50_000, (trip, number) -> {
			trip.key = "account-" + number;
			trip.isPoison = number % 50 == 0;
		});
		this.world.run(10_000);

		assertThat(trips.get(trips.size() - 1).starts).isEmpty();
		assertThat(Ledgers.findings(this.world, Finding.Kind.KEYS_BLOCKING)).singleElement()
			.matches((finding) -> finding.text().contains("no room to list more"));
		repair(trips);
		assertThat(Ledgers.findings(this.world, Finding.Kind.KEYS_BLOCKING)).isEmpty();
	}

	private boolean isPaused() {
		return this.world.instances.get(0).queue.figures().isPausedByOutage();
	}

	private void repair(List<Trip> trips) {
		for (Trip trip : trips) {
			trip.isPoison = false;
			trip.isUnreadable = false;
			trip.looksLikeOutage = false;
		}
		this.world.finish(60_000);
	}

	private static Setup ordered() {
		return new Setup().with("ordering", "key");
	}

	private void start(Setup setup) {
		this.world = setup.start();
		this.world.run(2_000);
	}

}
