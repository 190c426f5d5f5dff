package io.queuestarter.upgrade;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Properties;
import java.util.function.LongFunction;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import io.queuestarter.internal.engine.delivery.range.HandoverNotice;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.AckedSetText;
import io.queuestarter.internal.engine.ledger.CopyMark;
import io.queuestarter.internal.engine.ledger.CrashMark;
import io.queuestarter.internal.engine.ledger.DeferredKey;
import io.queuestarter.internal.engine.ledger.Digests;
import io.queuestarter.internal.engine.ledger.HandoverMark;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;
import io.queuestarter.internal.view.report.status.KeyStatus;
import io.queuestarter.internal.view.report.status.Sample;
import io.queuestarter.internal.view.report.status.Status;
import io.queuestarter.internal.view.report.status.TenantState;
import io.queuestarter.internal.view.report.status.TenantStatus;
import io.queuestarter.internal.view.report.transport.ReportSamples;
import io.queuestarter.internal.view.report.transport.ReportText;
import io.queuestarter.testkit.Broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

/**
 * Stored formats that the run of {@link ReleasedDataTests} does not read.
 */
class ReleasedFormatsTests {

	/** What the lines of {@code commit-texts.txt} mean: a gap, with each crash mark. */
	static final List<AckedSetText> COMMITS = Stream
		.of(CrashMark.NONE, CrashMark.START, new CrashMark(CrashMark.Step.REPEAT, 2),
				new CrashMark(CrashMark.Step.SINGLE, 3, 11), new CrashMark(CrashMark.Step.ALONE, 4, 11))
		.map((mark) -> new AckedSetText(withGap(), PartitionStamp.of("topic-id", 3), mark, List.of()))
		.toList();

	private static final String RELEASES = "io.queuestarter.upgrade.Release#fromThird";

	static AckedSet withGap() {
		OffsetRanges.Builder settled = new OffsetRanges.Builder();
		settled.add(12, 14);
		settled.add(1_000_000, 1_000_500);
		return new AckedSet(settled.build(), 16, List.of(1_000_000L));
	}

	@ParameterizedTest
	@MethodSource(RELEASES)
	void gapsStampsAndCrashMarksAreRead(Release release) {
		assertThat(release.lines("commit-texts.txt")).map((text) -> AckedSetText.read(10, text).orElseThrow())
			.isEqualTo(COMMITS);
	}

	@ParameterizedTest
	@MethodSource(RELEASES)
	void reportsAreReadAndWrittenWithAllTheirProperties(Release release) {
		List<StoredData.StoredRecord> reports = StoredData.reports(release, "");

		assertThat(reports).map((report) -> report.key().split(" ")[1]).containsOnly("STATUS", "SAMPLE", "JOB");
		assertThat(reports).map(StoredData.StoredRecord::toSend)
			.allSatisfy((report) -> assertThat(properties(ReportSamples.rewritten(report.key(), report.value())))
				.containsAllEntriesOf(properties(report.value())));
	}

	@ParameterizedTest
	@MethodSource("io.queuestarter.upgrade.Release#fromSeventh")
	void commitNamesItsDeferredKey(Release release) {
		StoredKeys keys = new StoredKeys(release);
		StoredData.StoredCommit commit = keys.saved().only(keys.topic()::equals).commits().get(0);

		assertThat(AckedSetText.read(commit.offset(), commit.metadata()).orElseThrow().set().deferred())
			.containsExactly(new DeferredKey(Digests.ofKey(Broker.bytes("deferred")), 4, StoredKeys.DEFERRED));
		assertThat(AckedSetCodec.decode(commit.offset(), commit.metadata())
			.orElseThrow()
			.covers(Digests.ofKey(null), Long.MAX_VALUE)).as("covers records without a key").isFalse();
	}

