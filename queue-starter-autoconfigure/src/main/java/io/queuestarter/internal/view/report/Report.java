package io.queuestarter.internal.view.report;

import java.time.Duration;

/**
 * The last status of an instance.
 *
 * @param run id of the instance; a restart changes it
 * @param age time since it wrote the status
 * @param status the status
 */
public record Report(String run, Duration age, Status status) {

	/** Two reports are missing by then. */
	static final Duration SILENCE = Duration.ofSeconds(10);

	/**
	 * Whether the instance still reports.
	 * @return {@code false} if it may have died
	 */
	public boolean isFresh() {
		return this.age.compareTo(SILENCE) < 0;
	}

}
