package io.queuestarter.benchmarks.compare;

import java.util.List;

import org.springframework.util.Assert;

/**
 * A case of {@link BacklogLoad}.
 *
 * @param name selects the case
 * @param work what the handler does
 * @param java the version of Java that the application runs on
 * @param isVirtual the value of {@code spring.threads.virtual.enabled}
 */
record BacklogCase(String name, Work work, int java, boolean isVirtual) {

	static final List<BacklogCase> ALL = List.of(new BacklogCase("service", Work.BOOK, 17, false),
			new BacklogCase("audit", Work.AUDIT, 17, false), new BacklogCase("two-queues", Work.TWO_QUEUES, 17, false),
			new BacklogCase("remote-call", Work.REMOTE_CALL, 17, false),
			new BacklogCase("compute-17", Work.COMPUTE, 17, false),
			new BacklogCase("compute-25", Work.COMPUTE, 25, false),
			new BacklogCase("compute-25-virtual", Work.COMPUTE, 25, true));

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

	/** The folder of the JDK. */
	String javaHome() {
		String home = (Runtime.version().feature() == this.java) ? System.getProperty("java.home")
				: System.getenv("JAVA_" + this.java);
		Assert.state(home != null, "Case " + this.name + " needs JAVA_" + this.java + ", the folder of that JDK");
		return home;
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
