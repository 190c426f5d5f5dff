package io.queuestarter.internal.control.browse;

import java.time.Duration;

/**
 * Limits of a search.
 *
 * @param maxScan maximum number of dead letters that a search compares with its filter
 * @param timeout maximum duration of a request
 * @param pageSize default number of dead letters per page
 */
public record SearchSettings(int maxScan, Duration timeout, int pageSize) {

	/**
	 * Maximum number of dead letters per page.
	 */
	public static final int MAX_PAGE = 500;

}
