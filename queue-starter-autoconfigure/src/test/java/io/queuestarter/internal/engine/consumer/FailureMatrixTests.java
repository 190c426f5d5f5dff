package io.queuestarter.internal.engine.consumer;

import java.time.Duration;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.engine.consumer.FailingService.Outcome;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Effort;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What happens to records that fail, with default settings, in hours of simulated time.
 * <p>
 * These scenarios must keep their results. So must three that need a whole queue, in the
 * package {@code pairwise}:
 * <ul>
 * <li>{@code serviceThatHangsForSomeRecordsCostsNone}</li>
 * <li>{@code longOutageDeadLettersNoneOfAFewRecords}, for an ordered queue</li>
 * <li>{@code serviceWhoseClientTimesOutIsKeptBusy}, and
 * {@code serviceThatAllTenantsShareIsKeptBusy} for a bounded executor</li>
 * </ul>
 */
@Tag("simulation")
class FailureMatrixTests {

	private static final Duration MINUTE = Duration.ofMinutes(1);

	/** Twenty minutes fill all windows. */
	private static final Duration OUTAGE = Duration.ofMinutes(Effort.of(5, 20, 60));

	/** Whether a record belongs to a share of all, scattered over them. */
	private static boolean isOneOf(int number, double share) {
		long hash = (number + 1) * 0x9E3779B97F4A7C15L;
		hash = (hash ^ (hash >>> 30)) * 0xBF58476D1CE4E5B9L;
		return ((hash ^ (hash >>> 31)) >>> 11) * 0x1.0p-53 < share;
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 2, 10, 100 })
	void badRecordsAloneAreDeadLetteredWithinASecond(int count) {
		FailingService queue = new FailingService((number) -> false, (number) -> Outcome.THROWS);

		queue.send(count).run(MINUTE, 0);

		assertThat(queue.deadLetters).hasSize(count);
		assertThat(queue.longestDeath()).isLessThan(Duration.ofSeconds(1));
		assertThat(queue.calls).isEqualTo(3 * count);
	}

	@Test
	void topicOfBadRecordsIsNotEmptiedIntoTheDeadLetterTopic() {
		FailingService queue = new FailingService((number) -> false, (number) -> Outcome.THROWS);

		queue.send(10_000).run(OUTAGE, 0);

		assertThat(queue.isPaused()).isTrue();
		assertThat(queue.deadLetters).hasSizeLessThanOrEqualTo(200);
		assertThat(queue.calls).as("one a second").isLessThan(5_000);
	}

	@ParameterizedTest
	@Cases(value = "0.9", variants = "0.5")
	void poisonAmongGoodRecordsHoldsUpNobody(double share) {
		FailingService queue = new FailingService((number) -> !isOneOf(number, share),
				(number) -> isOneOf(number, share) ? Outcome.THROWS : Outcome.SUCCEEDS);

		queue.run(Duration.ofMinutes(2), 500).run(Duration.ofSeconds(5), 0);

		assertThat(queue.handled.size() + queue.deadLetters.size()).isEqualTo(queue.sent());
		assertThat(queue.falseDeadLetters()).isZero();
		assertThat(queue.wait(99)).isLessThan(Duration.ofSeconds(1));
	}

	@Test
	@Tag("slow")
	void serviceThatFailsAtLengthLeavesNoDeadLetters() {
		FailingService queue = outage(Outcome.LOOKS_DOWN, (number) -> true);

		queue.run(MINUTE.plus(OUTAGE).plus(MINUTE), 100).run(Duration.ofMinutes(10), 0);

		assertThat(queue.deadLetters).isEmpty();
		assertThat(queue.handled).hasSize(queue.sent()).doesNotHaveDuplicates();
		assertThat(queue.calls - queue.sent()).as("wasted calls").isLessThan(4_000);
	}

	@Test
	void serviceThatHangsAtLengthLeavesNoDeadLetters() {
		FailingService queue = outage(Outcome.HANGS, (number) -> true);

		queue.run(MINUTE.plus(OUTAGE).plus(MINUTE), 1).run(Duration.ofMinutes(10), 0);

		assertThat(queue.deadLetters).isEmpty();
		assertThat(queue.handled).hasSize(queue.sent());
	}

	@Test
	@Tag("slow")
	void outageThatShowsByTheApplicationsOwnExceptionCostsAboutTwoHundredRecords() {
		FailingService queue = outage(Outcome.THROWS, (number) -> true);

		queue.run(MINUTE.plus(OUTAGE).plus(MINUTE), 100).run(Duration.ofMinutes(10), 0);

		assertThat(queue.deadLetters).hasSizeLessThanOrEqualTo(200);
		assertThat(queue.handled).hasSize(queue.sent() - queue.deadLetters.size());
	}

	@Test
	@Tag("slow")
	void oneOfTwoServicesThatFailsAtLengthHoldsUpNoRecordOfTheOther() {
		FailingService queue = outage(Outcome.LOOKS_DOWN, (number) -> isOneOf(number, 0.3));

		queue.run(MINUTE.plus(OUTAGE), 100);
		long healthy = queue.handled.stream().filter((number) -> !isOneOf(number, 0.3)).count();
		queue.run(Duration.ofMinutes(10), 0);

		assertThat(healthy).isGreaterThan((long) (0.69 * queue.sent()));
		assertThat(queue.deadLetters).isEmpty();
		assertThat(queue.handled).hasSize(queue.sent());
	}

	@Test
	void recordsThatHangAreRetriedAndOthersGoOn() {
		FailingService queue = new FailingService((number) -> !isOneOf(number, 0.01),
				(number) -> isOneOf(number, 0.01) ? Outcome.HANGS : Outcome.SUCCEEDS);

		queue.run(Duration.ofMinutes(10), 100).run(Duration.ofMinutes(2), 0);

		assertThat(queue.handled)
			.hasSize((int) IntStream.range(0, queue.sent()).filter((number) -> !isOneOf(number, 0.01)).count());
		assertThat(queue.deadLetters).isEmpty();
		assertThat(queue.wait(99)).isLessThan(Duration.ofMillis(100));
	}

	@Test
	void recordsBehindSixtyThatHangDoNotWait() {
		FailingService queue = new FailingService((number) -> number >= 60,
				(number) -> (number < 60) ? Outcome.HANGS : Outcome.SUCCEEDS);

		queue.send(60).run(Duration.ofSeconds(90), 1).run(Duration.ofMinutes(3), 0);

		assertThat(queue.handled).hasSize(90);
		assertThat(queue.deadLetters).isEmpty();
		assertThat(queue.wait(95)).isLessThan(Duration.ofMillis(100));
	}

	@Test
	@Tag("slow")
	void poisonDuringAnOutageIsAllThatIsDeadLettered() {
		FailingService[] queue = new FailingService[1];
		queue[0] = new FailingService((number) -> !isOneOf(number, 0.1), (number) -> {
			if (isOneOf(number, 0.1)) {
				return Outcome.THROWS;
			}
			return isDown(queue[0]) ? Outcome.LOOKS_DOWN : Outcome.SUCCEEDS;
		});

		queue[0].run(MINUTE.plus(OUTAGE).plus(MINUTE), 100).run(Duration.ofMinutes(10), 0);

		assertThat(queue[0].falseDeadLetters()).isZero();
		assertThat(queue[0].handled.size() + queue[0].deadLetters.size()).isEqualTo(queue[0].sent());
	}

	/**
	 * A service that some records need is down between the first minute and an hour
	 * later.
	 */
	private static FailingService outage(Outcome how, IntPredicate needIt) {
		FailingService[] queue = new FailingService[1];
		queue[0] = new FailingService((number) -> true,
				(number) -> (isDown(queue[0]) && needIt.test(number)) ? how : Outcome.SUCCEEDS);
		return queue[0];
	}

	private static boolean isDown(FailingService queue) {
		Duration time = queue.time();
		return time.compareTo(MINUTE) >= 0 && time.compareTo(MINUTE.plus(OUTAGE)) < 0;
	}

}
