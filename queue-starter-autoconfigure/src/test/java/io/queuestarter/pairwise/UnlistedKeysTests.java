package io.queuestarter.pairwise;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.actuate.answer.CommandResult;
import io.queuestarter.internal.actuate.answer.KeyList;
import io.queuestarter.internal.actuate.answer.KeyList.KeyDetail;
import io.queuestarter.internal.actuate.answer.KeyPlan;
import io.queuestarter.internal.actuate.command.GroupCommands;
import io.queuestarter.internal.actuate.command.QueueAudit;
import io.queuestarter.internal.actuate.command.QueueCommands;
import io.queuestarter.internal.actuate.content.TypedKey;
import io.queuestarter.internal.control.browse.search.ContentReader;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.engine.consumer.snapshot.KeyPlace;
import io.queuestarter.internal.engine.consumer.snapshot.KeyQuestion;
import io.queuestarter.internal.view.report.status.Keys;
import io.queuestarter.internal.view.report.status.MessagePolicy;
import io.queuestarter.testkit.Fuzz;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

/** An operator finds and ends keys that no report lists by itself. */
@Tag("simulation")
@ExtendWith(Quiet.class)
class UnlistedKeysTests {

	private static final int KEYS = 90;

	private World world;

	private KeyRequests requests;

	private List<Trip> failing;

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	@Variant(of = "keyIsFoundByNameInEachPartitionAndReportsDoNotHaveIt")
	void pagesHaveEachFailingKeyOnceAndAreAtHandOnEveryInstance(boolean isDeferred) {
		start(isDeferred);
		List<KeyDetail> seen = new ArrayList<>();

		for (String after = "start"; after != null;) {
			KeyQuestion question = new KeyQuestion.FailingAfter(KeyPlace.parse(after));
			KeyList page = this.requests.ask(this.world.instances.getFirst(), question);
			for (Instance instance : this.world.instances) {
				this.world.run(1_000);
				long before = this.world.millis();
				assertThat(this.requests.ask(instance, question).keys()).extracting(KeyDetail::target)
					.isEqualTo(page.keys().stream().map(KeyDetail::target).toList());
				assertThat(this.world.millis() - before).isLessThan(200);
			}
			assertThat(page.complete()).isTrue();
			assertThat(page.keys()).hasSize(Math.min(20, KEYS - seen.size()));
			seen.addAll(page.keys());
			after = page.next();
		}

		assertThat(seen).extracting(KeyDetail::key)
			.containsExactlyElementsOf(this.failing.stream()
				.limit(KEYS)
				.sorted(Comparator.comparingInt((trip) -> trip.partition))
				.map((trip) -> trip.key)
				.toList());
		assertThat(seen).allMatch((key) -> key.records() == 3 && key.first().error() != null);
		assertThat(seen).extracting(KeyDetail::message).containsOnly("Poison");
	}

