package io.queuestarter.pairwise;

import java.util.List;

import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.view.report.status.PartitionStatus;
import io.queuestarter.internal.view.report.status.RecordDetail;
import io.queuestarter.internal.view.report.verdict.Verdict;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Two instances have one partition each. The second is asked about the first.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class ReportTests {

	private World world;

	private Instance owner;

	private Instance other;

	@ParameterizedTest
	@CsvSource({ "dispatch.tenant-header, customer, true", "circuit-breaker.key-header, customer, true",
			"dispatch.tenant-header, '\"tenant\"', false", "circuit-breaker.key-header, \u201Ctenant\u201D, false",
			"dispatch.tenant-header, \u00E2\u0080\u009Ctenant\u00E2\u0080\u009D\u00A0, false" })
	void headerThatNoRecordHasIsAFindingAndQuotesAreNoPartOfItsName(String setting, String header, boolean isMissing) {
		World world = new Setup().withReports().with(setting, header).start();

		world.send(20, (trip, number) -> trip.key = "k");
		world.run(5_000);

		assertThat(world.instances.get(0).queue.findings().all()).hasSize(isMissing ? 1 : 0)
			.allMatch((finding) -> finding.kind() == Finding.Kind.HEADER_MISSING && finding.text().contains(setting));
	}

	@ParameterizedTest
	@ValueSource(ints = { 2, 3 })
	void backlogBesideAnInstanceWithoutAPartitionIsAFinding(int instances) {
		World world = new Setup().on(instances, 2).with("dispatch.max-in-flight", 2).withReports().start();
		world.send(120, Shop.taking(1_000));

		world.run(25_000);

		assertThat(world.instances.stream().flatMap((instance) -> instance.doctor.findings(instance.queue).stream()))
			.hasSize((instances > 2) ? 2 : 0)
			.allMatch((finding) -> finding.kind() == Finding.Kind.TOO_FEW_PARTITIONS
					&& finding.text().contains("only 2 of 3 instances"));
		world.run(20_000);
		assertThat(world.instances).allMatch((instance) -> instance.doctor.findings(instance.queue).isEmpty());
	}

	@Test
	void idleInstanceLendsItsPartOfTheRate() {
		start(new Setup().with("dispatch.rate.records", 100));

		this.world.send(6_000, (trip, number) -> trip.partition = 0);
		this.world.run(30_000);

		assertThat(this.other.summary().load().perSecond()).isBetween(95.0, 100.0);
		assertThat(verdict()).endsWith("because of its rate limit.");
		assertThat(this.other.reports.of(this.other.queue).reports())
			.flatMap((report) -> report.status().waiting().keySet())
			.containsExactly(WaitReason.RATE);
	}

	@Test
	void reasonOfARetryIsShown() {
		start(new Setup());
		this.world.send(1, (trip, number) -> trip.looksLikeOutage = true);

		this.world.run(16_000);

		assertThat(this.other.reports.of(this.other.queue).reports()).flatMap((report) -> report.status().partitions())
			.flatMap(PartitionStatus::records)
			.map(RecordDetail::decision)
			.containsExactly("counted as an outage");
	}

	@Test
	@Variant(of = "pauseOfAnOperatorReplacesTheOutageThatNoCallTests")
	void callThatExceedsItsTimeoutIsShownAndBecomesAFinding() {
		start(new Setup().with("timeout", "6m"));

		this.world.send(1, (trip, number) -> trip.millis = 3_600_000);
		this.world.run(350_000);
		assertThat(this.other.summary().verdict().level()).isEqualTo(Verdict.Level.GOOD);
		assertThat(findings()).isEmpty();

		this.world.run(16_000);
		assertThat(verdict()).isEqualTo("Offset 0 has held trips-0 for 6 min.");
		assertThat(findings()).containsExactly(Finding.Kind.WATERMARK_STUCK);
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "trips-0", "container" })
	@Variant(of = "pauseOfAnOperatorReplacesTheOutageThatNoCallTests")
	void pauseIsNoFaultAndItsBacklogKeepsGrowing(String target) {
		start(new Setup().with("buffer.max-records", 20));
		this.world.isWatched = false;
		if (target.equals("container")) {
			this.owner.queue.pausesAndLimits().container().pauseAll(true);
		}
		else {
			this.world.operator.pause(target);
		}

		this.world.send(1_000, (trip, number) -> trip.partition = 0);
		this.world.run(400_000);
		this.world.send(500, (trip, number) -> trip.partition = 0);
		this.world.run(6_000);

		assertThat(findings()).containsExactly(Finding.Kind.PAUSED);
		assertThat(this.other.summary().verdict().level()).isEqualTo(Verdict.Level.WAITING);
		assertThat(this.other.summary().load().backlog()).isEqualTo(1_500);
		assertThat(this.owner.queue.partitions()).allMatch((view) -> view.stuckFor(this.world.now()).isZero());
	}

	@Test
	void deadLettersAreCounted() {
		start(new Setup());

		this.world.send(20, (trip, number) -> trip.isUnreadable = number < 3);
		this.world.run(70_000);

		assertThat(this.other.summary().deadLetters()).isEqualTo(3);
	}

	@Test
	void instanceThatCannotReportIsUnknownUntilItCan() {
		start(new Setup());
		this.world.rules.disturbed(30_000);

		this.world.kafka.refuses = World.REPORTS::equals;
		this.world.run(30_000);
		assertThat(this.other.summary().verdict().level()).isEqualTo(Verdict.Level.UNKNOWN);

		this.world.kafka.refuses = (topic) -> false;
		this.world.run(16_000);
		assertThat(this.other.summary().verdict().level()).isEqualTo(Verdict.Level.GOOD);
	}

	@Test
	void topicThatHasNeverHadARecordIsNamedUntilAnyPartitionGetsOne() {
		start(new Setup());
		assertThat(verdict()).isEqualTo(
				"No record is due. Topic 'trips' has never had a record. If you expect records, check its name.");

		this.world.send(1, (trip, number) -> trip.partition = 0);
		this.world.run(6_000);

		assertThat(verdict()).isEqualTo("All is well: no record is due.");
	}

	@Test
	void fewRecordsThatAllMeetAnOutageNameItsException() {
		start(new Setup());
		this.world.down.add("a");
		this.world.send(9, (trip, number) -> trip.partition = 0);

		this.world.run(9_000);

		Verdict verdict = this.other.summary().verdict();
		assertThat(verdict.text()).matches("A service fails on instance .: 9 records in a row have failed with "
				+ "IOException at com.example.billing.Billing.charge\\(Billing.java:31\\)\\.");
		assertThat(verdict.level()).isEqualTo(Verdict.Level.BAD);
		this.world.run(200_000);
		assertThat(this.other.summary().verdict()).isEqualTo(verdict).extracting(Verdict::partition).isNull();

		this.world.down.clear();
		this.world.run(20_000);
		assertThat(verdict()).startsWith("All is well");
	}

	@Test
	void callsThatAllHangBlameNoRecord() {
		start(new Setup());
		this.world.hanging.add("a");

		this.world.send(1, (trip, number) -> trip.partition = 0);
		this.world.run(10_000);
		this.world.send(8, (trip, number) -> trip.partition = 0);
		this.world.run(25_000);

		assertThat(verdict()).startsWith("None of the latest records has succeeded on instance")
			.endsWith("1 failed with TimeoutException, and 8 calls did not return yet.");
		assertThat(this.other.summary().verdict().partition()).isNull();
		for (int second = 0; second < 15; second++) {
			this.world.run(1_000);
			assertThat(verdict()).doesNotContain("has held");
		}
		assertThat(verdict()).endsWith("9 records in a row have failed with TimeoutException.");
	}

	@Test
	void badRecordsAmongGoodOnesAreStillBlamed() {
		start(new Setup().with("timeout", "10m"));
		this.world.send(8, (trip, number) -> {
			trip.partition = 0;
			trip.hangs = number >= 4;
			trip.looksLikeOutage = number < 4;
		});
		this.world.run(1_000);
		this.world.send(1, (trip, number) -> trip.partition = 0);

		this.world.run(16_000);

		assertThat(verdict()).startsWith("Offset 0 has held trips-0 for 1");
	}

	@Test
	void pauseOfAnOperatorReplacesTheOutageThatNoCallTests() {
		start(new Setup());
		this.world.down.add("a");
		this.world.send(9, (trip, number) -> trip.partition = 0);
		this.world.run(9_000);

		this.world.operator.pause("");
		this.world.run(12_000);

		assertThat(this.other.summary().verdict().level()).as(verdict()).isEqualTo(Verdict.Level.WAITING);
	}

	@Test
	void outagePauseDoesNotHideThePauseOfAnOperator() {
		start(new Setup());
		this.world.down.add("a");
		this.world.send(200, (trip, number) -> trip.partition = 0);
		this.world.run(9_000);

		this.world.operator.pause("");
		this.world.down.clear();
		this.world.run(30_000);

		assertThat(verdict()).startsWith("A service fails, so its records are paused").contains(". Paused by ");
	}

	private void start(Setup setup) {
		this.world = setup.withReports().on(2, 2).start();
		this.world.run(10_000);
		int first = this.world.kafka.members.indexOf(this.world.kafka.owners.get(new TopicPartition(World.TOPIC, 0)));
		this.owner = this.world.instances.get(first);
		this.other = this.world.instances.get(1 - first);
	}

	private String verdict() {
		return this.other.summary().verdict().text();
	}

	private List<Finding.Kind> findings() {
		return this.owner.doctor.findings(this.owner.queue).stream().map(Finding::kind).toList();
	}

}
