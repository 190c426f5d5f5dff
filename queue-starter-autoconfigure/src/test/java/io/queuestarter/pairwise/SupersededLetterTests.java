package io.queuestarter.pairwise;

import java.util.List;
import java.util.function.Consumer;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.commands.Command;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A merge leaves out a letter if a later record of its key has finished without becoming
 * a letter.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class SupersededLetterTests {

	private static final Consumer<Trip> GOOD = (trip) -> {
	};

	private static final Consumer<Trip> REJECTED = (trip) -> trip.isPoison = true;

	private World world;

	@ParameterizedTest
	@CsvSource(textBlock = """
			key,       processed,       false
			partition, processed,       false
			partition, other key,       true
			partition, no key,          true
			key,       no key,          true
			key,       skipped,         false
			key,       letter,          true
			key,       failing,         true
			key,       scheduled,       true
			key,       ran on time,     false
			key,       other lane,      true
			key,       other partition, false
			key,       merged,          false
			key,       failed again,    true
			key,       compacted,       false
			""")
	void laterRecordDecides(String ordering, String later, boolean runs) {
		Setup setup = new Setup().with("ordering", ordering).on(1, 2);
		start(later.equals("other lane") ? setup.withLanes() : setup, 2);
		String key = later.equals("no key") ? null : "row";
		Trip letter = send(key, REJECTED);
		this.world.finish(10_000);
		Trip next = send(later.equals("other key") ? "other" : key, switch (later) {
			case "letter", "merged", "failed again", "compacted" -> REJECTED;
			case "failing", "skipped" -> (trip) -> trip.retryAfter = 50_000;
			case "scheduled" -> (trip) -> trip.due = this.world.millis() + 50_000;
			case "ran on time" -> (trip) -> trip.due = this.world.millis() + 3_000;
			case "other lane" -> (trip) -> trip.lane = "test";
			case "other partition" -> (trip) -> trip.partition = 1;
			default -> GOOD;
		});
		this.world.run(later.equals("ran on time") ? 10_000 : 2_000);
		switch (later) {
			case "skipped" -> this.world.operator.command(Command.Action.SKIP, next);
			case "merged", "failed again" -> {
				merge(next);
				next.isPoison = later.equals("failed again");
			}
			case "compacted" -> this.world.kafka.removed.add(this.world.kafka.log(letter.source()).get(0));
			default -> assertThat(letter.letter).isNotNull();
		}
		this.world.run(3_000);

		merge(letter);
		this.world.run(5_000);

		assertThat(letter.successes).isEqualTo(runs ? 1 : 0);
		assertThat(letter.letter == null).isEqualTo(runs);
	}

	@Test
	void scheduledRecordThatIsDueButWaitsBehindALetterDoesNotSupersedeIt() {
		start(new Setup().with("ordering", "partition"), 2);
		Trip letter = send("row", REJECTED);
		this.world.finish(10_000);
		send("other", (trip) -> trip.retryAfter = 50_000);
		this.world.run(5_000);

		this.world.merge(this.world.instances.get(0), List.of(letter), false);
		this.world.run(3_000);
		Trip later = send("row", (trip) -> trip.due = this.world.millis() + 30_000);
		this.world.run(70_000);

		assertThat(letter.successes).isOne();
		assertThat(later.successes).isOne();
	}

	/** Compaction removes a tombstone after a day, even if it is the last of its key. */
	@ParameterizedTest
	@CsvSource({ "other,true", "row,false" })
	void compactedTombstoneRunsIfItsKeyHasNoRecord(String laterKey, boolean runs) {
		start(new Setup().with("ordering", "key"));
		// The log still begins before the tombstone.
		send("first", GOOD);
		Trip tombstone = send("row", REJECTED.andThen((trip) -> trip.bytes = 0));
		send(laterKey, REJECTED);
		this.world.finish(10_000);
		this.world.kafka.removed.add(this.world.kafka.log(tombstone.source()).get(1));

		merge(tombstone);
		this.world.run(5_000);

		assertThat(tombstone.successes).isEqualTo(runs ? 1 : 0);
	}

	@ParameterizedTest
	@CsvSource({ "other,true", "row,false" })
	void letterOfSpringsRetryTopicsIsComparedByItsOrigin(String laterKey, boolean runs) {
		start(new Setup().with("ordering", "key"));
		Trip letter = send("row", REJECTED);
		send(laterKey, GOOD);
		this.world.finish(10_000);
		ConsumerRecord<byte[], byte[]> stored = letter.letter;
		for (Header header : stored.headers().toArray()) {
			if (header.key().matches("kafka_queue-.*|kafka_dlt-original-(topic|partition|offset|timestamp.*)")) {
				stored.headers().remove(header.key());
			}
			if (header.key().matches("kafka_dlt-original-(topic|partition|offset|timestamp.*)")) {
				stored.headers().add(header.key().replace("dlt-", ""), header.value());
			}
		}

		merge(letter);
		this.world.run(5_000);

		assertThat(letter.successes).isEqualTo(runs ? 1 : 0);
		assertThat(this.world.instances.get(0).merges).isEmpty();
	}

	@Test
	void lettersOfAKeyRunInOrderBeforeItsDeferredBacklog() {
		start(new Setup().with("ordering", "key"), 2);
		List<Trip> letters = List.of(send("row", REJECTED), send("row", REJECTED));
		this.world.finish(10_000);
		this.world.defersEarly = true;
		List<Trip> backlog = this.world.send(20, (trip, number) -> {
			trip.key = "row";
			trip.retryAfter = (number == 0) ? 20_000 : 0;
		});
		this.world.run(3_000);
		assertThat(this.world.earlyDeferrals).isPositive();
		this.world.started.clear();

		this.world.merge(this.world.instances.get(0));
		this.world.finish(60_000);

		assertThat(this.world.started).startsWith(letters.get(0), letters.get(1), backlog.get(0)).hasSize(22);
	}

	/** The merge may run on either instance, and the owner may leave after the call. */
	@ParameterizedTest
	@CsvSource({ "0,0,false,false", "1,0,false,false", "0,50,false,false", "0,0,true,false", "0,0,false,true",
			"1,0,false,true" })
	void recordThatRunsDuringTheMergeSupersedesTheLetterUnlessItIsRejected(int merger, int batchSize,
			boolean isRejected, boolean hasRebalance) {
		Setup setup = new Setup().with("ordering", "key").on(2, 2);
		start((batchSize > 0) ? setup.withBatches(batchSize) : setup);
		Trip letter = send("row", REJECTED);
		this.world.run(1_000);
		send("row", (trip) -> {
			trip.millis = 8_000;
			trip.isPoison = isRejected;
		});
		this.world.run(1_000);

		Instance merging = this.world.instances.get(merger);
		this.world.merge(merging);
		if (hasRebalance) {
			this.world.run(5_000);
			this.world.leave(this.world.instances.get(1 - merger));
		}
		this.world.finish(30_000);

		assertThat(letter.successes).isEqualTo(isRejected ? 1 : 0);
		assertThat(letter.letter == null).isEqualTo(isRejected);
		assertThat(lettersOf(letter)).isOne();
		assertThat(merging.merges).isEmpty();
	}

	@ParameterizedTest
	@ValueSource(strings = { "pause", "stall" })
	void letterIsWrittenAgainIfItsJobHasResolvedIt(String cause) {
		start(new Setup().with("ordering", "key"));
		Trip letter = send("row", REJECTED);
		this.world.run(1_000);
		send("row", (trip) -> trip.millis = 25_000);
		this.world.run(1_000);
		if (cause.equals("pause")) {
			this.world.operator.pause("");
		}

		Instance merging = this.world.instances.get(0);
		this.world.merge(merging);
		this.world.run(cause.equals("pause") ? 2_000 : 22_000);
		assertThat(merging.merges).isEmpty();
		if (cause.equals("pause")) {
			this.world.operator.resume("");
		}
		this.world.finish(40_000);

		assertThat(letter.successes).isZero();
		assertThat(letter.letter).isNotNull();
		assertThat(lettersOf(letter)).isEqualTo(2);
	}

	@ParameterizedTest
	@CsvSource({ "0,default", "50,default", "0,none" })
	void letterThatWaitsItsTurnIsSupersededByTheRecordsBeforeIt(int batchSize, String sideTopic) {
		Setup setup = new Setup().with("ordering", "key");
		setup = sideTopic.equals("none") ? setup.with("retry.side-topic", "none") : setup;
		start((batchSize > 0) ? setup.withBatches(batchSize) : setup);
		Trip letter = send("row", REJECTED);
		this.world.run(1_000);
		send("row", (trip) -> {
			trip.millis = 6_000;
			trip.isPoison = true;
		});
		this.world.run(1_000);
		send("row", GOOD);
		this.world.run(200);

		this.world.merge(this.world.instances.get(0), false);
		this.world.finish(30_000);

		assertThat(letter.successes).isZero();
		assertThat(lettersOf(letter)).isOne();
	}

	private void start(Setup setup) {
		start(setup, 1);
	}

	private void start(Setup setup, int attempts) {
		// Failures become letters soon.
		this.world = setup.with("retry.max-attempts", attempts).with("retry.give-up-after", "0s").start();
		this.world.run(2_000);
	}

	private Trip send(String key, Consumer<Trip> change) {
		return this.world.send(1, (trip, number) -> {
			trip.key = key;
			change.accept(trip);
		}).get(0);
	}

	private void merge(Trip letter) {
		this.world.merge(this.world.instances.get(0), List.of(letter), true);
	}

	private long lettersOf(Trip trip) {
		return this.world.kafka.records(World.TOPIC + "-dlq")
			.stream()
			.filter((record) -> !DeadLetter.of(record).isNote() && this.world.tripOf(record.value()) == trip)
			.count();
	}

}