	@Test
	void keyIsFoundByNameInEachPartitionAndReportsDoNotHaveIt() {
		start(false);
		this.world.operator.pause("");
		this.world.send(1, (trip, number) -> {
			trip.key = "closed-88";
			trip.partition = 1;
		});
		this.world.run(2_000);

		for (Instance instance : this.world.instances) {
			assertThat(named(instance, "closed-88").keys()).extracting(KeyDetail::partition, KeyDetail::records)
				.containsExactly(tuple("trips-0", 3L), tuple("trips-1", 1L));
			assertThat(named(instance, "closed-8x")).matches((list) -> list.keys().isEmpty() && list.complete());
		}
		assertThat(this.world.kafka.records(World.REPORTS))
			.noneMatch((report) -> new String(report.value(), StandardCharsets.UTF_8).contains("closed-"));
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	@Variant(of = "keyIsFoundByNameInEachPartitionAndReportsDoNotHaveIt")
	void actionOnAnUnlistedKeyHasTheOwnersCount(boolean isFirstRecordDeleted) {
		start(false);
		List<Trip> account = this.failing.stream().filter((trip) -> trip.key.equals("closed-88")).toList();
		Instance other = otherThanOwnerOf(account.getFirst());
		this.world.operator.command(Command.Action.SKIP, account.get(1));
		account.forEach((trip) -> trip.command = Command.Action.DEAD_LETTER);
		this.world.kafka.records(World.TOPIC)
			.stream()
			.filter((record) -> isFirstRecordDeleted && record.partition() == 0 && record.offset() == 44)
			.forEach(this.world.kafka.removed::add);
		this.world.run(3_000);
		assertThat(this.requests.list(other).keys()).extracting(KeyDetail::target).doesNotContain("trips-0@44");

		KeyPlan plan = this.requests.plan(other, "dead-letter-key", "trips-0@44").plan();
		CommandResult result = this.requests.execute(other, "dead-letter-key", plan);

		assertThat(plan).extracting(KeyPlan::key, KeyPlan::records).containsExactly("closed-88", 2L);
		assertThat(result.ended()).isEqualTo(2);
		assertThat(this.failing.stream().filter((trip) -> trip.letter != null)).containsExactly(account.getFirst(),
				account.getLast());
	}

	@ParameterizedTest
	@ValueSource(strings = { "retry", "dead-letter", "skip" })
	@Variant(of = "keyIsFoundByNameInEachPartitionAndReportsDoNotHaveIt")
	void firstRecordOfAnUnlistedKeyTakesACommandOnAnyInstance(String action) {
		start(true);
		Trip first = this.failing.get(88);
		first.command = Command.Action.DEAD_LETTER;
		Instance other = otherThanOwnerOf(first);
		QueueCommands commands = new QueueCommands(new QueueAudit((event) -> {
		}), new GroupCommands(other.reports));
		String target = named(other, first.key).keys().getFirst().target();

		CommandResult result = this.world.operator.request(other,
				() -> commands.execute(other.queue, action, new QueueCommands.Request(target, null, "INC-7", "ann"))
					.getBody());
		this.world.run(4_000);

		assertThat(result.carriedOut()).isTrue();
		assertThat(first.letter != null).isEqualTo(action.equals("dead-letter"));
		assertThat(named(other, first.key).keys()).extracting(KeyDetail::target)
			.containsExactly(action.equals("retry") ? "trips-0@44" : "trips-0@89");
	}

	@Test
	void questionsSurviveTheirTextAndDamagedOnesAreIgnored() {
		Fuzz.check("questions about keys", (fuzz) -> {
			KeyPlace place = new KeyPlace("a-1.b", 2, 3);
			for (KeyQuestion question : List.of(new KeyQuestion.FailingAfter(KeyPlace.START), new KeyQuestion.At(place),
					KeyQuestion.Named.of("salt", Stream.of(fuzz.text().getBytes(StandardCharsets.UTF_8), null)))) {
				assertThat(KeyQuestion.parse(question.text(), "salt")).isEqualTo(question);
				KeyQuestion damaged = KeyQuestion.parse(fuzz.damage(question.text()), "salt");
				if (damaged != null) {
					assertThat(KeyQuestion.parse(damaged.text(), "salt")).isEqualTo(damaged);
				}
			}
		});
	}

	private Instance otherThanOwnerOf(Trip trip) {
		return this.world.instances.stream()
			.filter((instance) -> instance.queue.recordsOf(trip.source()) == null)
			.findAny()
			.orElseThrow();
	}

	private KeyList named(Instance instance, String name) {
		return this.requests.ask(instance, KeyQuestion.Named.of(Keys.saltOf(instance.queue),
				new TypedKey(instance.queue, new ContentReader(instance.queue), name).candidates()));
	}

	private void start(boolean isDeferred) {
		this.world = new Setup().with("ordering", "key")
			.with("retry.max-attempts", 1_000)
			.withReports()
			.on(2, 2)
			.start();
		this.world.isWatched = false;
		this.world.defersEarly = isDeferred;
		this.requests = new KeyRequests(this.world);
		this.world.run(5_000);
		this.world.instances
			.forEach((instance) -> instance.reports.setMessagePolicy(new MessagePolicy(true, List.of())));
		this.failing = new ArrayList<>();
		for (int step = 0; step < 3 * KEYS; step++) {
			int key = step % KEYS;
			this.failing.addAll(this.world.send(1, (trip, number) -> {
				trip.partition = key % 2;
				trip.key = "closed-" + key;
				trip.isPoison = true;
			}));
		}
		// Successes keep the failures from being taken for an outage.
		this.world.send(200, (trip, number) -> trip.key = "open-" + number);
		this.world.run(30_000);
	}

}
