package io.queuestarter.benchmarks.compare;

import java.util.List;

/**
 * One run of {@link SlowProviderLoad}.
 *
 * @param by what consumes the records
 * @param partitions partitions of the topic
 * @param slowSeconds duration of a call of the slow provider
 * @param tenants number of tenants, of which one is slow
 * @param isPush whether the queue posts the records to a server
 */
record ProviderCase(By by, int partitions, int slowSeconds, int tenants, boolean isPush) {

	static final List<ProviderCase> ALL = List.of(of(By.NO_HEADER, 1, 2), of(By.TENANTS, 1, 2), of(By.LANES, 1, 2),
			of(By.PARALLEL, 1, 2), of(By.TENANTS, 12, 2), of(By.SHARE, 1, 2), of(By.LANES, 12, 2),
			of(By.NO_HEADER, 1, 20), of(By.TENANTS, 1, 20), of(By.LANES, 12, 20), of(By.LANES, 1, 20),
			of(By.TENANTS, 12, 20), new ProviderCase(By.TENANTS, 1, 2, 10_000, false),
			new ProviderCase(By.TENANTS, 1, 2, 2, true), new ProviderCase(By.LANES, 1, 2, 2, true));

	private static ProviderCase of(By by, int partitions, int slowSeconds) {
		return new ProviderCase(by, partitions, slowSeconds, 2, false);
	}

	String label() {
		return this.by.label + ((this.tenants > 2) ? ", %,d of them".formatted(this.tenants) : "")
				+ (this.isPush ? ", by push" : "");
	}

	boolean isPlain() {
		return equals(of(this.by, 1, 2));
	}

	/** The case to compare with: equally slow calls on a queue that uses no header. */
	ProviderCase baseline() {
		return of(By.NO_HEADER, 1, this.slowSeconds);
	}

	/** The consumers. */
	enum By {

		NO_HEADER("no header"), PARALLEL("Parallel Consumer"), SHARE("share group"), TENANTS("tenants"), LANES("lanes");

		private final String label;

		By(String label) {
			this.label = label;
		}

	}

}
