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
	 * A search has compared the maximum number of records with its filter.
	 */
	MAX_SCAN,

	/** All records up to the end offsets were read. */
	END;

	/** The reason as shown in responses. */
	public String tag() {
		return name().toLowerCase(Locale.ROOT).replace('_', '-');
	}

}
