package io.queuestarter.queue;

import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;

/**
 * The current troubles of one queue. Each is logged once when it appears and once when it
 * clears. <em>Thread-safe.</em>
 */
public final class Troubles {

	private static final Logger LOGGER = LoggerFactory.getLogger(Troubles.class);

	private final String queue;

	/** When each began, by the check that reports it. */
	@GuardedBy("this")
	private final Map<String, Map<Trouble, Instant>> current = new TreeMap<>();

	@GuardedBy("this")
	private boolean isClosed;

	Troubles(String queue) {
		this.queue = queue;
	}

	/**
	 * Replaces the troubles that a check has reported before.
	 * @param check name of the check
	 * @param troubles what it has found
	 */
	public synchronized void report(String check, List<Trouble> troubles) {
		if (this.isClosed || Thread.currentThread().isInterrupted()) {
			return;
		}
		Map<Trouble, Instant> before = this.current.getOrDefault(check, Map.of());
		Map<Trouble, Instant> now = new LinkedHashMap<>();
		for (Trouble trouble : troubles) {
			Trouble known = before.keySet()
				.stream()
				.filter((other) -> subject(other).equals(subject(trouble)))
				.findAny()
				.orElse(null);
			// Other texts quote errors, which differ each time.
			if (known == null || (trouble.kind() == Trouble.Kind.PERMISSION_MISSING && !known.equals(trouble))) {
				LOGGER.warn("{}: {}", subject(trouble), trouble.text());
			}
			now.put(trouble, (known != null) ? Objects.requireNonNull(before.remove(known)) : Instant.now());
		}
		before.keySet().forEach((trouble) -> LOGGER.info("{}: cleared", subject(trouble)));
		this.current.put(check, now);
	}

	/**
	 * Reports that a check has failed.
	 * @param check name of the check
	 * @param consequence what that means for the queue
	 * @param error why it failed
	 */
	public void unknown(String check, String consequence, RuntimeException error) {
		report(check, List.of(new Trouble(Trouble.Kind.STATE_UNKNOWN, null, consequence + "; the queue keeps trying. "
				+ ((error instanceof QueueException) ? error.getMessage() : error))));
	}

	private String subject(Trouble trouble) {
		return trouble.kind() + " of queue '" + this.queue + "'"
				+ ((trouble.topic() != null) ? ", " + trouble.topic() : "");
	}

	/**
	 * The current troubles.
	 * @return each with the time at which it began
	 */
	public synchronized Map<Trouble, Instant> all() {
		Map<Trouble, Instant> all = new LinkedHashMap<>();
		this.current.values().forEach(all::putAll);
		return all;
	}

	/** Checks that the shutdown cuts short are not reported. */
	synchronized void close() {
		this.isClosed = true;
	}

}
