package io.queuestarter.benchmarks.compare;

import java.util.List;

/**
 * A case of {@link BacklogLoad}.
 *
 * @param name selects the case
 * @param work what the handler does
 * @param isVirtual the value of {@code spring.threads.virtual.enabled}
 */
record BacklogCase(String name, Work work, boolean isVirtual) {

	static final List<BacklogCase> ALL = List.of(new BacklogCase("service", Work.BOOK, false),
			new BacklogCase("audit", Work.AUDIT, false), new BacklogCase("two-queues", Work.TWO_QUEUES, false),
			new BacklogCase("remote-call", Work.REMOTE_CALL, false), new BacklogCase("compute", Work.COMPUTE, false),
			new BacklogCase("compute-virtual", Work.COMPUTE, true));

	private static final int PROCESSORS = Runtime.getRuntime().availableProcessors();

	int records() {
		return switch (this.work) {
			case BOOK, AUDIT, TWO_QUEUES -> 600;
			case REMOTE_CALL -> 1_000;
			case COMPUTE -> 130 * PROCESSORS;
		};
	}

	/** The time limit. With remote calls, a plain listener would need minutes. */
	int seconds() {
		return (this.work == Work.REMOTE_CALL) ? 8 : 22;
	}

	/** Partitions of each topic. A plain listener has a thread for each. */
	int partitions() {
		return switch (this.work) {
			case BOOK, AUDIT, REMOTE_CALL -> 4;
			case TWO_QUEUES -> 2;
			case COMPUTE -> PROCESSORS;
		};
	}

	enum Work {

		/** Calls a service whose transaction takes 100 ms. */
		BOOK,

		/** The service also writes an audit row after its commit. */
		AUDIT,

		/** Two transactional listeners call that service. */
		TWO_QUEUES,

		/** Spends 5 ms in a transaction, and then waits for a second. */
		REMOTE_CALL,

		/** Computes what takes a free processor 100 ms. */
		COMPUTE

	}

}
