package io.queuestarter.internal.view.report.transport;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.commands.ActionReport;
import io.queuestarter.internal.control.jobs.model.JobView;
import io.queuestarter.internal.engine.consumer.snapshot.BacklogFigures;
import io.queuestarter.internal.engine.delivery.ErrorMessage;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.dispatch.limit.LimitReason;
import io.queuestarter.internal.engine.pace.RateShare;
import io.queuestarter.internal.engine.pace.TenantLoans;
import io.queuestarter.internal.engine.queue.QueueState;
import io.queuestarter.internal.view.observe.OutcomeCounts;
import io.queuestarter.internal.view.observe.RecentOutcomes;
import io.queuestarter.internal.view.observe.Standstill;
import io.queuestarter.internal.view.report.status.Application;
import io.queuestarter.internal.view.report.status.KeyStatus;
import io.queuestarter.internal.view.report.status.Keys;
import io.queuestarter.internal.view.report.status.PartitionStatus;
import io.queuestarter.internal.view.report.status.RecordDetail;
import io.queuestarter.internal.view.report.status.Sample;
import io.queuestarter.internal.view.report.status.Status;
import io.queuestarter.internal.view.report.status.StuckCalls;
import io.queuestarter.internal.view.report.status.TenantState;
import io.queuestarter.internal.view.report.status.TenantStatus;
import io.queuestarter.internal.view.report.status.Tenants;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Fuzz;
import io.queuestarter.testkit.Variant;
import io.queuestarter.upgrade.Release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.entry;

/**
 * Tests for {@link ReportText} and {@link ReportKey}.
 */
class ReportTextTests {

	@Test
	@Variant(of = "anyDamageIsRefusedOrLeavesAWholeReport")
	void anyTextSurvives() {
		Fuzz.check("reports", (fuzz) -> {
			String text = fuzz.text() + "#\\u0041";
			ReportKey key = new ReportKey(ReportKey.Kind.JOB, text, fuzz.text(), "", fuzz.text());

			assertThat(ReportText.read(ReportText.write(status(text)), Status.class)).isEqualTo(status(text));
			assertThat(ReportKey.of(key.bytes())).isEqualTo(key);
		});
	}

	@Test
	void anyDamageIsRefusedOrLeavesAWholeReport() {
		String whole = new String(ReportText.write(status("text")), StandardCharsets.UTF_8).replaceFirst("#.*", "");
		Fuzz.check("damaged reports", (fuzz) -> {
			Fuzz.unless(IllegalArgumentException.class,
					() -> ReportText.read(Broker.bytes(fuzz.damage(whole)), Status.class))
				.ifPresent((status) -> assertThat(ReportText.read(ReportText.write(status), Status.class))
					.isEqualTo(status));
			Fuzz.unless(IllegalArgumentException.class,
					() -> ReportKey.of(Broker.bytes(fuzz.damage("qr1 JOB billing-svc billing  j1"))))
				.ifPresent((key) -> assertThat(ReportKey.of(key.bytes())).isEqualTo(key));
		});
	}

	static Status status(String text) {
		RecordDetail record = new RecordDetail(7, "", "PT1S", "IN_FLIGHT", null, 0, text, Instant.EPOCH,
				List.of(text, ""), WaitReason.RATE, "counted as an outage", true, true);
		return new Status(text, QueueState.PAUSED,
				new Status.Load(1, 0, 3, 4, 5, 0.5, new BacklogFigures(7, null, 0.25)), LimitReason.TIMEOUTS,
				Map.of(WaitReason.KEY, 0),
				List.of(new Finding(Finding.Kind.BROKER, null, 0, null, Instant.EPOCH, text)), List.of(), List.of(),
				Map.of("a.b", 2),
				List.of(new PartitionStatus("a.b-0", "a.b-0", false, true, -1, 0, 9, 9, 0, 1, 0, Duration.ofSeconds(3),
						null, "012", List.of(record), List.of(new PartitionStatus.Span(0, 0, null, null)), 1,
						List.of(new PartitionStatus.Gap(0, 5)), 2, true)),
				List.of(),
				new Status.Followed(List.of(), Map.of(text, 0), 0,
						new ActionReport(Map.of(text, new ActionReport.Count(0, false)),
								List.of(new ActionReport.Done(text, Instant.EPOCH, "ann", "")))),
				Map.of("", new RateShare.Use(0, Map.of("x", 0.25))),
				new TenantLoans(Map.of("k", 0.5), Map.of("x", Map.of("l", 0.25))), Map.of("test", Map.of("a1", 9_000L)),
				0L, Duration.ZERO,
				new Tenants(true,
						List.of(new TenantStatus("0a1b2c3d", "test", TenantState.DOWN, 900, true, 235, 0.0, 0.5,
								Instant.EPOCH, "a.b-0@7", text, "a.b-0@8", Duration.ZERO, "a.b-0", true)),
						3, 4, true, 5, List.of("ab"), List.of("cd")),
				new RecentOutcomes(new OutcomeCounts(2, Map.of("a.B", 0.5), Map.of(), Map.of()), OutcomeCounts.NONE, 1,
						1, 0, null, true, "a.C", new Standstill(3, 2, 1, "a.D")),
				new StuckCalls(4, List.of(new StuckCalls.Call("a.b-0@7", Duration.ofSeconds(40), List.of("a.E")))),
				new Application("1.4", Instant.EPOCH, null),
				new Keys(1, 30,
						List.of(new KeyStatus("a.b-0", "a.b-0",
								new RecordDetail(7, "", "PT1S", "WAITING", null, 3, "a.F", null, List.of(), null, null,
										false, false),
								Instant.EPOCH, 7, 44, 30, 1, true, Duration.ofSeconds(85), 0.5)),
						0, List.of(text), Map.of(text, List.of())),
				Map.of("a.b-0@7", new ErrorMessage("a = b", true, true)));
	}

