package io.queuestarter.internal.base.finding;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.TimeSource;

/**
 * The findings that checks have reported for one queue. Each is logged once when it
 * appears and once when it clears. <em>Thread-safe.</em>
 */
public final class ActiveFindings {

	private static final Logger LOGGER = LoggerFactory.getLogger(ActiveFindings.class);

	private final String queue;

	private final TimeSource time;

	/** The current findings, by the name of the check that reports them. */
	@GuardedBy("this")
	private final Map<String, List<Finding>> current = new TreeMap<>();

	@GuardedBy("this")
	private boolean isClosed;

	public ActiveFindings(String queue, TimeSource time) {
		this.queue = queue;
		this.time = time;
	}

	/**
	 * Replaces the findings of a check. A finding with the same kind, topic and partition
	 * as before keeps its start time.
	 */
	public synchronized void report(String check, List<Finding> findings) {
		// A shutdown interrupts running checks, so their failures say nothing about the
		// queue.
		if (this.isClosed || Thread.currentThread().isInterrupted()) {
			return;
		}
		List<Finding> before = new ArrayList<>(this.current.getOrDefault(check, List.of()));
		List<Finding> now = new ArrayList<>();
		for (Finding found : findings) {
			Finding known = before.stream()
				.filter((other) -> other.subjectIn(this.queue).equals(found.subjectIn(this.queue)))
				.findAny()
				.orElse(null);
			// A changed text is logged again only for missing permissions, because other
			// kinds quote errors, which differ each time.
			if (known == null
					|| (found.kind() == Finding.Kind.PERMISSION_MISSING && !known.text().equals(found.text()))) {
				LOGGER.warn("{}: {}", found.subjectIn(this.queue), found.text());
			}
			before.remove(known);
			now.add((known != null) ? new Finding(found.kind(), found.topic(), found.partition(), found.offset(),
					known.since(), found.text()) : found);
		}
		before.forEach((finding) -> LOGGER.info("{}: cleared", finding.subjectIn(this.queue)));
		this.current.put(check, now);
	}

	/** Replaces the findings of a check with one for each text, for the whole queue. */
	public void report(String check, Finding.Kind kind, Stream<String> texts) {
		report(check, texts.map((text) -> Finding.of(kind, null, this.time.now(), text)).toList());
	}

	/** Reports that a check could not run, so the state that it checks is unknown. */
	public void reportFailedCheck(String check, String consequence, RuntimeException error) {
		report(check, List.of(Finding.of(Finding.Kind.STATE_UNKNOWN, null, this.time.now(), consequence
				+ "; the queue keeps trying. " + ((error instanceof QueueException) ? error.getMessage() : error))));
	}

	public synchronized List<Finding> all() {
		return this.current.values().stream().flatMap(List::stream).toList();
	}

	public boolean has(Finding.Kind kind) {
		return all().stream().anyMatch((finding) -> finding.kind() == kind);
	}

	/** Ignores all further reports, because the shutdown makes running checks fail. */
	public synchronized void close() {
		this.isClosed = true;
	}

}
