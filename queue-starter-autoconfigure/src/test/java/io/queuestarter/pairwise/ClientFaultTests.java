package io.queuestarter.pairwise;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.base.finding.Finding;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Kafka's clients fail for good, or hear nothing for a while.
 */
@ExtendWith(Quiet.class)
class ClientFaultTests {

	private final World world = new Setup().withReports()
		.with("dispatch.tenant-header", "tenant")
		.with("dispatch.max-in-flight", 20)
		.start();

	private final Instance instance = this.world.instances.get(0);

	@BeforeEach
	void join() {
		this.world.run(12_000);
	}

	@Test
	void consumerWithAFatalErrorIsReportedAndReplaced() {
		this.world.faults.breakConsumer(this.instance);
		send(10);

		this.world.run(2_000);
		assertThat(this.instance.summary().verdict().text()).contains("Polling fails");

		this.world.finish(5_000);
		assertThat(this.instance.consumers).isEqualTo(2);
		assertThat(this.instance.queue.consumers().pollProblem()).isNull();
	}

	@Test
	void successorIsCreatedOnceThatIsPossible() {
		this.world.isWatched = false;
		this.world.kafka.isUnresolvable = true;
		this.world.faults.breakConsumer(this.instance);
		send(10);
		this.world.run(10_000);
		assertThat(this.instance.queue.consumers().pollProblem()).contains("Failed to construct");

		this.world.kafka.isUnresolvable = false;

		this.world.finish(5_000);
		assertThat(this.instance.queue.consumers().pollProblem()).isNull();
	}

	@Test
	void consumerThatFallsSilentWithoutAnErrorIsReplaced() {
		this.instance.member.standsStill = () -> true;
		this.world.run(3 * World.SESSION_MILLIS);

		send(10);

		this.world.finish(2_000);
	}

	/**
	 * Until the group tells the instance that it was removed, brokers answer its fetches.
	 */
	@ParameterizedTest
	@ValueSource(longs = { 0, 60_000 })
	void recordThatIsPolledAfterAFreezeIsNeitherRunNorCopied(long dueMillis) {
		this.instance.member.standsStill = () -> true;
		this.instance.member.freezeInPoll = Duration.ofMillis(World.SESSION_MILLIS);
		Trip polled = this.world.send(1, (trip, number) -> trip.due = dueMillis).get(0);
		this.world.run(World.SESSION_MILLIS + 500);
		assertThat(polled.starts).isEmpty();
		assertThat(polled.lastCopy).isNull();
		this.instance.member.standsStill = () -> false;
		this.world.finish(60_000);
		assertThat(polled.starts).hasSize(1);
	}

	@Test
	void outageReplacesNoConsumer() {
		this.world.cutOff(this.instance, 60_000);
		this.world.run(60_000);
		assertThat(this.instance.queue.findings().has(Finding.Kind.CUT_OFF)).isTrue();

		this.world.reconnect(this.instance);
		this.world.run(10_000);

		assertThat(this.instance.consumers).isOne();
	}

	@Test
	void idleMemberThatWaitsInARebalanceIsCutOffOnlyWithoutABroker() {
		this.world.kafka.awaitsMember = true;
		this.world.runAtMost(30_000, () -> this.instance.queue.findings().has(Finding.Kind.CUT_OFF));
		assertThat(this.instance.queue.findings().all()).isEmpty();
		assertThat(this.instance.consumers).isOne();

		this.world.cutOff(this.instance, 10_000);
		this.world.run(World.SESSION_MILLIS / 2);

		assertThat(this.instance.queue.findings().has(Finding.Kind.CUT_OFF)).isTrue();
	}

	@ParameterizedTest
	@ValueSource(longs = { 20_000, 600_000 })
	void outageRepeatsNoCopy(long millis) {
		this.world.isWatched = false;
		this.world.faults.withholdAnswers(millis, true);
		send(3_000);

		this.world.run(millis - 500);
		assertThat(this.instance.queue.copyWriter().problem()).contains(World.SIDE, "not acknowledged");

		this.world.finish(120_000);
		assertThat(this.world.started).hasSize(3_000);
		assertThat(this.instance.queue.copyWriter().problem()).isNull();
	}

	@Test
	void copiesThatAreAcknowledgedJustAfterTheSessionHasEndedAreNotRepeated() {
		this.world.isWatched = false;
		this.world.faults.withholdAnswers(20_000, true);
		this.world.send(10, (trip, number) -> trip.isUnreadable = true);
		this.world.run(5_000);

		this.world.kafka.remove(this.instance.member);
		this.instance.timer.schedule((Runnable) () -> this.world.kafka.withholdsAnswers = (topic) -> false, 2,
				TimeUnit.SECONDS);

		this.world.finish(30_000);
		assertThat(this.world.kafka.records("trips-dlq")).hasSize(10);
	}

	@Test
	void producerThatGetsNoAnswerFromAHealthyClusterIsReplaced() {
		this.world.faults.withholdAnswers(100_000, false);
		this.world.send(1, (trip, number) -> trip.isUnreadable = true);

		this.world.run(70_000);
		assertThat(this.world.kafka.records("trips-dlq")).hasSize(1);

		this.world.finish(60_000);
		assertThat(this.world.kafka.records("trips-dlq")).hasSize(2);
	}

	private void send(int count) {
		this.world.send(count, (trip, number) -> trip.millis = 300);
	}

}
