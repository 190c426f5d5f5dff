package io.queuestarter.soak;

import java.time.Duration;
import java.util.Locale;
import java.util.Properties;
import java.util.Set;

import io.queuestarter.soak.service.Workload;

/**
 * The system properties of a soak.
 *
 * @param minutes how long records are sent
 * @param seed chooses the faults and the group protocol
 * @param rate records a second for each queue but the ledger
 */
record SoakOptions(int minutes, long seed, int rate) {

	/**
	 * The checker keeps the whole history in memory, with about 600 bytes for each
	 * record.
	 */
	private static final long HEAP_BYTES_PER_RECORD = 600;

	static SoakOptions from(Properties properties) {
		SoakOptions options = new SoakOptions((int) number(properties, "soak.minutes", 1, 10_000),
				number(properties, "soak.seed", 0, 999_999_999_999_999_999L),
				(int) number(properties, "soak.rate", 1, 10_000));
		long records = 60L * options.minutes * options.rate * (Workload.QUEUES.size() - 1 + Workload.LEDGER_FACTOR);
		long mostRecords = Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_RECORD;
		if (records > mostRecords) {
			throw new IllegalArgumentException(String.format(Locale.ROOT,
					"The soak would send %,d records, but this machine has memory to check only %,d. Lower -Dsoak.minutes or -Dsoak.rate.",
					records, mostRecords));
		}
		return options;
	}

	private static long number(Properties properties, String name, long min, long max) {
		String text = properties.getProperty(name, "").strip();
		if (!text.matches("[0-9]{1,18}") || Long.parseLong(text) < min || Long.parseLong(text) > max) {
			throw new IllegalArgumentException(
					"-D%s is '%s'. Give a whole number from %d to %d.".formatted(name, text, min, max));
		}
		return Long.parseLong(text);
	}

	Duration duration() {
		return Duration.ofMinutes(this.minutes);
	}

	/**
	 * The session that the manual promises. With the new protocol, the brokers decide.
	 */
	long sessionMillis(String queue) {
		boolean isShort = groupProtocol().equals("classic")
				&& !Set.of(Workload.ORDERED, Workload.LEDGER, Workload.ADOPTED).contains(queue);
		return isShort ? 8_000 : 45_000;
	}

	String groupProtocol() {
		return (this.seed % 2 == 1) ? "classic" : "consumer";
	}

}
