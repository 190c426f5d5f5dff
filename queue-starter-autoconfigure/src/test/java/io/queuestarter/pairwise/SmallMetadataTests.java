package io.queuestarter.pairwise;

import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The brokers allow less commit metadata than Kafka's default of 4,096 characters.
 */
@ExtendWith(Quiet.class)
@Tag("simulation")
class SmallMetadataTests {

	private static final String BAD = "bad";

	private World world;

	/** Each new owner inherits the keys before it knows the limit. */
	@ParameterizedTest
	@Cases(value = { "512,15", "1024,39" }, variants = { "256,3", "1000,38", "3000,64" })
	@Variant(of = "busyKeysLeaveRoomForAFailingOne")
	void asManyKeysAreDeferredAsFit(int limit, int failing) {
		Setup setup = Ledgers.strict();
		start(setup, limit);

		Ledgers.await(this.world, send(20_000, 100, failing), 60_000);
		this.world.run(1_000);
		assertThat(Ledgers.deferred(this.world)).hasSize(failing);
		this.world.deploy(setup);
		Ledgers.await(this.world, send(10_000, 100, failing), 60_000);
		this.world.run(1_000);
		this.world.kill(this.world.instances.get(0));
		Ledgers.await(this.world, send(10_000, 100, failing), 60_000);

		repairAndFinish();
		Ledgers.assertInOrder(this.world);
		assertThat(Ledgers.repeats(this.world)).isZero();
	}

	/** The stop can come before the first regular commit. */
	@ParameterizedTest
	@Cases(value = { "512,200", "1024,5000" }, variants = { "256,200", "1024,200", "3000,5000" })
	@Variant(of = "moreKeysStopThePartitionWithAFinding")
	void orderlyStopWithAFullWindowRepeatsNothing(int limit, int millis) {
		Setup setup = Ledgers.strict();
		start(setup, limit);
		send(30_000, 1_000, 100);

		for (int round = 0; round < 3; round++) {
			this.world.run(millis);
			this.world.deploy(setup);
		}

		repairAndFinish();
		assertThat(Ledgers.repeats(this.world)).isZero();
	}

	@Test
	void moreKeysStopThePartitionWithAFinding() {
		start(Ledgers.strict().withReports(), 1_024);
		send(30_000, 400, 50);

		this.world.run(15_000);

		assertThat(Ledgers.findings(this.world, Finding.Kind.KEYS_BLOCKING)).singleElement()
			.matches((finding) -> finding.text().contains("offset.metadata.max.bytes"));
	}

	@Test
	void busyKeysLeaveRoomForAFailingOne() {
		start(Ledgers.strict(), 512);
		this.world.send(6_000, (trip, number) -> {
			trip.key = "busy-" + number % 12;
			trip.millis = 1_000;
		});
		send(6_000, 1, 1);

		Ledgers.await(this.world, send(100, 100, 0).subList(1, 100), 5_000);
	}

	@Test
	@Variant(of = "busyKeysLeaveRoomForAFailingOne")
	void keysThatNoLongerFitAreNeitherLostNorStopTheOthers() {
		Setup setup = Ledgers.strict();
		start(setup, 4_096);
		Ledgers.await(this.world, send(30_000, 200, 64), 60_000);
		this.world.kafka.metadataLimit = 512;

		Ledgers.await(this.world, send(5_000, 200, 64), 60_000);
		this.world.trips.forEach((trip) -> trip.causesToRepeat++);
		this.world.deploy(setup);

		repairAndFinish();
		this.world.runUntil(120_000, () -> this.world.kafka.lag() == 0);
		Ledgers.assertInOrder(this.world);
	}

	/** The retries and the tenant's backlog move to the side partition. */
	@ParameterizedTest
	@Cases(value = "1024", variants = "256")
	@Variant(of = "DownTenantsTests#tenantThatAnOperatorHasPausedIsNoReasonToCopyAndStopsNoOther")
	void tenantThatIsDownStopsNoOther(int limit) {
		Setup setup = new Setup().with("dispatch.tenant-header", "tenant");
		start(setup, limit);

		Ledgers.await(this.world, send(20_000, 10, 3), 120_000);
		this.world.deploy(setup);
		Ledgers.await(this.world, send(5_000, 10, 3), 120_000);
		this.world.down.clear();
		this.world.run(1_000);
		this.world.deploy(setup);

		repairAndFinish();
		assertThat(Ledgers.repeats(this.world)).isZero();
	}

	@ParameterizedTest
	@Cases(value = "256", variants = "1024")
	@Variant(of = "firstGapLeavesRoomForFreshRecords")
	void freshRecordsGoFirst(int limit) {
		Setup setup = new Setup().with("fresh-first.after", "1s").with("dispatch.max-in-flight", 50);
		start(setup, limit);
		this.world.send(20_000, (trip, number) -> trip.millis = 20 + number % 7 * 20);

		for (int round = 0; round < 3; round++) {
			this.world.run(3_000);
			Ledgers.await(this.world, this.world.send(100, (trip, number) -> trip.millis = 20), 3_000);
			this.world.deploy(setup);
		}

		repairAndFinish();
		assertThat(Ledgers.repeats(this.world)).isZero();
	}

	@Test
	void firstGapLeavesRoomForFreshRecords() {
		Shop shop = new Shop(Shop.setup(1, 1, 10), 6_000, Shop.taking(100));
		shop.world.kafka.metadataLimit = 512;
		shop.sell(10, 2);

		assertThat(shop.longestWait(shop.sell(10, 5))).isLessThanOrEqualTo(400);
	}

	/** Each new owner reads the gap before it knows the limit. */
	@Test
	void fullGapHidesNoDeadlyRecord() {
		Shop shop = new Shop(Shop.setup(1, 1, 20).with("fresh-first.after", "110s"), 30_000, Shop.taking(100));
		shop.world.kafka.metadataLimit = 512;
		shop.sell(5, 10);
		Trip deadly = shop.world.send(1, Shop.taking(100)).get(0);
		deadly.isDeadly = true;
		for (int round = 0; round < 30 && deadly.letter == null; round++) {
			shop.sell(5, 10);
		}

		assertThat(deadly.letter).isNotNull();
		assertThat(shop.world.crashes).isLessThanOrEqualTo(12);
	}

	@ParameterizedTest
	@Cases(value = "256", variants = "512")
	void pauseOutlastsADeployment(int limit) {
		Setup setup = Ledgers.strict();
		start(setup, limit);
		Ledgers.await(this.world, send(5_000, 20, 2), 60_000);
		this.world.operator.pause("");
		this.world.run(6_000);

		this.world.deploy(setup);
		List<Trip> later = send(100, 20, 2);
		this.world.run(10_000);
		assertThat(Shop.finished(later)).isZero();

		this.world.operator.resume("");
		repairAndFinish();
		assertThat(Ledgers.repeats(this.world)).isZero();
	}

	private void start(Setup setup, int limit) {
		this.world = Ledgers.start(setup);
		this.world.kafka.metadataLimit = limit;
		this.world.down.add(BAD);
	}

	/** Returns the records of the accounts that do not fail. */
	private List<Trip> send(int records, int accounts, int failing) {
		return Ledgers.ofTenant(this.world.send(records, (trip, number) -> {
			trip.key = "account-" + number % accounts;
			trip.tenant = (number % accounts < failing) ? BAD : "good";
		}), "good");
	}

	private void repairAndFinish() {
		this.world.down.clear();
		Ledgers.await(this.world, this.world.trips, 300_000);
	}

}
