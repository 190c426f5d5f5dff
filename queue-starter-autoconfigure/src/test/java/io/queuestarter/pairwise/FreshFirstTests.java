package io.queuestarter.pairwise;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.base.finding.ActiveFindings;
import io.queuestarter.internal.control.commands.LiveSetting;
import io.queuestarter.internal.engine.consumer.host.LogBounds;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

/** New records pass a backlog, in the simulation. */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class FreshFirstTests {

	static Stream<Feature> features() {
		return Effort.HAS_VARIANTS ? Feature.ofSetups().filter((feature) -> !feature.excludes(Feature.FRESH_FIRST))
				: Stream.of(Feature.BATCHES, Feature.LANES, Feature.TENANTS, Feature.SMALL_WINDOW);
	}

	@ParameterizedTest
	@MethodSource("features")
	void newRecordsGoFirstWithEachFeature(Feature feature) {
		for (int seed = 1; seed <= Effort.of(1, 20); seed++) {
			Setup setup = feature
				.configureWithoutExpiry(Shop.setup(2, 3, 20), new SplittableRandom(seed + feature.ordinal()))
				.with("fresh-first.after", "1m");
			Shop shop = new Shop(setup, 6_000, (trip, number) -> {
				trip.millis = 200;
				trip.tenant = "tenant" + number % 2;
				trip.lane = (feature == Feature.LANES && number % 7 == 0) ? "test" : trip.lane;
			});
			shop.sell(10, 2);

			assertThat(shop.longestWait(shop.sell(10, 20))).as("%s", setup).isLessThanOrEqualTo(700);
			assertThat(Shop.finished(shop.old)).isBetween(200L, 5_000L);
			shop.finish();
			assertThat(shop.repeats()).isZero();
			assertThat(shop.world.kafka.records(World.SIDE)).as("Copies").isEmpty();
			assertThat(shop.world.kafka.readers).isEmpty();
		}
	}

	@Test
	void backlogGetsEveryFreeSlot() {
		Shop shop = new Shop(Shop.setup(1, 2, 50), 30_000, Shop.taking(100));
		shop.sell(100, 3);
		long before = Shop.finished(shop.world.trips);
		shop.sell(100, 20);

		assertThat(Shop.finished(shop.world.trips) - before).isEqualTo(20 * 500);
		assertThat(shop.figures().backlog()).isCloseTo(30_000 - Shop.finished(shop.old), within(100L));
		assertThat(shop.figures().secondsLeft()).isCloseTo(shop.figures().backlog() / 400.0, within(3.0));
		assertThat(shop.figures().ageSeconds()).isLessThan(0.3);
		assertThat(shop.views().stream().mapToLong(PartitionView::unfinished).sum()).isCloseTo(shop.figures().backlog(),
				within(100L));
	}

	@ParameterizedTest
	@CsvSource({ "1, 0, 100, 100", "3, 0, 100, 100", "8, 0, 100, 100", "50, 0, 100, 100", "250, 40, 100, 100",
			"50, 0, 100, 1000", "50, 0, 1000, 100" })
	@Variant(of = "backlogGetsEveryFreeSlot")
	void backlogKeepsAFifthAndNoMore(int slots, int rate, long oldMillis, long newMillis) {
		Setup setup = Shop.setup(1, 2, slots).with("fresh-first.after", "100s");
		Shop shop = new Shop((rate > 0) ? setup.with("dispatch.rate.records", rate) : setup, 8_000,
				Shop.taking(oldMillis));
		shop.kind = Shop.taking(newMillis);
		shop.sell(600, 5);
		long oldBefore = Shop.finished(shop.old);
		long newBefore = Shop.finished(shop.fresh);
		shop.sell(600, 20);

		double oldTime = (double) oldMillis * (Shop.finished(shop.old) - oldBefore);
		assertThat(oldTime / (oldTime + newMillis * (Shop.finished(shop.fresh) - newBefore))).isBetween(0.195, 0.26);
	}

	@ParameterizedTest
	@ValueSource(ints = { 3_000, 40_000 })
	void nextOwnerContinuesInBothPlaces(int backlog) {
		int slots = backlog / 300;
		Shop shop = new Shop(Shop.setup(2, 2, slots), backlog, Shop.taking(500));
		shop.sell(4, 12);
		for (int round = 0; round < 3; round++) {
			long before = Shop.finished(shop.old);
			if (round == 1) {
				shop.world.leave(shop.world.instances.get(0));
				shop.world.join();
			}
			else {
				shop.world.kill(shop.world.instances.get(0));
			}

			assertThat(shop.longestWait(shop.sell(4, 15))).isLessThan(6_000);
			assertThat(Shop.finished(shop.old)).isGreaterThan(before + 100).isLessThan(backlog);
		}
		assertThat(shop.mostGaps).isLessThanOrEqualTo(slots);
		shop.finish();
		assertThat(shop.repeats()).isLessThanOrEqualTo(2 * 2 * slots);
	}

	@Test
	void aSecondOutageLeavesASecondGap() {
		Shop shop = new Shop(Shop.setup(1, 1, 10), 10_000, Shop.taking(200));
		shop.sell(10, 5);
		shop.world.leave(shop.world.instances.get(0));
		shop.sell(30, 100);
		shop.world.join();
		shop.sell(10, 2);

		assertThat(shop.longestWait(shop.sell(10, 10))).isLessThanOrEqualTo(400);
		assertThat(shop.views().get(0).old().unread().size()).isEqualTo(2);
		shop.world.leave(shop.world.instances.get(0));
		shop.world.join();
		assertThat(shop.longestWait(shop.sell(10, 10))).isLessThanOrEqualTo(1_000);
		shop.finish();
		assertThat(shop.repeats()).isZero();
	}

	@Test
	@Variant(of = "recordsThatArriveWithOldTimestampsAreABacklogToo")
	void gapsAndMemoryStayBoundedWhileNewRecordsAloneAreTooMany() {
		Shop shop = new Shop(Shop.setup(1, 1, 5).with("fresh-first.after", "2s"), 2_000, Shop.taking(100));
		shop.sell(150, 120);

		assertThat(shop.mostGaps).isBetween(8, 16);
		assertThat(shop.mostOutstanding).isLessThanOrEqualTo(2_000);
		shop.finish();
		assertThat(shop.repeats()).isZero();
	}

	@ParameterizedTest
	@Cases(value = "true", variants = "false")
	@Variant(of = "recordsThatArriveWithOldTimestampsAreABacklogToo")
	void newRecordsGoFirstAfterAnOutageOrPause(boolean isOutage) {
		Shop shop = new Shop(Shop.setup(1, 1, 10).with("fresh-first.after", "5s"), 0, Shop.taking(200));
		shop.sell(10, 5);
		if (isOutage) {
			shop.world.down.add("a");
		}
		else {
			shop.world.operator.pause("");
		}
		List<Trip> missed = shop.sell(150, 200);
		shop.world.down.clear();
		shop.world.operator.resume("");
		shop.world.runUntil(5 * Shop.MINUTE, () -> Shop.finished(missed) > 50);
		shop.sell(10, 2);

		assertThat(shop.longestWait(shop.sell(10, 10))).isLessThanOrEqualTo(400);
		assertThat(Shop.finished(missed)).isLessThan(2_000);
		shop.finish();
		assertThat(shop.world.trips).allMatch((trip) -> trip.letter == null);
	}

	@ParameterizedTest
	@Cases(value = "false", variants = "true")
	void operatorSwitchesItOnAndOff(boolean hasLanes) {
		Setup setup = new Setup().on(2, 2).with("dispatch.max-in-flight", 10);
		Shop shop = new Shop(hasLanes ? setup.withLanes() : setup, hasLanes ? 56_000 : 6_000, Shop.taking(200));
		assertThat(shop.sell(10, 5)).noneMatch(Trip::isFinished);

		shop.world.operator.limit(LiveSetting.FRESH_FIRST, "PT1M");
		shop.sell(10, 2);
		assertThat(shop.longestWait(shop.sell(10, 5))).isLessThanOrEqualTo(400);

		shop.world.operator.limit(LiveSetting.FRESH_FIRST, "off");
		shop.sell(10, 1);
		List<Trip> waiting = shop.sell(10, 5);
		shop.world.leave(shop.world.instances.get(0));
		shop.sell(10, 5);
		assertThat(waiting).noneMatch(Trip::isFinished);

		shop.world.operator.limit(LiveSetting.FRESH_FIRST, "PT1M");
		shop.sell(10, 8);
		assertThat(waiting).allMatch(Trip::isFinished);
		shop.world.operator.limit(LiveSetting.FRESH_FIRST, "off");

		shop.finish();
		assertThat(shop.repeats()).isZero();
	}

	@Test
	void figuresHoldDuringAnOutage() {
		Shop shop = new Shop(Shop.setup(1, 1, 10), 5_000, Shop.taking(100));
		shop.sell(10, 5);
		shop.world.down.add("a");
		shop.sell(10, 40);

		assertThat(shop.figures().backlog()).isCloseTo(5_000 - Shop.finished(shop.old), within(1L));
		assertThat(shop.figures().ageSeconds()).isBetween(38.0, 41.0);
	}

	@Test
	@Variant(of = "FeaturePairTests#recordsOfAPausedLaneThatWaitForASlotLeaveAFullSideWindow")
	void slowLaneThatFillsTheWindowIsPassedToo() {
		Setup setup = new Setup().on(1, 1).with("dispatch.max-in-flight", 10).withLanes();
		Shop shop = new Shop(setup, 40_000, (trip, number) -> {
			trip.lane = (number % 2 == 0) ? "test" : trip.lane;
			trip.millis = (number % 2 == 0) ? 100 : 0;
		});
		shop.sell(10, 5);
		shop.world.operator.limit(LiveSetting.FRESH_FIRST, "PT1M");
		shop.sell(10, 130);

		assertThat(shop.longestWait(shop.sell(10, 5))).isLessThanOrEqualTo(400);
		assertThat(Shop.finished(shop.old)).isLessThan(38_000);
		shop.finish();
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void backlogGoesFirstWhileRetentionThreatensIt(boolean bySize) {
		Shop shop = new Shop(Shop.setup(1, 1, 10), 5_000, Shop.taking(200));
		shop.sell(10, 5);
		retain(shop, bySize ? null : Duration.ofMinutes(4), bySize ? 60_000 : -1);
		shop.sell(10, 1);
		List<Trip> waiting = shop.sell(10, 10);

		assertThat(waiting).noneMatch(Trip::isFinished);
		assertThat(shop.views().get(0).old().threatenedSince()).isNotNull();
		assertThat(shop.figures().ageSeconds()).isBetween(10.0, 12.0);
		retain(shop, Duration.ofDays(7), -1);
		shop.sell(10, 5);
		assertThat(waiting).allMatch(Trip::isFinished);
		assertThat(shop.views().get(0).old().threatenedSince()).isNull();
		retain(shop, Duration.ofMinutes(4), -1);
		shop.finish();
		assertThat(shop.views().get(0).old().threatenedSince()).isNull();
	}

	private static void retain(Shop shop, Duration time, long bytes) {
		shop.world.instances.get(0).queue.consumers()
			.logs(Map.of(new TopicPartition(World.TOPIC, 0),
					new LogBounds(0, shop.world.trips.size(), -1, time, bytes)));
	}

	@Test
	void recordsThatArriveWithOldTimestampsAreABacklogToo() {
		Shop shop = new Shop(Shop.setup(1, 1, 10), 0, Shop.taking(200));
		shop.sell(10, 3);
		shop.kind = (trip, number) -> {
			trip.millis = 200;
			trip.age = 5 * Shop.MINUTE;
		};
		shop.sell(1_000, 6);
		shop.kind = Shop.taking(200);
		shop.sell(10, 5);

		assertThat(shop.longestWait(shop.sell(10, 5))).isLessThanOrEqualTo(400);
		assertThat(shop.mostGaps).isLessThanOrEqualTo(5);
		shop.finish();
	}

	@Test
	void aFewOldRecordsNeedNoSecondConsumer() {
		Shop shop = new Shop(Shop.setup(1, 2, 50), 20, Shop.taking(200));
		shop.world.kafka.isUnresolvable = true;
		shop.sell(10, 3);

		assertThat(Shop.finished(shop.old)).isEqualTo(20);
		assertThat(shop.world.instances.get(0).queue.findings().all()).isEmpty();
	}

	@Test
	void gapWaitsAndIsReportedWhileItsReaderFails() {
		Shop shop = new Shop(Shop.setup(1, 1, 10), 3_000, Shop.taking(100));
		shop.sell(10, 2);
		shop.world.kafka.isFetchDenied = true;
		ActiveFindings findings = shop.world.instances.get(0).queue.findings();

		assertThat(shop.longestWait(shop.sell(10, 30))).isLessThanOrEqualTo(300);
		assertThat(findings.all()).singleElement().matches((trouble) -> trouble.text().contains("Denied"));
		shop.world.kafka.isFetchDenied = false;
		shop.finish();
		assertThat(findings.all()).isEmpty();
		assertThat(shop.repeats()).isZero();
	}

	@Test
	void recordsThatReplaceATruncatedEndAreProcessed() {
		Shop shop = new Shop(Shop.setup(1, 1, 10), 3_000, Shop.taking(100));
		shop.sell(20, 5);
		replaceFrom(shop, 2_500, 0);

		shop.finish();
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void secondJumpHidesNoTruncationFromTheNextOwner(boolean isReaderDown) {
		Shop shop = new Shop(Shop.setup(1, 1, 10).with("fresh-first.after", "10s"), 20_000, Shop.taking(100));
		shop.sell(20, 5);
		shop.world.operator.pause("");
		shop.sell(100, 12);
		replaceFrom(shop, 20_050, 100);
		shop.world.kafka.isFetchDenied = isReaderDown;
		shop.world.operator.resume("");
		shop.sell(10, 8);
		shop.world.kafka.isFetchDenied = false;
		shop.world.kill(shop.world.instances.get(0));

		shop.finish();
	}

	@Test
	void newLeaderWithoutATruncationRepeatsNothing() {
		Shop shop = new Shop(Shop.setup(1, 1, 10).with("fresh-first.after", "10s"), 20_000, Shop.taking(100));
		shop.sell(20, 5);
		shop.world.operator.pause("");
		shop.world.kafka.epoch++;
		shop.sell(100, 12);
		shop.world.operator.resume("");
		shop.world.kafka.epoch++;
		shop.sell(10, 8);
		shop.world.leave(shop.world.instances.get(0));
		shop.world.join();

		shop.finish();
		assertThat(shop.repeats()).isZero();
	}

	/**
	 * An unclean leader election; the new leader has written as many records, and some
	 * more.
	 */
	private static void replaceFrom(Shop shop, int offset, int more) {
		List<ConsumerRecord<byte[], byte[]>> log = shop.world.kafka.log(new TopicPartition(World.TOPIC, 0));
		List<ConsumerRecord<byte[], byte[]>> gone = log.subList(offset, log.size());
		int count = gone.size();
		gone.forEach((record) -> shop.world.tripOf(record.value()).processed = 0);
		gone.clear();
		shop.world.rules.accounts.truncated(offset);
		shop.world.kafka.epoch++;
		shop.world.send(count + more, Shop.taking(100));
		shop.isTruncated = true;
	}

	@Test
	void partitionWithoutALeaderDelaysNoOther() {
		Shop shop = new Shop(Shop.setup(1, 2, 10), 6_000, Shop.taking(100));
		shop.world.kafka.leaderless.add(new TopicPartition(World.TOPIC, 1));
		shop.sell(10, 2);

		assertThat(shop.longestWait(shop.sell(10, 5).stream().filter((trip) -> trip.partition == 0).toList()))
			.isLessThanOrEqualTo(400);
		shop.finish();
	}

	@Test
	void recordsThatCompactionHasRemovedLeaveNoGap() {
		Shop shop = new Shop(Shop.setup(1, 1, 10), 3_000, Shop.taking(100));
		for (ConsumerRecord<byte[], byte[]> record : shop.world.kafka.records(World.TOPIC)) {
			if (record.offset() % 3 == 1 || record.offset() > 2_000) {
				shop.world.kafka.removed.add(record);
				shop.world.tripOf(record.value()).processed = 0;
			}
		}

		assertThat(shop.longestWait(shop.sell(10, 5))).isLessThanOrEqualTo(600);
		shop.finish();
	}

	@ParameterizedTest
	@Cases(value = { "true, 100", "false, 5" }, variants = { "true, 5", "false, 100" })
	@Variant(of = "newRecordsDoNotHideADeadlyOneBehindOneThatHangs")
	void deadlyRecordIsFoundInBothPlaces(boolean isOld, int perSecond) {
		Shop shop = new Shop(Shop.setup(1, 1, 20).with("fresh-first.after", "110s"), 30_000, Shop.taking(100));
		shop.sell(perSecond, 10);
		Trip deadly = isOld ? shop.old.get(3_000) : shop.world.send(1, Shop.taking(100)).get(0);
		deadly.isDeadly = true;
		for (int round = 0; round < 30 && deadly.letter == null; round++) {
			shop.sell(perSecond, 10);
		}

		assertThat(deadly.letter).isNotNull();
		assertThat(shop.world.crashes).isLessThanOrEqualTo(12);
		shop.finish();
		assertThat(shop.world.trips.stream().filter((trip) -> trip.letter != null)).containsExactly(deadly);
	}

	@Test
	void newRecordsDoNotHideADeadlyOneBehindOneThatHangs() {
		Shop shop = new Shop(Shop.setup(1, 1, 20).with("fresh-first.after", "110s"), 5_000, Shop.taking(100));
		shop.sell(5, 10);
		shop.old.get(3_000).millis = 60 * Shop.MINUTE;
		Trip deadly = shop.old.get(3_001);
		deadly.isDeadly = true;

		for (int round = 0; round < 60 && deadly.letter == null; round++) {
			shop.sell(5, 10);
		}

		assertThat(deadly.letter).isNotNull();
	}

}
