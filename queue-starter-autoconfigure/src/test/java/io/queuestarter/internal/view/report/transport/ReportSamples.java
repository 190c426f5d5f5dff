package io.queuestarter.internal.view.report.transport;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

import io.queuestarter.internal.control.jobs.model.JobView;
import io.queuestarter.internal.engine.delivery.range.HandoverNotice;
import io.queuestarter.internal.view.report.status.Sample;
import io.queuestarter.internal.view.report.status.Status;

/**
 * What the guards of releases need to know about reports.
 */
public final class ReportSamples {

	private ReportSamples() {
	}

	/** Each enum constant that a report can hold, after the name of its type. */
	public static List<String> constantNames() {
		return constants().stream()
			.map((constant) -> constant.getDeclaringClass().getSimpleName() + " " + constant.name())
			.sorted()
			.toList();
	}

	static List<Enum<?>> constants() {
		return Stream.of(Status.class, Sample.class, JobView.class)
			.flatMap(ReportSamples::constantsIn)
			.distinct()
			.toList();
	}

	private static Stream<Enum<?>> constantsIn(Type type) {
		if (type instanceof ParameterizedType generic) {
			return Stream.of(generic.getActualTypeArguments()).flatMap(ReportSamples::constantsIn);
		}
		Class<?> plain = (Class<?>) type;
		if (plain.isRecord()) {
			return Stream.of(plain.getRecordComponents()).flatMap((part) -> constantsIn(part.getGenericType()));
		}
		return plain.isEnum() ? Stream.of((Enum<?>[]) plain.getEnumConstants()) : Stream.empty();
	}

	/** Whether a record of the report topic is a page of the journal. */
	public static boolean isPage(byte[] key) {
		return ReportKey.of(key).isOfPage();
	}

	/** The lines of a stored notice, without the comment that has the date. */
	public static List<String> linesOf(HandoverNotice notice) {
		return new String(ReportText.write(notice), StandardCharsets.UTF_8).lines()
			.filter((line) -> !line.startsWith("#"))
			.sorted()
			.toList();
	}

	/** Reads a stored report, and writes it again. */
	public static byte[] rewritten(byte[] key, byte[] value) {
		Class<? extends Record> type = switch (ReportKey.of(key).kind()) {
			case STATUS -> Status.class;
			case SAMPLE -> Sample.class;
			case JOB -> JobView.class;
		};
		return ReportText.write(ReportText.read(value, type));
	}

}
