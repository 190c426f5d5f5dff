package io.queuestarter.internal.view.report.exchange;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import io.queuestarter.internal.view.report.status.Report;
import io.queuestarter.internal.view.report.status.Status;

/**
 * What operators have lately looked for on this instance: tenants or keys that the
 * reports may not list. A report carries these questions, and the other instances answer
 * them in theirs. <em>Thread-safe.</em>
 */
final class Questions {

	/** Long enough for a page that refreshes itself, or for a script that polls. */
	private static final long KEEP_NANOS = TimeUnit.SECONDS.toNanos(30);

	private final int maxOwn;

	private final int maxOfGroup;

	private final Function<Status, List<String>> reported;

	/** When each was last asked, the oldest first. */
	@GuardedBy("this")
	private final SequencedMap<String, Long> asked = new LinkedHashMap<>();

	/**
	 * Creates the questions of one kind.
	 * @param maxOfGroup how many questions a report answers
	 * @param reported returns the questions of another instance
	 */
	Questions(int maxOwn, int maxOfGroup, Function<Status, List<String>> reported) {
		this.maxOwn = maxOwn;
		this.maxOfGroup = maxOfGroup;
		this.reported = reported;
	}

	synchronized void add(String question, long nowNanos) {
		this.asked.putLast(question, nowNanos);
		if (this.asked.size() > this.maxOwn) {
			this.asked.pollFirstEntry();
		}
	}

	/** The latest first. */
	synchronized List<String> own(long nowNanos) {
		this.asked.values().removeIf((nanos) -> nowNanos - nanos > KEEP_NANOS);
		return List.copyOf(this.asked.sequencedKeySet().reversed());
	}

	/**
	 * Adds the questions of other instances. If there are too many, the latest of each
	 * instance go first, because somebody may be waiting for those.
	 */
	List<String> ofGroup(List<String> own, List<Report> others) {
		List<List<String>> all = Stream
			.concat(Stream.of(own), others.stream().filter(Report::isFresh).map(Report::status).map(this.reported))
			.toList();
		return IntStream.range(0, this.maxOwn)
			.boxed()
			.flatMap((rank) -> all.stream().filter((some) -> rank < some.size()).map((some) -> some.get(rank)))
			.distinct()
			.limit(this.maxOfGroup)
			.toList();
	}

}
