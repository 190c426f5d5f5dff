package io.queuestarter.internal.view.report.transport;

import java.util.List;
import java.util.Properties;
import java.util.stream.Stream;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.dispatch.limit.LimitReason;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.view.report.status.TenantState;

/**
 * Reads the enum constants in reports. Stored reports and journal pages may name a
 * constant twice, as in {@code kind=BROKER} and {@code kind.exact=CUT_OFF}. The exact
 * name counts if it is known, otherwise the plain one, and otherwise a fallback for the
 * type.
 */
final class ReportedConstants {

	/**
	 * What an unknown name is read as. The states of queues and jobs are not guessed,
	 * because commands depend on them.
	 */
	private static final List<Enum<?>> FALLBACKS = List.of(Finding.Kind.STATE_UNREADABLE, WaitReason.UNKNOWN,
			LimitReason.MAX_IN_FLIGHT, RecordEvent.Kind.UNKNOWN, TenantState.UNKNOWN);

	/**
	 * Suffix of the property with a constant's real name, if the plain property holds a
	 * substitute.
	 */
	private static final String EXACT = ".exact";

	/**
	 * The findings that a release reports, and whose cause this version does not have.
	 */
	static final List<String> RETIRED_FINDINGS = List.of("KEY_MISSING");

	private ReportedConstants() {
	}

	/** Whether an element of a list is a retired finding, which is left out. */
	static boolean isRetired(Properties report, String path) {
		return RETIRED_FINDINGS
			.contains(report.getProperty(path + ".kind" + EXACT, report.getProperty(path + ".kind", "")));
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
