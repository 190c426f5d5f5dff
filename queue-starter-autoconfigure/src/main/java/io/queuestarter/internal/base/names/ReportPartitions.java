package io.queuestarter.internal.base.names;

/**
 * The partitions of a report topic.
 */
public final class ReportPartitions {

	/** The latest status of each instance, also of one that is starting. */
	public static final int STATUS = 0;

	/**
	 * An instance writes to this partition only once it has begun to consume. So a report
	 * here shows that the group ran at that time.
	 */
	public static final int SAMPLES = 1;

	/** Jobs, handover notices, and what operators did to records. */
	public static final int JOBS = 2;

	private ReportPartitions() {
	}

}