	@ParameterizedTest
	@MethodSource("io.queuestarter.upgrade.Release#fromSeventh")
	void reportsHaveWaitingKeysMessagesAndStarts(Release release) {
		String partition = new StoredKeys(release).topic() + "-0";

		Status status = reports(release, StoredKeys.FILES, "STATUS", Status.class).findAny().orElseThrow();

		assertThat(status.keys().failing()).isEqualTo(2);
		assertThat(status.keys().listed())
			.extracting(KeyStatus::position, KeyStatus::records, KeyStatus::copies, (key) -> key.first().deferred())
			.containsExactly(tuple(partition + "@1", 3L, 0, false), tuple(partition + "@4", 1_500L, 0, true),
					tuple(partition + "@30004", 2L, 1, false));
		assertThat(status.messages().get(partition + "@1").text()).isEqualTo("Account doomed is locked");
		assertThat(status.messages().get(partition + "@4").text()).isEqualTo("Account deferred is locked");
		assertThat(reports(release, StoredKeys.FILES, "SAMPLE", Sample.class)).flatMap(Sample::starts)
			.containsOnly(new Sample.Start(status.application().started(), status.application().version()));
	}

	private static <T extends Record> Stream<T> reports(Release release, String files, String kind, Class<T> type) {
		return StoredData.reports(release, files)
			.stream()
			.filter((report) -> report.key().split(" ")[1].equals(kind))
			.map((report) -> ReportText.read(report.toSend().value(), type));
	}

	@ParameterizedTest
	@MethodSource("io.queuestarter.upgrade.Release#fromEighth")
	void reportsHaveTenantsAndTheirDelays(Release release) {
		Status status = reports(release, StoredTenants.FILES, "STATUS", Status.class).findAny().orElseThrow();

		assertThat(status.tenants().listed()).extracting(TenantStatus::state).contains(TenantState.PAUSED);
		assertThat(status.tenantDelays()).hasSize(1);
	}

	@Test
	void markOfAHandoverMeansNoCrashAndKeepsTheSettledOffsets() {
		HandoverMark mark = new HandoverMark(Integer.MAX_VALUE, 15);

		AckedSetText read = AckedSetText
			.read(10, new AckedSetCodec().encode(10, withGap(), PartitionStamp.NONE, mark, CopyMark.NONE).text())
			.orElseThrow();

		assertThat(read.set()).isEqualTo(withGap());
		assertThat(read.mark().crash()).isEqualTo(CrashMark.NONE);
		assertThat(read.mark()).isEqualTo(mark);
		assertThat(COMMITS).allMatch((released) -> released.mark() instanceof CrashMark);
	}

	@ParameterizedTest
	@MethodSource("io.queuestarter.upgrade.Release#fromFifth")
	void handoverIsWrittenAsTheReleaseWroteIt(Release release) {
		assertThat(handover()).isEqualTo(release.lines("handover.txt"));
	}

	/** The commit of a handover, followed by its notice. */
	static List<String> handover() {
		String commit = new AckedSetCodec()
			.encode(10, withGap(), PartitionStamp.NONE, new HandoverMark(4711, 15), CopyMark.NONE)
			.text();
		LongFunction<List<String>> name = (offset) -> List
			.of(HandoverNotice.nameOf("topic-id", new ConsumerRecord<>("trips", 3, offset, "", "")));
		return Stream
			.concat(Stream.of(commit),
					ReportSamples.linesOf(new HandoverNotice("id", name.apply(10), name.apply(11))).stream())
			.toList();
	}

	/** An exact name replaces its substitute. */
	private static Properties properties(byte[] report) throws IOException {
		Properties properties = new Properties();
		properties.load(new ByteArrayInputStream(report));
		// No longer written, because only release 7 has read it.
		properties.remove("awaitsCalls");
		properties.stringPropertyNames()
			.stream()
			.filter((name) -> name.endsWith(".exact"))
			.forEach((name) -> properties.put(name.replace(".exact", ""), properties.remove(name)));
		return properties;
	}

}
