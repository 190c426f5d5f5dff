package io.queuestarter.internal.view.report.status;

import java.time.Duration;

/**
 * The latest status that an instance has reported on a queue, and its age.
 *
 * @param run id of the instance; a restart changes it
 * @param age time since it wrote the status
 */
public record Report(String run, Duration age, Status status) {

	/**
	 * From this age, the instance counts as silent. Even an idle instance reports every
	 * four seconds, so two reports are missing by then.
	 */
	public static final Duration SILENT_AFTER = Duration.ofSeconds(10);

	/**
	 * Whether the instance still reports.
	 * @return {@code false} if it may have died
	 */
	public boolean isFresh() {
		return this.age.compareTo(SILENT_AFTER) < 0;
	}

}
