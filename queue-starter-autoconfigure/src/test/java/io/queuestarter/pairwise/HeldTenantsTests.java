package io.queuestarter.pairwise;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.commands.TenantCommand;
import io.queuestarter.internal.engine.ledger.DeferredKey;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * In key order, a held tenant with many keys waits in the source, and stops no other.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class HeldTenantsTests {

	/** The window has room for 6,000 offsets. */
	private static final int BACKLOG = Effort.of(8_000, 1_000_000);

	private static final int METADATA_LIMIT = Effort.of(1_024, 4_096);

	private World world;

	@ParameterizedTest
	@Cases(value = { "pause, key, 10", "rate, latest, 1", "outage, key, 3", "busy, key, 1" },
			variants = { "pause, latest, 1", "rate, key, 10", "outage, latest, 1", "busy, latest, 10" })
	void othersStayPromptThroughADeploymentAndAKill(String hold, String ordering, int count) {
		int tenants = Effort.of(count, 50);
		Setup setup = ordering.equals("latest") ? latest() : tenants();
		start(setup);
		IntStream.range(0, tenants).forEach((number) -> hold(hold, "held" + number));
		send(BACKLOG, (number) -> "held" + number % tenants, (number) -> "order" + number);
		millisForOthers();
		assertThat(millisForOthers()).isLessThan(1_000);
		assertThat(parties()).hasSize(tenants);

		this.world.deploy(setup);
		millisForOthers();
		assertThat(millisForOthers()).isLessThan(1_000);
		assertThat(Ledgers.repeats(this.world)).isZero();
		this.world.kill(this.world.instances.getFirst());
		millisForOthers();
		assertThat(millisForOthers()).isLessThan(1_000);

		release(tenants);
		assertThat(Ledgers.repeats(this.world)).isLessThan(100);
		assertThat(this.world.trips).allMatch((trip) -> trip.successes > 0);
	}

	@ParameterizedTest
	@ValueSource(ints = { 100_000, 2_000 })
	void slowTenantKeepsItsSlotsAndStopsNoOther(int buffer) {
		start(tenants().with("dispatch.max-in-flight", 50).with("buffer.max-records", buffer));
		List<Trip> slow = send(2 * BACKLOG, (number) -> "slow", (number) -> "order" + number / 2);
		slow.forEach((trip) -> trip.millis = 1_000);
		assertThat(millisForOthers()).isLessThan(5_000 + BACKLOG / 5);

		long before = slow.stream().filter(Trip::isFinished).count();
		this.world.run(10_000);
		assertThat(slow.stream().filter(Trip::isFinished).count() - before).isGreaterThan(400);
		assertThat(millisForOthers()).isLessThan(1_500);
		slow.forEach((trip) -> trip.millis = 0);
		release(0);
		assertInOrder();
	}

	@Test
	void ordinaryBacklogOfTenantsThatShareAllKeysKeepsTheSlotsBusy() {
		Setup setup = tenants().with("dispatch.max-in-flight", 20);
		start(setup);
		SplittableRandom random = new SplittableRandom(1);
		List<Trip> all = send(8_000, (number) -> "provider" + random.nextInt(3),
				(number) -> "account" + random.nextInt(1_000));
		all.forEach((trip) -> trip.millis = 500);
		this.world.run(10_000);
		assertThat(parties()).isNotEmpty();
		this.world.deploy(setup);
		this.world.run(10_000);

		long before = all.stream().filter(Trip::isFinished).count();
		this.world.run(20_000);
		// 20 slots allow 800.
		assertThat(all.stream().filter(Trip::isFinished).count() - before).isGreaterThan(640);
		all.forEach((trip) -> trip.millis = 0);
		release(0);
		assertInOrder();
	}

	@Test
	void circuitKeyThatIsDownStopsNoOther() {
		start(new Setup().with("circuit-breaker.key-header", "tenant").with("ordering", "key"));
		hold("outage", "held0");
		send(BACKLOG, (number) -> "held0", (number) -> "order" + number / 2);
		millisForOthers();

		assertThat(millisForOthers()).isLessThan(1_000);
		release(1);
		assertInOrder();
	}

	@Test
	void sharedKeyWaitsForTheHeldTenantAndStopsNoOther() {
		start(tenants());
		hold("pause", "held0");
		send(BACKLOG, (number) -> "held0", (number) -> (number == BACKLOG / 2) ? "shared" : "order" + number);
		List<Trip> shared = send(BACKLOG, (number) -> "up", (number) -> "shared");
		millisForOthers();
		this.world.deploy(tenants());
		millisForOthers();

		assertThat(millisForOthers()).isLessThan(1_000);
		assertThat(shared).noneMatch(Trip::isFinished);
		release(1);
		assertInOrder();
	}

	@Test
	void keyWaitsForALetterThatOutlastsTheLastBacklog() {
		start(tenants());
		hold("pause", "held0");
		List<Trip> held = send(BACKLOG, (number) -> "held0",
				(number) -> (number == BACKLOG / 2) ? "shared" : "order" + number);
		Trip ended = send(1, (number) -> "up", (number) -> "shared").getFirst();
		millisForOthers();
		this.world.kafka.withholdsAnswers = (topic) -> topic.endsWith("-dlq");
		this.world.operator.command(Command.Action.DEAD_LETTER, ended);
		this.world.operator.resumeTenant("held0");
		Ledgers.await(this.world, held, Shop.MINUTE + BACKLOG);
		this.world.run(1_000);
		assertThat(parties()).isEmpty();

		Trip later = send(1, (number) -> "up", (number) -> "shared").getFirst();
		this.world.run(2_000);
		assertThat(later.starts).isEmpty();

		this.world.kafka.withholdsAnswers = (topic) -> false;
		release(0);
		assertThat(later.successes).isOne();
	}

	@Test
	void manySharedKeysStopThePartitionAndAreNamed() {
		start(tenants().withReports());
		hold("pause", "held0");
		send(BACKLOG, (number) -> "held0", (number) -> "account" + number);
		send(BACKLOG, (number) -> "up", (number) -> "account" + number);
		this.world.run(10_000 + BACKLOG / 5);

		assertThat(Ledgers.findings(this.world, Finding.Kind.KEYS_BLOCKING)).singleElement()
			.asString()
			.contains("other tenants have records with the same keys");
		release(1);
		assertInOrder();
	}

	@Test
	void failingKeyOfADeferredTenantStopsNoneOfItsOtherKeys() {
		start(tenants());
		hold("pause", "held0");
		List<Trip> all = send(BACKLOG, (number) -> "held0", (number) -> (number % 3 == 0) ? "bad" : "order" + number);
		all.getFirst().isPoison = true;
		millisForOthers();
		this.world.operator.resumeTenant("held0");

		Ledgers.await(this.world, all.stream().filter((trip) -> !trip.key.equals("bad")).toList(), 10 * Shop.MINUTE);
		this.world.run(2_000);
		assertThat(parties()).isEmpty();
		all.getFirst().isPoison = false;
		release(0);
		assertInOrder();
	}

	@Test
	void onlyTheNewestOfEachKeyRunsAfterAPause() {
		start(latest());
		hold("pause", "held0");
		List<Trip> all = send(3 * BACKLOG, (number) -> "held0", (number) -> "order" + number % BACKLOG);
		millisForOthers();
		assertThat(parties()).hasSize(1);

		release(1);
		assertThat(all.subList(2 * BACKLOG, all.size())).allMatch((trip) -> trip.successes == 1);
		assertThat(all.subList(0, 2 * BACKLOG)).filteredOn((trip) -> trip.successes > 0).hasSizeLessThan(10);
	}

	@Test
	void recordsBecomeLettersInOrderBeforeRetention() {
		start(tenants().withReports());
		this.world.kafka.configs.put(World.TOPIC, Map.of("retention.ms", "300000"));
		hold("pause", "held0");
		List<Trip> held = send(8_000, (number) -> "held0", (number) -> "order" + number % 4_000);
		this.world.step = 200;
		this.world.run(230_000);
		assertThat(parties()).hasSize(1);
		assertThat(held).noneMatch(Trip::isFinished);

		this.world.step = 50;
		this.world.run(65_000);
		assertThat(held).allMatch((trip) -> trip.letter != null);
		assertThat(IntStream.range(0, 4_000))
			.allMatch((key) -> held.get(key).letter.offset() < held.get(key + 4_000).letter.offset());
	}

	@Test
	@Variant(of = "sharedKeyWaitsForTheHeldTenantAndStopsNoOther")
	void largeRecordsThatWaitForASharedKeyLeaveMemoryToTheTenantBeforeThem() {
		start(tenants().with("buffer.max-size", "4MB"));
		hold("pause", "held0");
		send(BACKLOG, (number) -> "held0", (number) -> "order" + number);
		IntStream.range(1, 40).forEach((number) -> hold("busy", "held" + number));
		this.world.send(400, (trip, number) -> {
			trip.tenant = "held" + number / 10;
			trip.millis = 1_000;
			trip.key = "order" + (BACKLOG - 1 - number);
			trip.bytes = 900_000;
		});
		this.world.run(20_000);

		release(1);
		assertInOrder();
	}

	@Test
	void letterIsLeftOutOnlyIfALaterRecordOfItsKeyHasFinished() {
		start(tenants().with("retry.max-attempts", 2));
		List<Trip> letters = this.world.send(2, (trip, number) -> {
			trip.key = "row" + number;
			trip.isUnreadable = true;
		});
		this.world.runUntil(Shop.MINUTE, () -> letters.stream().allMatch((trip) -> trip.letter != null));
		hold("pause", "held0");
		send(BACKLOG, (number) -> "held0", (number) -> (number == BACKLOG / 2) ? "row0" : "order" + number);
		send(1, (number) -> "up", (number) -> "row1");
		millisForOthers();
		this.world.run(2_000);

		this.world.merge(this.world.instances.getFirst());
		this.world.run(10_000 + BACKLOG / 5);

		assertThat(letters.get(0).successes).isOne();
		assertThat(letters.get(1).letter).as("left out as superseded").isNotNull();
	}

	private static Setup tenants() {
		return new Setup().with("dispatch.tenant-header", "tenant").with("ordering", "key");
	}

	/** Its window has room for a full buffer. */
	private static Setup latest() {
		return tenants().with("ordering", "latest").with("buffer.max-records", Effort.of(1_000, 100_000));
	}

	private void start(Setup setup) {
		this.world = setup.start();
		this.world.kafka.metadataLimit = METADATA_LIMIT;
		this.world.isWatched = false;
		this.world.run(5_000);
		this.world.step = 50;
		millisForOthers();
	}

	private void hold(String how, String tenant) {
		switch (how) {
			case "pause" -> this.world.operator.pauseTenant(tenant);
			case "outage" -> this.world.down.add(tenant);
			case "busy" -> this.world.busyUntil.put(tenant, Long.MAX_VALUE);
			default -> this.world.operator.give(new TenantCommand(Command.Action.LIMIT_TENANT, tenant, "2")
				.command(this.world.now(), null, "operator", "test"));
		}
		this.world.run(100);
	}

	private void release(int tenants) {
		this.world.down.clear();
		this.world.busyUntil.clear();
		for (int number = 0; number < tenants; number++) {
			this.world.operator.resumeTenant("held" + number);
			this.world.operator.give(new TenantCommand(Command.Action.LIMIT_TENANT, "held" + number, "1000000")
				.command(this.world.now(), null, "operator", "test"));
		}
		this.world.finish(10 * Shop.MINUTE + BACKLOG);
	}

	private List<Trip> send(int count, IntFunction<String> tenants, IntFunction<String> keys) {
		return this.world.send(count, (trip, number) -> {
			trip.tenant = tenants.apply(number);
			trip.key = keys.apply(number);
		});
	}

	private long millisForOthers() {
		long start = this.world.millis();
		Ledgers.await(this.world, send(20, (number) -> "up" + number, (number) -> "own" + number),
				Shop.MINUTE + BACKLOG);
		long millis = this.world.millis() - start;
		this.world.run(1_000);
		return millis;
	}

	private List<DeferredKey> parties() {
		return Ledgers.deferred(this.world, World.TOPIC).stream().filter((entry) -> entry.party() != null).toList();
	}

	private void assertInOrder() {
		Map<String, Long> last = new HashMap<>();
		assertThat(this.world.started)
			.allMatch((trip) -> Objects.requireNonNullElse(last.put(trip.key, trip.offset), -1L) <= trip.offset);
		assertThat(this.world.trips).allMatch((trip) -> trip.successes == 1);
	}

}
