package io.queuestarter.pairwise;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A held key loses no record to retention, and is given up no earlier than that needs.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class HeldKeyRetentionTests {

	private static final String MAIN = "heldRecordBecomesALetterBeforeItsDeletionAndItsFollowersRun";

	private static final String BACKLOG = "backlogThatFailsIsWrittenInOrderBeforeItsDeletion";

	private static final String SIZE = "sizeCountsTheRecordsOfOtherKeys";

	private static final String TOMBSTONE = "onlyTheKeyOfAWaitingTombstoneIsGivenUp";

	private static final String UNKNOWN = "keyIsHeldForAnHourIfTheSettingsAreDenied";

	private static final long MINUTE = 60_000;

	private static final long HOUR = 60 * MINUTE;

	private static final long DAY = 24 * HOUR;

	private World world;

	@Test
	void heldRecordBecomesALetterBeforeItsDeletionAndItsFollowersRun() {
		start(holding(), "retention.ms", MINUTE);
		List<Trip> old = sendKey("old", 3, 1);
		run(25_000);
		List<Trip> young = sendKey("young", 2, 1);

		run(4_000);
		assertThat(letters()).isEmpty();
		assertThat(findings()).isEmpty();
		run(3_000);

		assertThat(letters()).containsExactly(old.get(0));
		assertThat(old.subList(1, 3)).allMatch((trip) -> trip.successes == 1);
		assertThat(young).noneMatch(Trip::isFinished);
		assertThat(header(old.get(0), DeadLetterHeaders.REASON)).isEqualTo("retention");
		assertThat(header(old.get(0), "kafka_dlt-exception-message")).contains("retention.ms is 60000",
				"IllegalStateException");
		assertThat(findings()).singleElement()
			.asString()
			.contains("'trips-dlq'", "retention.ms is 60000", "do not purge");
	}

	@Test
	void timeWithoutASlotDoesNotCountAgainstTheFirstCallOfARecord() {
		start(holding().with("dispatch.max-in-flight", 1), "retention.ms", MINUTE);
		List<Trip> held = this.world.send(2, (trip, number) -> {
			trip.key = "held";
			trip.retryAfter = (number == 0) ? HOUR : 0;
			trip.millis = 2_000;
		});
		run(28_000);

		this.world.send(1, Shop.taking(19_000));
		run(25_000);

		assertThat(letters()).containsExactly(held.get(0));
		assertThat(held.get(1).successes).isOne();
	}

	@ParameterizedTest
	@ValueSource(strings = { "batches", "lanes", "partition", "topics", "long limit", "many attempts", "deployments",
			"crash", "delay" })
	@Variant(of = MAIN)
	void timeDependsOnNothingElse(String circumstance) {
		Setup setup = switch (circumstance) {
			case "batches" -> holding().withBatches(5);
			case "lanes" -> holding().withLanes();
			case "partition" -> holding().with("ordering", "partition");
			case "topics" -> holding().withPriorities();
			case "many attempts" -> holding().with("retry.max-attempts", 1_000_000);
			case "long limit" -> holding().with("retry.give-up-after", "30d");
			default -> holding().on(2, 1);
		};
		start(setup, "retention.ms", 2 * MINUTE);
		List<Trip> trips = sendKey("a", 3, 1);
		trips.get(0).retryAfter = circumstance.equals("delay") ? HOUR : 0;
		for (long millis = 2_500; millis < 2 * MINUTE && circumstance.equals("deployments"); millis += 2_500) {
			this.world.later(millis, () -> this.world.deploy(setup));
		}
		if (circumstance.equals("crash")) {
			this.world.later(57_000, () -> List.copyOf(this.world.instances).forEach(this.world::kill));
		}

		run(59_000);
		assertThat(letters()).isEmpty();
		run(66_000);

		assertThat(letters()).containsExactly(trips.get(0));
	}

	/** The letters take 100 seconds, and run before the waiting records. */
	@ParameterizedTest
	@ValueSource(ints = { 0, 1 })
	void recordsBehindALongMergeBecomeLettersBeforeTheirDeletion(int failing) {
		start(holding().with("retry.max-attempts", 1_000), "retention.ms", DAY);
		List<Trip> merged = this.world.send(50, (trip, number) -> {
			trip.key = "a";
			trip.isPoison = true;
		});
		run(1_000);
		this.world.operator.endKey(false, merged);
		run(30_000);
		merged.forEach((trip) -> trip.millis = 2_000);
		this.world.merge(this.world.instances.get(0), merged, true);
		run(3_000);
		set("retention.ms", MINUTE);
		this.world.kafka.configs.put("trips-billing-retry", Map.of("retention.ms", Long.toString(DAY)));
		List<Trip> waiting = sendKey("a", 3, failing);

		run(50_000);
		Trip young = sendKey("a", 1, 0).get(0);
		run(60_000);

		assertThat(merged).allMatch((trip) -> trip.successes == 1);
		assertThat(letters().subList(50, letters().size())).startsWith(waiting.toArray(Trip[]::new));
		assertThat(young.isFinished()).isTrue();
	}

	/**
	 * After a crash, the partitions of an ordered queue have no owner for 45 seconds.
	 */
	@Test
	@Variant(of = MAIN)
	void marginOutlastsATakeover() {
		start(holding(), "retention.ms", 150_000);
		List<Trip> trips = new ArrayList<>();
		for (int second = 0; second < 200; second++) {
			if (second == 150) {
				List.copyOf(this.world.instances).forEach(this.world::leave);
				this.world.later(45_000, this.world::join);
			}
			trips.addAll(this.world.send(1, (trip, number) -> {
				trip.key = "a";
				trip.isPoison = true;
			}));
			run(1_000);
		}

		run(10_000);

		assertThat(letters()).startsWith(trips.subList(0, 60).toArray(Trip[]::new));
		assertThat(trips.subList(140, 200)).noneMatch(Trip::isFinished);
	}

	@Test
	@Variant(of = MAIN)
	void recordGetsALastAttemptInsteadOfItsRetryDelay() {
		start(holding(), "retention.ms", 20_000);
		List<Trip> trips = sendKey("a", 2, 1);
		run(7_000);
		this.world.runUntil(6_000, () -> this.world.millis() - trips.get(0).sent > 9_900);
		trips.get(0).isPoison = false;

		run(15_000);

		assertThat(letters()).isEmpty();
	}

	@Test
	@Variant(of = MAIN)
	void scheduledRecordThatHoldsTheKeyFromTheSideTopicGivesWay() {
		start(holding(), "retention.ms", 2 * MINUTE);
		List<Trip> scheduled = this.world.send(1, (trip, number) -> {
			trip.key = "a";
			trip.isPoison = true;
			trip.due = this.world.millis() + 30_000;
		});
		run(40_000);
		sendKey("a", 2, 0);

		run(55_000);
		assertThat(letters()).isEmpty();
		run(70_000);

		assertThat(letters()).isEqualTo(scheduled);
	}

	@ParameterizedTest
	@CsvSource({ "delete,-1", "compact,10000" })
	@Variant(of = MAIN)
	void keyStaysHeldIfNothingIsDeleted(String policy, long millis) {
		start(holding(), "cleanup.policy", policy, "retention.ms", millis, "delete.retention.ms", 10_000);
		sendKey("a", 3, 1);

		run(MINUTE);

		assertThat(letters()).isEmpty();
	}

	@Test
	@Variant(of = MAIN)
	void changedSettingCountsAndTheLastOneOutlastsAFailure() {
		start(holding());
		List<Trip> trips = sendKey("a", 3, 1);
		run(20_000);
		set("retention.ms", 2 * MINUTE);
		run(15_000);
		denySettings();

		run(90_000);

		assertThat(letters()).containsExactly(trips.get(0));
	}

	@Test
	@Variant(of = MAIN)
	void queueWithoutLettersWritesNone() {
		start(Ledgers.strict(), "retention.ms", 10_000);
		List<Trip> trips = sendKey("a", 3, 1);

		this.world.run(20_000);

		assertThat(trips).noneMatch(Trip::isFinished);
		assertThat(findings()).isEmpty();
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "trips-0" })
	@Variant(of = MAIN)
	void operatorsPauseStopsLettersToo(String target) {
		start(holding(), "retention.ms", MINUTE);
		List<Trip> trips = sendKey("a", 3, 1);
		run(10_000);
		this.world.operator.pause(target);

		run(45_000);
		assertThat(letters()).isEmpty();
		this.world.operator.resume(target);
		run(10_000);

		assertThat(letters()).containsExactly(trips.get(0));
	}

	@Test
	void backfillIsHeldBehindAYoungRecord() {
		start(holding());
		sendKey("young", 1, 0);
		sendBackfill();

		run(30_000);

		assertThat(letters()).isEmpty();
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	@Variant(of = "backfillIsHeldBehindAYoungRecord")
	void backfillThatKafkaMayDeleteOutlastsOnlyABriefFailure(boolean isBrief) {
		start(holding());
		List<Trip> trips = sendBackfill();
		this.world.later(5_000, () -> trips.get(0).isPoison = !isBrief);

		this.world.run(22_000);

		assertThat(trips).allMatch(Trip::isFinished);
		assertThat(letters()).isEqualTo(trips.subList(0, isBrief ? 0 : 1));
	}

	@Test
	void backlogThatFailsIsWrittenInOrderBeforeItsDeletion() {
		start(holding(), "retention.ms", 20_000);
		List<Trip> trips = sendKey("a", 300, 300);

		run(21_000);

		assertThat(letters()).isEqualTo(trips);
	}

	@ParameterizedTest
	@CsvSource({ "key,1,100000,8,poison", "key,200,30000,8,poison", "key,30000,30000,8,down", "key,1,300,8,hanging",
			"partition,50,60000,8,poison", "partition,50,30000,8,down", "key,1,2000,20000,poison" })
	@Variant(of = BACKLOG)
	void deferredAndUnreadRecordsAreWrittenInTime(String ordering, int keys, int records, int bytes, String trouble) {
		start(holding().with("ordering", ordering), "retention.ms", 5 * MINUTE);
		this.world.down.add(trouble.equals("down") ? "a" : "");
		this.world.hanging.add(trouble.equals("hanging") ? "a" : "");
		List<Trip> trips = this.world.send(records, (trip, number) -> {
			trip.key = "k" + number % keys;
			trip.bytes = bytes;
			trip.isPoison = trouble.equals("poison");
			trip.age = 2 * MINUTE;
		});

		run(55_000);
		assertThat(letters()).isEmpty();
		run(126_000);

		assertThat(letters().stream().collect(Collectors.groupingBy((trip) -> trip.key)))
			.isEqualTo(trips.stream().collect(Collectors.groupingBy((trip) -> trip.key)));
	}

	@Test
	@Variant(of = BACKLOG)
	void goodRecordsBehindManyBadOnesRun() {
		start(holding(), "retention.ms", 10 * MINUTE);
		List<Trip> trips = sendKey("a", 200, 100);

		run(10 * MINUTE);

		assertThat(letters()).isEqualTo(trips.subList(0, 100));
	}

	@Test
	@Variant(of = BACKLOG)
	void badRecordsBetweenGoodOnesDoNotEachTakeTheirTime() {
		start(holding().with("ordering", "partition"), "retention.ms", 10 * MINUTE);
		List<Trip> trips = this.world.send(200, (trip, number) -> trip.isPoison = number % 2 == 0);

		run(10 * MINUTE);

		assertThat(letters()).isEqualTo(trips.stream().filter((trip) -> trip.isPoison).toList());
	}

	@ParameterizedTest
	@CsvSource({ "85000,1", "130000,3" })
	@Variant(of = BACKLOG)
	void recordsBehindAStuckCallWaitUntilTheirDeletionIsImminent(long callMillis, int letters) {
		start(holding(), "retention.ms", 2 * MINUTE);
		List<Trip> trips = this.world.send(3, (trip, number) -> {
			trip.key = "a";
			trip.blockMillis = (number == 0) ? callMillis : 0;
		});

		run(135_000);

		assertThat(letters()).isEqualTo(trips.subList(0, letters));
	}

	@Test
	void sizeCountsTheRecordsOfOtherKeys() {
		start(holding(), "retention.bytes", 1_000_000);
		List<Trip> trips = sendKey("a", 3, 1);

		sendOthers(4);
		run(15_000);
		assertThat(letters()).isEmpty();
		sendOthers(8);

		assertThat(letters()).containsExactly(trips.get(0));
	}

	@Test
	@Variant(of = SIZE)
	void sizeIsMeasuredInARemoteTier() {
		start(holding(), "retention.bytes", 1_000_000);
		this.world.kafka.tier.moveBelow(this.world.kafka.partitions(World.TOPIC).get(0), Long.MAX_VALUE);
		List<Trip> trips = sendKey("a", 3, 1);

		sendOthers(12);
		run(15_000);

		assertThat(letters()).containsExactly(trips.get(0));
	}

	@ParameterizedTest
	@CsvSource({ "true,false,0", "true,true,1", "false,false,1" })
	@Variant(of = SIZE)
	void compressionCountsIfTheBrokerRevealsTheSize(boolean isRevealed, boolean isTiered, int letters) {
		start(holding(), "retention.bytes", 1_000_000, "remote.storage.enable", isTiered, "compression.type", "zstd");
		this.world.kafka.revealsSizes = isRevealed;
		sendKey("a", 3, 1);

		this.world.send(200, (trip, number) -> trip.bytes = 10_000);
		this.world.run(20_000);

		assertThat(letters()).hasSize(letters);
	}

	@Test
	void onlyTheKeyOfAWaitingTombstoneIsGivenUp() {
		start(holding(), "cleanup.policy", "compact", "delete.retention.ms", 20_000);
		sendKey("other", 3, 1);
		List<Trip> trips = sendKey("a", 2, 1);
		run(15_000);
		Trip tombstone = sendTombstone("a", 0);

		run(9_000);
		assertThat(letters()).isEmpty();
		run(12_000);

		assertThat(letters()).containsExactly(trips.get(0));
		assertThat(tombstone.successes).isOne();
		assertThat(findings()).singleElement().asString().contains("delete.retention.ms is 20000");
	}

	@ParameterizedTest
	@CsvSource({ "key,1,a,1", "key,1,b,0", "key,200,b,200", "partition,1,b,1" })
	@Variant(of = TOMBSTONE)
	void tombstoneIsFoundInTheLog(String ordering, int keys, String key, int letters) {
		start(holding().with("ordering", ordering), "cleanup.policy", "compact,delete", "delete.retention.ms", MINUTE);
		this.world.send(60_000, (trip, number) -> {
			trip.key = (keys == 1) ? "a" : "k" + number % keys;
			trip.isPoison = number < keys;
		});
		Trip tombstone = sendTombstone(key, 0);

		run(61_000);

		assertThat(letters()).hasSize(letters);
		assertThat(tombstone.successes).isOne();
	}

	@Test
	@Variant(of = TOMBSTONE)
	void tombstoneOfABackfillIsYoung() {
		start(holding(), "cleanup.policy", "compact");
		sendBackfill();
		sendTombstone("a", 30 * DAY);

		run(MINUTE);

		assertThat(letters()).isEmpty();
	}

	@Test
	void keyIsHeldForAnHourIfTheSettingsAreDenied() {
		startDenied(holding());
		List<Trip> trips = sendKey("a", 5, 3);

		run(59 * MINUTE);
		assertThat(letters()).isEmpty();
		run(3 * MINUTE);

		assertThat(letters()).isEqualTo(trips.subList(0, 3));
		assertThat(findings()).singleElement().asString().contains("DESCRIBE_CONFIGS");
	}

	@Test
	@Variant(of = UNKNOWN)
	void hourSurvivesDeployments() {
		startDenied(holding());
		List<Trip> trips = sendKey("a", 3, 1);
		for (int count = 0; count < 3; count++) {
			run(19 * MINUTE);
			this.world.deploy(holding());
		}

		assertThat(letters()).isEmpty();
		run(6 * MINUTE);

		assertThat(letters()).containsExactly(trips.get(0));
	}

	@ParameterizedTest
	@ValueSource(strings = { "outage pause", "explicit limit" })
	@Variant(of = UNKNOWN)
	void hourIsNotForAnOutagePauseOrAnExplicitLimit(String circumstance) {
		boolean isOutage = circumstance.equals("outage pause");
		startDenied(isOutage ? holding() : holding().with("retry.give-up-after", "3h"));
		this.world.down.add("a");
		this.world.send(isOutage ? 100 : 1, (trip, number) -> trip.key = "k" + number);

		run(70 * MINUTE);

		assertThat(letters()).isEmpty();
	}

	private static Setup holding() {
		return new Setup().with("ordering", "key");
	}

	private void start(Setup setup, Object... settings) {
		this.world = setup.start();
		this.world.isWatched = false;
		set(settings);
		this.world.run(3_000);
	}

	private void startDenied(Setup setup) {
		start(setup);
		denySettings();
		this.world.step = 2_000;
	}

	private void denySettings() {
		this.world.kafka.grants.put(World.TOPIC, Set.of(AclOperation.READ, AclOperation.DESCRIBE));
	}

	private void set(Object... namesAndValues) {
		Map<String, String> settings = new HashMap<>();
		for (int index = 0; index < namesAndValues.length; index += 2) {
			settings.put((String) namesAndValues[index], namesAndValues[index + 1].toString());
		}
		this.world.kafka.configs.put(World.TOPIC, settings);
	}

	/** Lets time pass, and checks each second that nothing may be deleted too early. */
	private void run(long millis) {
		long end = this.world.millis() + millis;
		while (this.world.millis() < end) {
			this.world.run(Math.min(1_000, end - this.world.millis()));
			Deletions.requireNoLoss(this.world);
			this.world.rules.requireKept();
		}
	}

	private List<Trip> sendKey(String key, int count, int failing) {
		return this.world.send(count, (trip, number) -> {
			trip.key = key;
			trip.isPoison = number < failing;
		});
	}

	private List<Trip> sendBackfill() {
		return this.world.send(3, (trip, number) -> {
			trip.key = "a";
			trip.age = 30 * DAY;
			trip.isPoison = number == 0;
		});
	}

	private Trip sendTombstone(String key, long age) {
		return this.world.send(1, (trip, number) -> {
			trip.key = key;
			trip.bytes = 0;
			trip.age = age;
		}).get(0);
	}

	/** Sends 100 KB a second. */
	private void sendOthers(int seconds) {
		for (int second = 0; second < seconds; second++) {
			this.world.send(10, (trip, number) -> {
				trip.key = "k" + number;
				trip.bytes = 10_000;
			});
			run(1_000);
		}
	}

	private List<Trip> letters() {
		return this.world.kafka.records("trips-dlq")
			.stream()
			.map(ConsumerRecord::value)
			.map(this.world::tripOf)
			.toList();
	}

	private static String header(Trip trip, String name) {
		return new String(trip.letter.headers().lastHeader(name).value(), StandardCharsets.UTF_8);
	}

	private List<String> findings() {
		return this.world.instances.stream()
			.flatMap((instance) -> instance.queue.findings().all().stream())
			.filter((finding) -> finding.kind() == Finding.Kind.RETENTION)
			.map(Finding::text)
			.toList();
	}

}
