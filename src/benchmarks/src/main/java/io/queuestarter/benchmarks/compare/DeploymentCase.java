package io.queuestarter.benchmarks.compare;

import java.util.List;

/**
 * A consumer group in the {@link DeploymentLoad}.
 *
 * @param by what consumes
 * @param slowSeconds duration of one call in a hundred, or 0 if none is slow
 */
record DeploymentCase(By by, int slowSeconds) {

	static final int RATE = 200;

	static final int PARTITIONS = 12;

	static final List<DeploymentCase> ALL = List.of(new DeploymentCase(By.QUEUE, 0), new DeploymentCase(By.QUEUE, 8),
			new DeploymentCase(By.QUEUE, 25), new DeploymentCase(By.LONG_DRAIN, 25),
			new DeploymentCase(By.NEW_PROTOCOL, 8), new DeploymentCase(By.NEW_PROTOCOL, 25),
			new DeploymentCase(By.SHORT_GROUP, 8), new DeploymentCase(By.ORDERED, 8),
			new DeploymentCase(By.NO_HANDOVER, 8), new DeploymentCase(By.LISTENER, 8),
			new DeploymentCase(By.PARALLEL, 8), new DeploymentCase(By.SHARE, 8));

	/** The cases that run together. More would need more than two processors. */
	static final List<List<DeploymentCase>> ROUNDS = List.of(ALL.subList(0, 4), ALL.subList(4, 8), ALL.subList(8, 12));

	/** Also the name of its group. */
	String topic() {
		return "deployment-" + ALL.indexOf(this);
	}

	/** The slow records are spread over all partitions. */
	int millisOf(int number) {
		return (this.slowSeconds > 0 && number / PARTITIONS % 100 == number % PARTITIONS * 8) ? 1_000 * this.slowSeconds
				: 20;
	}

	enum By {

		QUEUE("queue"), LONG_DRAIN("queue, drain timeout 28 s"), NEW_PROTOCOL("queue, new protocol"),
		NO_HANDOVER("queue without reports"), LISTENER("plain listener"), PARALLEL("Parallel Consumer"),
		SHARE("share group"), SHORT_GROUP("queue, new protocol, short session"), ORDERED("queue, key order");

		final String label;

		By(String label) {
			this.label = label;
		}

	}

}
