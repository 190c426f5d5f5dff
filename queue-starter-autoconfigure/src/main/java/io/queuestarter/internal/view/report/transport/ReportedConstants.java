package io.queuestarter.internal.view.report.transport;

import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Stream;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.dispatch.limit.LimitReason;
import io.queuestarter.internal.engine.journal.RecordEvent;

/**
 * Writes and reads the enum constants in reports, so that instances of different versions
 * understand each other. A newer constant is written twice, as in {@code kind=BROKER} and
 * {@code kind.exact=CUT_OFF}. A reader takes the exact name if it knows it, otherwise the
 * substitute, and otherwise a fallback for the type.
 */
final class ReportedConstants {

	/**
	 * For each constant that the release of commit 3520198 lacks, the closest constant
	 * that it has. That release skips a whole report if it meets an unknown name.
	 */
	private static final Map<Enum<?>, Enum<?>> SUBSTITUTES = Map.ofEntries(
			Map.entry(WaitReason.UNKNOWN, WaitReason.SLOT), Map.entry(WaitReason.TENANT, WaitReason.SLOT),
			Map.entry(WaitReason.CONNECTION, WaitReason.SLOT), Map.entry(WaitReason.RESULT, WaitReason.SLOT),
			Map.entry(WaitReason.HANDOVER, WaitReason.SLOT), Map.entry(WaitReason.INBOX, WaitReason.SLOT),
			Map.entry(RecordEvent.Kind.MAY_HAVE_RUN, RecordEvent.Kind.LATE),
			Map.entry(RecordEvent.Kind.PARTLY_COMMITTED, RecordEvent.Kind.LATE),
			Map.entry(RecordEvent.Kind.TOO_OLD, RecordEvent.Kind.FILTERED),
			Map.entry(Finding.Kind.PARTIAL_OUTAGE, Finding.Kind.WATERMARK_STUCK),
			Map.entry(Finding.Kind.SOURCE_REMOVED, Finding.Kind.TOPIC_UNUSABLE),
			Map.entry(LimitReason.HEAP, LimitReason.MAX_IN_FLIGHT),
			Map.entry(Finding.Kind.HEAP_LIMIT, Finding.Kind.TOPIC_WEAK),
			Map.entry(LimitReason.CONNECTION_POOL, LimitReason.THROUGHPUT),
			Map.entry(Finding.Kind.POOL_EXHAUSTED, Finding.Kind.TOPIC_WEAK),
			Map.entry(Finding.Kind.CUT_OFF, Finding.Kind.BROKER),
			Map.entry(Finding.Kind.SLOW_RECORDS, Finding.Kind.WATERMARK_STUCK),
			Map.entry(Finding.Kind.RECORDS_FAILING, Finding.Kind.TOPIC_UNUSABLE),
			Map.entry(Finding.Kind.OUTBOX_BEHIND, Finding.Kind.TOPIC_UNUSABLE),
			Map.entry(Finding.Kind.OUTBOX_STRANDED, Finding.Kind.TOPIC_WEAK),
			Map.entry(Finding.Kind.COPIES_MISSING, Finding.Kind.TOPIC_UNUSABLE),
			Map.entry(Finding.Kind.JOB_STUCK, Finding.Kind.WATERMARK_STUCK),
			Map.entry(Finding.Kind.CLOCK_SKEW, Finding.Kind.TOPIC_WEAK),
			Map.entry(Finding.Kind.SOURCE_RESET, Finding.Kind.TOPIC_WEAK),
			Map.entry(Finding.Kind.GROUP_STOPPED, Finding.Kind.TOPIC_WEAK),
			Map.entry(Finding.Kind.TOO_FEW_PARTITIONS, Finding.Kind.TOPIC_WEAK),
			Map.entry(Finding.Kind.KEYS_FAILING, Finding.Kind.PAUSED),
			Map.entry(Finding.Kind.KEYS_BLOCKING, Finding.Kind.WATERMARK_STUCK),
			Map.entry(Finding.Kind.KEY_MISSING, Finding.Kind.TOPIC_WEAK),
			Map.entry(Finding.Kind.MERGES_REPEATED, Finding.Kind.TOPIC_WEAK),
			Map.entry(Finding.Kind.HEADER_MISSING, Finding.Kind.TOPIC_WEAK));

	/**
	 * What an unknown name is read as. The states of queues and jobs are not guessed,
	 * because commands depend on them.
	 */
	private static final List<Enum<?>> FALLBACKS = List.of(Finding.Kind.STATE_UNREADABLE, WaitReason.UNKNOWN,
			LimitReason.MAX_IN_FLIGHT, RecordEvent.Kind.UNKNOWN);

	/**
	 * Suffix of the property with a constant's real name, if the plain property holds a
	 * substitute.
	 */
	private static final String EXACT = ".exact";

	private ReportedConstants() {
	}

	static void write(Properties report, String path, Enum<?> constant) {
		report.setProperty(path, SUBSTITUTES.getOrDefault(constant, constant).name());
		if (SUBSTITUTES.containsKey(constant)) {
			report.setProperty(path + EXACT, constant.name());
		}
	}

	static Object read(Properties report, String path, Class<?> type) {
		Stream<Enum<?>> named = Stream.of(path + EXACT, path)
			.flatMap((key) -> Stream.of((Enum<?>[]) type.getEnumConstants())
				.filter((constant) -> constant.name().equals(report.getProperty(key))));
		return Stream.concat(named, FALLBACKS.stream().filter(type::isInstance))
			.findFirst()
			.orElseThrow(() -> new IllegalArgumentException("Unknown " + type.getSimpleName()));
	}

}
