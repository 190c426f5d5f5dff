package io.queuestarter.internal.control.jobs;

import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ConfigurableApplicationContext;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.view.report.Reports;
import io.queuestarter.internal.view.search.RecordOutcome;
import io.queuestarter.internal.view.search.RecordOutcomes;
import io.queuestarter.internal.view.search.RecordStatus;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.LetterDesk;
import io.queuestarter.testkit.MergeWorker;
import io.queuestarter.testkit.ProcessTrial;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A process that merges thousands of dead letters, 500 a second, and is killed half-way.
 */
@Tag("slow")
class MergeKillTests {

	private static final Logger LOGGER = LoggerFactory.getLogger(MergeKillTests.class);

	private static final int LETTERS = Effort.of(5_000, 10_000, 10_000);

	private static final int PARTITIONS = Effort.of(1, 2, 2);

	/**
	 * One letter of so many is merged, so that the commits need notes.
	 */
	private static final int SPREAD = 21;

	@Test
	@Variant(of = "MergeFaultTests#jobThatLostItsLockOverwritesNothingThatAnotherOneResolved")
	void mergeThatIsKilledHalfWayIsResumedWithoutALossAndWithFewRepeats(@TempDir Path folder) {
		String topic = Broker.newTopic("merge-kill", PARTITIONS);
		Broker.createTopic(topic + "-dlq", PARTITIONS, Map.of());
		LetterDesk.write(Map.of("bootstrap.servers", Broker.bootstrap()), topic, LETTERS * SPREAD,
				(number) -> (number % SPREAD == 7) ? MergeWorker.WANTED : "Other");

		try (ChildJvm first = MergeWorker.start(Broker.bootstrap(), topic, folder, 0)) {
			ProcessTrial.eventually().until(() -> MergeWorker.handled(folder, 0).size() >= LETTERS / 2);
			first.kill();
		}
		List<String> before = MergeWorker.handled(folder, 0);
		assertThat(before).as("handled by the first process").hasSizeLessThan(LETTERS);
		assertThat(Broker.committed(topic + ".dlq", topic + "-dlq", 0).metadata()).startsWith("qs4");
		try (QueueApp idle = QueueApp.of(Idle.class).with("topic", topic).start()) {
			assertOnlyLettersOfTheJobAreInDoubt(idle, topic, before);
		}

		try (ConfigurableApplicationContext second = MergeWorker.startHere(Broker.bootstrap(), topic, folder, 1);
				LetterDesk desk = LetterDesk.of(QueueApp.of(Charges.class).with("topic", topic))) {
			ProcessTrial.eventually()
				.pollInterval(Duration.ofSeconds(1))
				.until(() -> desk.causes().equals(Map.of("Other", LETTERS * (SPREAD - 1))));
			assertThat(second.isRunning()).isTrue();
		}
		List<String> after = MergeWorker.handled(folder, 1);

		Set<String> all = new HashSet<>(before);
		all.addAll(after);
		int repeats = before.size() + after.size() - all.size();
		LOGGER.info("{} handled before the kill, {} after it, {} lost, {} repeated", before.size(), after.size(),
				LETTERS - all.size(), repeats);
		assertThat(all).as("handled at least once").hasSize(LETTERS);
		assertThat(repeats).as("repeated").isLessThanOrEqualTo(MergeWorker.RATE);
	}

	private static void assertOnlyLettersOfTheJobAreInDoubt(QueueApp idle, String topic, List<String> handled) {
		// These letters name no original, so each is its own.
		Map<String, Origin> letters = Broker.letters(topic + "-dlq")
			.stream()
			.collect(Collectors.toMap((letter) -> letter.partition() + "@" + letter.offset(), Origin::ofCopy));
		List<Origin> lastRun = handled.subList(handled.size() - 50, handled.size()).stream().map(letters::get).toList();
		// The neighbours of those letters are outside the filter.
		List<Origin> untouched = lastRun.stream()
			.map((letter) -> letters.get(letter.partition() + "@" + (letter.offset() + 1)))
			.toList();
		Map<Origin, RecordStatus.State> states = Stream.concat(lastRun.stream(), untouched.stream())
			.collect(Collectors.toMap((letter) -> letter, (letter) -> RecordStatus.State.DEAD_LETTERED));
		Reports reports = idle.bean(Reports.class);
		RecordOutcomes lookup = new RecordOutcomes(reports, idle.bean(DeadLetterBrowser.class));
		ProcessTrial.eventually().until(() -> !reports.silentMerges(idle.queue("worker")).isEmpty());
		ProcessTrial.eventually().untilAsserted(() -> {
			Map<Origin, RecordOutcome> outcomes = lookup.of(idle.queue("worker"), states);
			assertThat(untouched).map(outcomes::get).noneMatch(RecordOutcome::mayHaveRun);
			assertThat(lastRun).map(outcomes::get)
				.allMatch((outcome) -> outcome.text().contains("A merge may have reached")
						|| outcome.events().stream().anyMatch((event) -> event.kind() == RecordEvent.Kind.MERGED));
		});
	}

	/** Another instance of the worker, which starts no job. */
	static class Idle {

		@QueueListener(id = "worker", topics = "${topic}", groupId = "${topic}")
		void handle(String value) {
			throw new IllegalStateException("The source topic is empty, but has " + value);
		}

	}

}