	@Test
	void storedJobOfFormatVersion7IsReadWithFieldsOfLaterVersions() {
		JobView job = ReportText.read("""
				id=j1
				queue=billing
				action=MERGE
				status=COMPLETED
				instance=7@billing
				created=2026-12-26T10\\:00\\:00Z
				moved=12
				skipped=1
				skipped.0.key=too_many_merges
				skipped.0.value=3
				colour=green
				""".getBytes(StandardCharsets.UTF_8), JobView.class);

		assertThat(job.moved()).isEqualTo(12);
		assertThat(job.skipped()).containsExactly(entry("too_many_merges", 3L));
		assertThat(job.created()).isEqualTo("2026-12-26T10:00:00Z");
		assertThat(ReportKey.of("qr1 JOB billing-svc billing  j1".getBytes(StandardCharsets.UTF_8)).item())
			.isEqualTo("j1");
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "{\"json\":1}", "time=soon", "time=\\u00", "time=1970-01-01T00:00:00Z\nbacklog=many" })
	void damagedReportIsRefused(String text) {
		byte[] bytes = text.getBytes(StandardCharsets.UTF_8);

		assertThatIllegalArgumentException().isThrownBy(() -> ReportText.read(bytes, Sample.class));
		assertThatIllegalArgumentException().isThrownBy(() -> ReportKey.of(bytes));
	}

	@Test
	void unknownFindingsAndReasonsCostNoOtherPartOfAReport() {
		Status status = ReportText.read("""
				instance=7@billing
				state=RUNNING
				load.backlog=12
				limitReason=QUOTA
				deadLettersAge=PT0S
				waiting=3
				waiting.0.key=MOON
				waiting.0.value=3
				waiting.1.key=SUN
				waiting.1.value=4
				waiting.2.key=RATE
				waiting.2.key.exact=RATE_OF_STARS
				waiting.2.value=5
				findings=1
				findings.0.kind=ECLIPSE
				findings.0.since=1970-01-01T00:00:00Z
				findings.0.text=it is dark
				""".getBytes(StandardCharsets.UTF_8), Status.class);

		assertThat(status.load().backlog()).isEqualTo(12);
		assertThat(status.waiting()).containsOnly(entry(WaitReason.UNKNOWN, 7), entry(WaitReason.RATE, 5));
		assertThat(status.findings())
			.containsExactly(new Finding(Finding.Kind.STATE_UNREADABLE, null, null, null, Instant.EPOCH, "it is dark"));
	}

	@ParameterizedTest
	@ValueSource(strings = { "kind=KEY_MISSING", "kind=BROKER\nfindings.0.kind.exact=KEY_MISSING" })
	void retiredFindingOfAReleaseIsLeftOut(String kind) {
		Status status = ReportText.read("""
				instance=7@billing
				state=RUNNING
				limitReason=MAX_IN_FLIGHT
				deadLettersAge=PT0S
				findings=2
				findings.0.%s
				findings.0.since=1970-01-01T00:00:00Z
				findings.0.text=no record has had a key
				findings.1.kind=PAUSED
				findings.1.since=1970-01-01T00:00:00Z
				findings.1.text=paused
				""".formatted(kind).getBytes(StandardCharsets.UTF_8), Status.class);

		assertThat(status.findings()).extracting(Finding::kind).containsExactly(Finding.Kind.PAUSED);
	}

	@ParameterizedTest
	@MethodSource("io.queuestarter.upgrade.Release#reportConstants")
	void eachConstantThatAReleaseHasStoredIsKnown(List<String> released) {
		assertThat(Stream.concat(ReportSamples.constantNames().stream(),
				ReportedConstants.RETIRED_FINDINGS.stream().map("Kind "::concat)))
			.containsAll(released);
	}

	/** A release skips a whole report if it has an unknown state of a queue or job. */
	@Test
	void latestReleaseKnowsEachConstantOrHasAFallback() {
		List<String> released = Release.LATEST.lines("report-constants.txt");

		assertThat(ReportSamples.constants()).contains(WaitReason.UNKNOWN, Finding.Kind.BROKER)
			.filteredOn((constant) -> !released.contains(constant.getDeclaringClass().getSimpleName() + " " + constant))
			.allSatisfy((constant) -> assertThatNoException()
				.isThrownBy(() -> ReportedConstants.read(new Properties(), "it", constant.getDeclaringClass())));
	}

}
