package io.queuestarter.internal.control.browse.scan;

import java.util.Locale;

/**
 * Why a scan ended.
 */
public enum StoppedBy {

	/** The visitor stopped the scan, usually because the page is full. */
	LIMIT,

	/** The timeout was reached. */
	TIMEOUT,

	/**
	 * The maximum number of records was read or, in a search, compared with the filter.
	 */
	MAX_SCAN,

	/** All records up to the end offsets were read. */
	END;

	/** The reason as shown in responses. */
	public String tag() {
		return name().toLowerCase(Locale.ROOT).replace('_', '-');
	}

}
