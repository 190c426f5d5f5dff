package io.queuestarter.soak.service;

import java.util.List;

/**
 * What the records of the soak do. A record's value is its number, and each queue reads
 * the topic that has its name.
 */
public final class Workload {

	public static final String UNORDERED = "unordered";

	public static final String ORDERED = "ordered";

	public static final String SCHEDULED = "scheduled";

	public static final String FAILING = "failing";

	public static final String ADOPTED = "adopted";

	public static final String INBOX = "inbox";

	/** Its handler sends each record on to {@link #RELAYED} through the outbox. */
	public static final String OUTBOX = "outbox";

	/** A push queue, whose calls the receiver records. */
	public static final String PUSHED = "pushed";

	/** Gets no traffic of its own, and writes the effects of {@link #OUTBOX}. */
	public static final String RELAYED = "relayed";

	/** Strict order in one partition, with a failing and a busy key. */
	public static final String LEDGER = "ledger";

	/**
	 * The ledger gets so many times the records of other queues, so that its window
	 * fills.
	 */
	public static final int LEDGER_FACTOR = 10;

	public static final String FAILING_KEY = "failing";

	public static final String BUSY_KEY = "busy";

	public static final List<String> QUEUES = List.of(UNORDERED, ORDERED, SCHEDULED, FAILING, ADOPTED, INBOX, OUTBOX,
			PUSHED, LEDGER);

	/** Each of their records must leave exactly one row in the database. */
	public static final List<String> QUEUES_WITH_EFFECTS = List.of(INBOX, OUTBOX);

	public static final List<String> QUEUES_WITH_POISON = List.of(FAILING, INBOX);

	private Workload() {
	}

	/**
	 * Whether the record fails until it is merged. Only such a record may be
	 * dead-lettered.
	 */
	public static boolean isPoison(String queue, long number) {
		return QUEUES_WITH_POISON.contains(queue) && number % 53 == 7;
	}

	/** Whether the first attempt fails, in the queues that have failures. */
	static boolean isFlaky(long number) {
		return number % 19 == 3;
	}

	/** The failing and the busy key of the ledger each have a tenth of its records. */
	public static String ledgerKey(long number) {
		return (number % 10 == 0) ? FAILING_KEY : (number % 10 == 1) ? BUSY_KEY : Long.toString(number % 41);
	}

	/** A few records of the failing key fail until they are four minutes old. */
	static boolean failsInLedger(long number, long ageMillis) {
		return number % 20_000 == 0 && ageMillis < 240_000;
	}

	/** The busy key is too slow for its traffic until it is three minutes behind. */
	static long extraMillisInLedger(long number, long ageMillis) {
		return (ledgerKey(number).equals(BUSY_KEY) && ageMillis < 180_000) ? 500 : 0;
	}

	public static String tenant(long number) {
		return (number % 3 == 0) ? "slow" : "quick-" + number % 7;
	}

	/**
	 * The longest calls outlast the drain timeout of ten seconds, but not the timeout of
	 * thirty.
	 */
	static long callMillis(String queue, long number) {
		if (queue.equals(UNORDERED) && tenant(number).equals("slow")) {
			return (number % 100 == 0) ? 15_000 : 2_000;
		}
		return (queue.equals(ADOPTED) || queue.equals(LEDGER)) ? 2 : 5 + number * 7 % 31;
	}

}
