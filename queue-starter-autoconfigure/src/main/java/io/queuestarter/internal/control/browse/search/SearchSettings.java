package io.queuestarter.internal.control.browse.search;

import java.time.Duration;

/**
 * Limits of a search for dead letters.
 *
 * @param maxScan maximum number of dead letters that a search compares with its filter
 * @param timeout maximum time for reading letters; it applies separately to the wait for
 * other searches, so a request can take longer
 * @param pageSize default number of dead letters per page
 */
public record SearchSettings(int maxScan, Duration timeout, int pageSize) {

	/**
	 * Maximum number of dead letters per page.
	 */
	public static final int MAX_PAGE = 500;

}
