package io.queuestarter.soak.check;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.soak.check.History.Resource;
import io.queuestarter.soak.check.History.Result;
import io.queuestarter.soak.service.HistoryFile;
import io.queuestarter.soak.service.Workload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

/**
 * Damages the files of a sound history, and expects the checker to name the broken rule.
 */
class CheckerTests {

	private static final String LOST = "Nothing is lost";

	private static final String ORDER = "Nothing is out of order";

	private static final String REPEATS = "Repeats have a cause";

	private static final int HOUR = 3_600_000;

	@TempDir
	private Path folder;

	private int callIds;

	/** Each queue has processed record 0 at the start, and record 1 an hour later. */
	@BeforeEach
	void writeSoundHistory() throws IOException {
		for (int number = 0; number < 2; number++) {
			for (String queue : Workload.QUEUES) {
				send(queue, number, number * HOUR);
				call("a", queue, number, 0, number * HOUR + 100, Result.SUCCEEDED);
			}
			write("due.txt", number, number * HOUR + 100);
			write("effects.txt", "inbox", number);
			write("effects.txt", "outbox", number);
		}
		for (Resource resource : Resource.values()) {
			write("samples-early.txt", 0, resource, "a", 10);
			write("samples-early.txt", HOUR / 3, resource, "a", 100);
			write("samples-" + resource + ".txt", HOUR - 1, resource, "a", 100);
		}
		for (String queue : Workload.QUEUES) {
			write("sessions.txt", queue, queue.equals("unordered") ? 8_000 : 45_000);
		}
		Files.createFile(this.folder.resolve("faults.txt"));
		Files.createFile(this.folder.resolve("letters.txt"));
	}

	@Test
	void soundHistoryPassesAlsoIfAKillHasCutItsLastLine() throws IOException {
		Files.writeString(this.folder.resolve("calls-b.txt"), "17 1 STAR");

		assertThat(brokenRules()).isEmpty();
	}

	@ParameterizedTest
	@ValueSource(strings = { "producer.log", "calls-a.txt", "letters.txt", "effects.txt", "faults.txt", "due.txt" })
	void missingFileIsNotTakenForAnEmptyOne(String file) throws IOException {
		Files.delete(this.folder.resolve(file));

		assertThatIOException().isThrownBy(this::brokenRules);
	}

	@Test
	void soakWithoutTrafficDoesNotPass() throws IOException {
		Files.writeString(this.folder.resolve("producer.log"), "");

		assertThat(brokenRules()).containsExactly(LOST);
	}

	@ParameterizedTest
	@EnumSource(names = "SUCCEEDED", mode = EnumSource.Mode.EXCLUDE)
	void recordWithoutASuccessIsLost(Result result) throws IOException {
		send("unordered", 2, 0);
		assertThat(brokenRules()).containsExactly(LOST);

		call("a", "unordered", 2, 0, 100, result);
		assertThat(brokenRules()).containsExactly(LOST);
	}

	@ParameterizedTest
	@ValueSource(strings = { "inbox", "outbox" })
	void successWithoutItsEffectIsALoss(String queue) throws IOException {
		send(queue, 2, 0);
		call("a", queue, 2, 0, 100, Result.SUCCEEDED);

		assertThat(brokenRules()).containsExactly(LOST);
	}

	@Test
	void oneMillisecondIsEarly() throws IOException {
		send("scheduled", 2, 0);
		write("due.txt", 2, 101);
		call("a", "scheduled", 2, 0, 100, Result.SUCCEEDED);

		assertThat(brokenRules()).containsExactly("Nothing is early");
	}

	@ParameterizedTest
	@CsvSource({ "ordered, 0", "ordered, 109", "adopted, 0", "adopted, 109" })
	void noFaultExcusesARecordThatStartsBeforeItsPredecessorHasSucceeded(String queue, int start) throws IOException {
		write("faults.txt", FaultKind.FREEZE_INSTANCE, "a", HOUR, HOUR);
		send(queue, 2, HOUR);
		call("a", queue, 2, 0, HOUR + start, Result.SUCCEEDED);

		assertThat(brokenRules()).containsExactly(ORDER);
	}

