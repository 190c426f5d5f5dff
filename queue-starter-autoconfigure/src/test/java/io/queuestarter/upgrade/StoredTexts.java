package io.queuestarter.upgrade;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.header.internals.RecordHeaders;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.internal.actuate.command.PlanSamples;
import io.queuestarter.internal.base.cluster.TopicRetention;
import io.queuestarter.internal.control.browse.resolved.MergeNotes;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.commands.CommandSamples;
import io.queuestarter.internal.engine.delivery.headers.PassedMark;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.AckedSetText;
import io.queuestarter.internal.engine.ledger.CopyMark;
import io.queuestarter.internal.engine.ledger.CrashMark;
import io.queuestarter.internal.engine.ledger.DeferredKey;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;
import io.queuestarter.internal.engine.ledger.PauseMark;
import io.queuestarter.internal.spring.inbox.InboxSamples;
import io.queuestarter.upgrade.StoredData.StoredRecord;

/**
 * Samples of the formats from version 21 on that a recorded queue does not leave behind.
 */
record StoredTexts(Release release) {

	private static final String FILE = "texts.jsonl";

	private static final long WATERMARK = 10;

	private static final PartitionStamp STAMP = PartitionStamp.of("topic-id", 3);

	private static final List<PauseMark> PAUSES = List.of(PauseMark.of("", null),
			PauseMark.of("test", Instant.parse("2100-01-01T00:00:00Z")));

	static List<StoredText<?>> samples() {
		return Stream
			.of(commits(), CommandSamples.all(), PlanSamples.all(), InboxSamples.all(),
					Stream.<StoredText<?>>of(mergeNotes(), passedMark(), retentionMark()))
			.<StoredText<?>>flatMap((samples) -> samples)
			.toList();
	}

	void record() throws IOException {
		StoredData.write(this.release.file(FILE),
				samples().stream().map((sample) -> new Line(sample.name(), sample.writer().get())));
	}

	/** The recorded texts by name. */
	Map<String, String> saved() {
		return StoredData.read(this.release, FILE, UnaryOperator.identity(), Line.class)
			.stream()
			.collect(Collectors.toMap(Line::name, Line::text));
	}

	/** The names of the texts that the version on the class path misreads. */
	static List<String> misread(Map<String, String> texts) {
		Map<String, StoredText<?>> samples = samples().stream()
			.collect(Collectors.toMap(StoredText::name, Function.identity()));
		return texts.keySet()
			.stream()
			.filter((name) -> !samples.get(name).value().equals(samples.get(name).reader().apply(texts.get(name))))
			.toList();
	}

	private static Stream<StoredText<?>> commits() {
		AckedSet runs = new AckedSet(ranges(12, 14, 1_000, 1_500), 16);
		AckedSet bitmap = new AckedSet(ranges(LongStream.range(0, 400).map((index) -> 12 + index / 2 * 2).toArray()),
				16);
		DeferredKey.Party party = new DeferredKey.Party(List.of("tenant"), ranges(20, 25), Long.MAX_VALUE);
		return Stream.of(
				commit("no key", deferring(new DeferredKey(DeferredKey.NO_KEY, 10, 5, null)), List.of(), false),
				commit("tenant", deferring(new DeferredKey(7, 10, 5, party)), List.of(), false),
				commit("pauses in runs", runs, PAUSES, false), commit("pauses in a bitmap", bitmap, PAUSES, false),
				commit("probe of runs", runs, PAUSES, true), commit("probe of a bitmap", bitmap, List.of(), true),
				new StoredText<>("commit: idle", true, () -> new AckedSetCodec().idleMark(WATERMARK),
						AckedSetText::isIdleMark));
	}

