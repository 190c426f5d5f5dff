package io.queuestarter.internal.view.report.transport;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.names.ReportPartitions;
import io.queuestarter.internal.view.report.status.Sample;

/**
 * Key of a record in the report topic, such as {@code qr1 SAMPLE billing trips 3fa9c01b
 * 17}. A report replaces earlier reports with the same key. The key names the group,
 * because groups may share a topic.
 *
 * @param group consumer group of the queue
 * @param queue id of the queue
 * @param run id of the instance that wrote it; empty for a job
 * @param item distinguishes several reports of one kind, such as the id of a job or the
 * number of a sample; empty for a status
 */
public record ReportKey(Kind kind, String group, String queue, String run, String item) {

	/**
	 * Raise it if readers of this version would misread a report. They skip reports with
	 * another version.
	 */
	private static final String VERSION = "qr1";

	private static final int FIELDS = 6;

	private static final int MAX_RUN_LENGTH = 64;

	/**
	 * Takes the place of the queue id in the key of a {@code JournalPage}, which lists
	 * what has happened to records. No queue has this id, so readers of reports skip the
	 * pages.
	 */
	private static final String JOURNAL = "";

	public static ReportKey ofPage(Kind kind, String group, String writer, long number) {
		return new ReportKey(kind, group, JOURNAL, writer, Long.toString(number));
	}

	/**
	 * Returns a test for the keys of a group's journal pages, which need not parse the
	 * keys.
	 */
	public static Predicate<byte[]> pagesOf(String group) {
		Pattern start = Pattern.compile(VERSION + " [A-Z]+ "
				+ Pattern.quote(URLEncoder.encode(group, StandardCharsets.UTF_8) + " " + JOURNAL + " "));
		return (key) -> start.matcher(new String(key, StandardCharsets.UTF_8)).lookingAt();
	}

	public boolean isOfPage() {
		return this.queue.equals(JOURNAL);
	}

	public byte[] bytes() {
		return Stream.of(VERSION, this.kind.name(), this.group, this.queue, this.run, this.item)
			.map((field) -> URLEncoder.encode(field, StandardCharsets.UTF_8))
			.collect(Collectors.joining(" "))
			.getBytes(StandardCharsets.UTF_8);
	}

	/**
	 * Parses a key.
	 * @throws IllegalArgumentException if the bytes are not a key of this version
	 */
	public static ReportKey of(byte @Nullable [] bytes) {
		List<String> fields = Stream
			.of(new String((bytes != null) ? bytes : new byte[0], StandardCharsets.UTF_8).split(" ", -1))
			.map((field) -> URLDecoder.decode(field, StandardCharsets.UTF_8))
			.toList();
		if (fields.size() != FIELDS || !fields.get(0).equals(VERSION) || fields.get(4).length() > MAX_RUN_LENGTH) {
			throw new IllegalArgumentException("Not a key of version " + VERSION);
		}
		return new ReportKey(Kind.valueOf(fields.get(1)), fields.get(2), fields.get(3), fields.get(4), fields.get(5));
	}

	/**
	 * Each kind has its own partition, so that a reader can skip what is too old.
	 */
	public enum Kind {

		/** A {@code Status}. */
		STATUS(ReportPartitions.STATUS, Duration.ofSeconds(15)),

		/** A {@link Sample}, or a journal page with ordinary events. */
		SAMPLE(ReportPartitions.SAMPLES, Sample.HISTORY),

		/**
		 * A job, a handover notice, or a journal page with actions of operators and their
		 * results. In a handover notice, the former owner of a partition lists for the
		 * new owner which records still run and which are settled.
		 */
		JOB(ReportPartitions.JOBS, ReportTopic.RETENTION);

		/** The partition of the report topic that has this kind. */
		public final int partition;

		/** Age from which a report is of no use. */
		final Duration maxAge;

		Kind(int partition, Duration maxAge) {
			this.partition = partition;
			this.maxAge = maxAge;
		}

	}

}