	@Test
	void allowedRepeatMustNotComeAfterALaterRecord() throws IOException {
		write("faults.txt", FaultKind.KILL_INSTANCE, "a", 200, 300);
		call("b", "ordered", 0, 0, HOUR + 200, Result.SUCCEEDED);

		assertThat(brokenRules()).containsExactly(ORDER);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void killExcusesARepeatOnlyWithAllLaterRecords(boolean repeatsLater) throws IOException {
		write("faults.txt", FaultKind.KILL_INSTANCE, "a", 200, 300);
		write("faults.txt", FaultKind.KILL_INSTANCE, "a", HOUR + 150, HOUR + 160);
		call("b", "ordered", 0, 0, HOUR + 200, Result.SUCCEEDED);
		if (repeatsLater) {
			call("b", "ordered", 1, 0, HOUR + 300, Result.SUCCEEDED);
		}

		assertThat(brokenRules()).isEqualTo(repeatsLater ? List.of() : List.of(ORDER));
	}

	@Test
	void recordThatWaitsForMinutesIsStuck() throws IOException {
		send("unordered", 2, 0);
		call("a", "unordered", 2, 0, 160_001, Result.SUCCEEDED);

		assertThat(brokenRules()).containsExactly("Nothing is stuck");
	}

	@Test
	void faultOfABrokerExcusesNoRepeatOnTheSameInstance() throws IOException {
		write("faults.txt", FaultKind.KILL_BROKER, "1", 0, 1000);
		call("a", "unordered", 0, 0, 500, Result.SUCCEEDED);

		assertThat(brokenRules()).containsExactly(REPEATS);
	}

	@Test
	void secondEffectIsFound() throws IOException {
		write("effects.txt", "inbox", 1);

		assertThat(brokenRules()).containsExactly("No effect happens twice");
	}

	@ParameterizedTest
	@CsvSource({ "KILL_INSTANCE, a, 500, unordered, true", "KILL_INSTANCE, a, 2111, unordered, false",
			"KILL_INSTANCE, c, 500, unordered, false", "FREEZE_INSTANCE, a, 500, unordered, true",
			"ISOLATE_INSTANCE, c, 500, unordered, false", "DEPLOY, a, 0, unordered, false",
			"KILL_BROKER, 1, 0, unordered, true", "KILL_BROKER, 1, 9000, unordered, false",
			"KILL_BROKER, 1, 60000, unordered, false", "KILL_INSTANCE, b, 60000, unordered, false",
			"CUT_DATABASE, all, 0, inbox, true", "CUT_DATABASE, all, 0, unordered, false",
			"KILL_INSTANCE, c, 50, scheduled, true", "DEPLOY, c, 50, scheduled, false" })
	void repeatNeedsAFaultThatHasHitItsCall(FaultKind kind, String target, int start, String queue, boolean isAllowed)
			throws IOException {
		write("faults.txt", kind, target, start, start + 1000);
		call("b", queue, 0, 0, 60_000, Result.SUCCEEDED);

		assertThat(brokenRules()).isEqualTo(isAllowed ? List.of() : List.of(REPEATS));
	}

	/** The first call of record 0 runs on instance a, from 100 to 110. */
	@ParameterizedTest
	@CsvSource({ "c, 105, 108, true", "b, 105, 108, false", "c, 50, 108, false", "c, 120, 200, false",
			"c, 105, 2111, false" })
	void killOfAnotherInstanceExcusesOnlyACallThatWasHandedOverToIt(String owner, int ownersCall, int kill,
			boolean isAllowed) throws IOException {
		send("unordered", 2, 0);
		call(owner, "unordered", 2, 0, ownersCall, Result.SUCCEEDED);
		write("faults.txt", FaultKind.KILL_INSTANCE, "c", kill, kill + 1000);
		call("b", "unordered", 0, 0, 60_000, Result.SUCCEEDED);
		assertThat(brokenRules()).isEqualTo(isAllowed ? List.of() : List.of(REPEATS));
	}

	@ParameterizedTest
	@CsvSource({ "unordered, 7999, true", "unordered, 8000, false", "failing, 8000, true", "failing, 45000, false" })
	void isolationExcusesOnlyCallsThatStartWithinTheSession(String queue, int start, boolean isAllowed)
			throws IOException {
		send(queue, 2, 0);
		write("faults.txt", FaultKind.ISOLATE_INSTANCE, "c", 0, 50_000);
		call("c", queue, 2, 0, start, Result.SUCCEEDED);
		call("b", queue, 2, 0, 60_000, Result.SUCCEEDED);

		assertThat(brokenRules()).isEqualTo(isAllowed ? List.of() : List.of(REPEATS));
	}

	@Test
	void oneCrashExcusesOnlyOneRepeat() throws IOException {
		write("faults.txt", FaultKind.KILL_INSTANCE, "a", 200, 300);
		call("b", "unordered", 0, 0, 60_000, Result.SUCCEEDED);
		call("b", "unordered", 0, 0, 70_000, Result.SUCCEEDED);

		assertThat(brokenRules()).containsExactly(REPEATS);
	}

	@Test
	void callThatIsInterruptedBeforeTheDrainTimeoutIsARepeatWithoutACause() throws IOException {
		call("b", "unordered", 0, 0, 10, Result.INTERRUPTED);

		assertThat(brokenRules()).containsExactly(REPEATS);
	}

	@ParameterizedTest
	@CsvSource({ "1, 0, Nothing is lost", "1, 1, ''", "1, 2, Repeats have a cause", "2, 2, Repeats have a cause" })
	void poisonHasOneLetterThatIsMergedOnce(int letters, int merges, String broken) throws IOException {
		send("failing", 7, 0);
		call("a", "failing", 7, 0, 100, Result.FAILED);
		call("a", "failing", 7, 0, 200, Result.FAILED);
		for (int letter = 0; letter < letters; letter++) {
			write("letters.txt", "failing", 7);
		}
		for (int merge = 0; merge < merges; merge++) {
			call("a", "failing", 7, 1, 300 + merge, Result.SUCCEEDED);
		}

		assertThat(String.join(",", brokenRules())).isEqualTo(broken);
	}

	@Test
	void letterThatFailsInAMergeIsReplacedWithoutARepeat() throws IOException {
		send("failing", 7, 0);
		call("a", "failing", 7, 0, 100, Result.REJECTED);
		write("letters.txt", "failing", 7);
		write("letters.txt", "failing", 7);
		call("a", "failing", 7, 2, 300, Result.SUCCEEDED);

		assertThat(brokenRules()).isEmpty();
	}

	@Test
	void letterOfAHealthyRecordIsFound() throws IOException {
		write("letters.txt", "failing", 0);

		assertThat(brokenRules()).containsExactly("No healthy record is dead-lettered");
	}

	@ParameterizedTest
	@CsvSource({ "HEAP, 111", "THREADS, 111", "CONNECTIONS, 111", "TOPICS, 101" })
	void resourceThatGrowsOrIsNoLongerSampledIsFound(Resource resource, int value) throws IOException {
		Files.delete(this.folder.resolve("samples-" + resource + ".txt"));
		assertThat(brokenRules()).containsExactly("Nothing grows");

		write("samples-late.txt", HOUR - 1, resource, "a", value);
		assertThat(brokenRules()).containsExactly("Nothing grows");
	}

	@Test
	void checkerUsesNoClassOfTheProduct() throws IOException {
		Path soak = Path.of("../queue-starter-autoconfigure/src/test/java/io/queuestarter/soak");
		try (Stream<Path> files = Files.list(soak.resolve("check"))) {
			assertThat(Stream.concat(files, Stream.of(soak.resolve("service/Workload.java")))).hasSizeGreaterThan(5)
				.allSatisfy(
						(file) -> assertThat(file).content().doesNotContainPattern("io\\.queuestarter\\.(?!soak\\.)"));
		}
	}

	private List<String> brokenRules() throws IOException {
		return new Checker(HistoryReader.read(this.folder)).checkAll()
			.stream()
			.filter((check) -> !check.holds())
			.map(Check::rule)
			.toList();
	}

	private void send(String queue, int number, long time) throws IOException {
		write("producer.log",
				JsonMapper.shared()
					.writeValueAsString(Map.of("timestamp", time, "name", "producer_send_success", "key", "0", "value",
							Integer.toString(number), "topic", queue, "partition", 0, "offset", number)));
	}

	/** Each call takes 10 ms. */
	private void call(String instance, String queue, int number, int merges, long start, Result result)
			throws IOException {
		write("calls-" + instance + ".txt", start, ++this.callIds, "STARTED", instance, queue, number, merges);
		if (result != Result.UNFINISHED) {
			write("calls-" + instance + ".txt", start + 10, this.callIds, result);
		}
	}

	private void write(String name, Object... fields) throws IOException {
		try (HistoryFile file = new HistoryFile(this.folder.resolve(name))) {
			file.write(fields);
		}
	}

}