	private static StoredText<AckedSetText> commit(String name, AckedSet set, List<PauseMark> pauses, boolean isProbe) {
		// A bitmap has no room for the names of pauses.
		List<PauseMark> read = name.equals("pauses in a bitmap") ? List.of(PauseMark.UNSPECIFIED) : pauses;
		return new StoredText<>("commit: " + name, new AckedSetText(set, STAMP, CrashMark.NONE, read), () -> {
			AckedSetCodec codec = new AckedSetCodec();
			codec.limitTo(400);
			AckedSetCodec.Encoded plain = codec.encode(WATERMARK, set, STAMP, CrashMark.NONE, CopyMark.NONE);
			String text = (pauses.isEmpty() ? plain : codec.withPauses(WATERMARK, plain, STAMP, pauses)).text();
			return isProbe ? codec.resize(WATERMARK, text, true) : text;
		}, (text) -> AckedSetText.read(WATERMARK, text).orElseThrow());
	}

	private static AckedSet deferring(DeferredKey key) {
		return new AckedSet(ranges(10, 99), 11, List.of(), List.of(key));
	}

	private static OffsetRanges ranges(long... bounds) {
		OffsetRanges.Builder ranges = new OffsetRanges.Builder();
		for (int first = 0; first < bounds.length; first += 2) {
			ranges.add(bounds[first], bounds[first + 1]);
		}
		return ranges.build();
	}

	/** The job has taken three letters, has returned the second, and keeps the third. */
	private static StoredText<List<String>> mergeNotes() {
		TopicPartition letters = new TopicPartition("trips-dlq", 0);
		return new StoredText<>("notes of a merge", List.of("[job] false", "[] false", "[job] true"),
				() -> Stream
					.of(MergeNotes.taking("billing", "job", letters, List.of(0L, 1L, 2L)),
							MergeNotes.returning("billing", "job", letters, List.of(1L)),
							MergeNotes.keeping("billing", "job", letters, List.of(2L)))
					.flatMap(List::stream)
					.map((note) -> JsonMapper.shared().writeValueAsString(StoredRecord.of(read(note))))
					.collect(Collectors.joining("\n")),
				(text) -> {
					MergeNotes notes = new MergeNotes("billing");
					text.lines()
						.map((line) -> JsonMapper.shared().readValue(line, StoredRecord.class).toSend())
						.forEach((note) -> notes.read(DeadLetter.of(read(note))));
					return LongStream.range(0, 3)
						.mapToObj((letter) -> notes.jobsWith(letter) + " " + notes.isKept("job", letter))
						.toList();
				});
	}

	private static ConsumerRecord<byte[], byte[]> read(ProducerRecord<byte[], byte[]> sent) {
		ConsumerRecord<byte[], byte[]> record = new ConsumerRecord<>(sent.topic(), 0, 3, sent.key(), sent.value());
		sent.headers().forEach(record.headers()::add);
		return record;
	}

	private static StoredText<Boolean> passedMark() {
		PassedMark mark = new PassedMark("billing", TopicRole.source("trips"));
		ProducerRecord<byte[], byte[]> trip = new ProducerRecord<>("trips", new byte[0]);
		return new StoredText<>("mark of a filter", true,
				() -> new String(
						mark.addTo(new RecordHeaders(), read(trip), true).lastHeader(PassedMark.HEADER).value(),
						StandardCharsets.UTF_8),
				(text) -> {
					ConsumerRecord<byte[], byte[]> record = read(trip);
					record.headers().add(PassedMark.HEADER, text.getBytes(StandardCharsets.UTF_8));
					return mark.isOn(record);
				});
	}

	private static StoredText<Duration> retentionMark() {
		String setting = TopicConfig.DELETE_RETENTION_MS_CONFIG;
		Duration week = Duration.ofDays(7);
		return new StoredText<>("mark of a dead-letter topic", week,
				() -> TopicRetention.mark(week.toMillis()).get(setting),
				(text) -> TopicRetention.of(new Config(List.of(new ConfigEntry(setting, text)))).ofResolved());
	}

	record Line(String name, String text) {

	}

}
