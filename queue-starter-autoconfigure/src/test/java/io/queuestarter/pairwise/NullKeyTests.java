package io.queuestarter.pairwise;

import java.util.List;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.engine.ledger.DeferredKey;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * With {@code ordering: key}, the records without a key are one key of their partition.
 */
@ExtendWith(Quiet.class)
class NullKeyTests {

	private World world;

	@ParameterizedTest
	@ValueSource(strings = { "plain", "batches", "tenants", "lanes" })
	void recordsWithoutAKeyWaitForEachOtherButNotForOtherKeysOrPartitions(String feature) {
		Setup setup = Ledgers.strict().on(2, 2);
		start(switch (feature) {
			case "batches" -> setup.withBatches(5);
			case "tenants" -> setup.with("dispatch.tenant-header", "tenant");
			case "lanes" -> setup.withLanes();
			default -> setup;
		});
		Trip first = send(1, null).get(0);
		first.isPoison = true;
		this.world.run(500);
		List<Trip> followers = send(9, null);
		followers.forEach((trip) -> trip.millis = 100 - 10 * trip.offset);
		send(1, "");
		send(1, "acct-7");
		this.world.send(1, (trip, number) -> trip.partition = 1);
		this.world.send(feature.equals("lanes") ? 1 : 0, (trip, number) -> trip.lane = "test");

		this.world.run(2_000);

		assertThat(followers).allMatch((trip) -> trip.starts.isEmpty());
		assertThat(this.world.trips.subList(10, this.world.trips.size())).allMatch(Trip::isFinished);
		first.isPoison = false;
		this.world.finish(20_000);
		assertThat(this.world.started).filteredOn(followers::contains).isEqualTo(followers);
	}

	@Test
	void withoutOrderingTheyRunInParallel() {
		start(new Setup());
		List<Trip> trips = send(10, null);
		trips.forEach((trip) -> trip.millis = 2_000);

		this.world.run(1_000);

		assertThat(this.world.started).hasSameSizeAs(trips);
	}

	@ParameterizedTest
	@ValueSource(strings = { "deployment", "crash" })
	void theirBacklogIsDeferredAndReachesTheNextOwner(String event) {
		Setup setup = Ledgers.strict();
		start(setup);
		this.world.defersEarly = true;
		List<Trip> backlog = send(20, null);
		backlog.get(0).isPoison = true;
		Ledgers.await(this.world, send(2, ""), 2_000);
		this.world.run(6_000);
		assertThat(Ledgers.deferred(this.world)).containsExactly(new DeferredKey(DeferredKey.NO_KEY, 0, 20));

		if (event.equals("crash")) {
			this.world.kill(this.world.instances.get(0));
		}
		else {
			this.world.deploy(setup);
		}
		Ledgers.await(this.world, send(2, ""), 30_000);
		backlog.get(0).isPoison = false;
		this.world.finish(30_000);

		Ledgers.assertInOrder(this.world);
		assertThat(Ledgers.repeats(this.world)).isZero();
	}

	@Test
	void scheduledAndMergedRecordsWithoutAKeyWaitForTheRunningOne() {
		start(new Setup().with("ordering", "key").with("retry.max-attempts", 1).on(2, 2));
		Trip letter = send(1, null).get(0);
		letter.isPoison = true;
		this.world.run(2_000);
		assertThat(letter.letter).isNotNull();
		Trip running = send(1, null).get(0);
		running.millis = 20_000;
		Trip scheduled = this.world.send(1, (trip, number) -> trip.due = this.world.millis() + 2_000).get(0);
		this.world.run(1_000);

		this.world.merge(this.world.instances.get(0));
		this.world.finish(60_000);

		assertThat(List.of(letter.starts.get(1), scheduled.starts.get(0)))
			.allMatch((start) -> start >= running.starts.get(0) + 20_000);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void operatorEndsThemAsAWholeKey(boolean isDeferred) {
		start(Ledgers.strict());
		this.world.isWatched = false;
		this.world.defersEarly = isDeferred;
		List<Trip> backlog = send(5, null);
		List<Trip> empty = send(2, "");
		backlog.addAll(send(5, null));
		List.of(backlog.get(0), empty.get(0)).forEach((trip) -> trip.isPoison = true);
		this.world.run(3_000);

		this.world.operator.endKey(true, backlog);
		this.world.run(1_000);
		empty.get(0).isPoison = false;
		this.world.finish(30_000);

		assertThat(backlog.subList(1, 10)).allMatch((trip) -> trip.starts.isEmpty());
		assertThat(empty).allMatch((trip) -> trip.successes == 1);
	}

	private void start(Setup setup) {
		this.world = setup.start();
		this.world.run(2_000);
	}

	private List<Trip> send(int count, String key) {
		return this.world.send(count, (trip, number) -> {
			trip.partition = 0;
			trip.key = key;
			trip.tenant = "tenant-" + number % 3;
		});
	}

}
