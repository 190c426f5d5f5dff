package io.queuestarter.soak.check;

import java.util.Locale;

/** What a soak does to the running system. */
public enum FaultKind {

	/** {@code kill -9}, and a new process later. */
	KILL_INSTANCE(20),

	/** {@code kill -STOP}, sometimes for longer than the Kafka session of 45 seconds. */
	FREEZE_INSTANCE(70),

	/** No byte passes between one instance and the brokers. */
	ISOLATE_INSTANCE(70),

	/** All connections to the brokers are reset every second. */
	RESET_CONNECTIONS(10),

	KILL_BROKER(20),

	FREEZE_BROKER(40),

	/** All connections to PostgreSQL are reset, and new ones are refused. */
	CUT_DATABASE(45),

	/** Instances are shut down and replaced, one by one. */
	DEPLOY(0),

	/** Starts merges of all dead letters, which may still run during the next fault. */
	MERGE_LETTERS(0);

	private final int longestSeconds;

	FaultKind(int longestSeconds) {
		this.longestSeconds = longestSeconds;
	}

	/** Is 0 for a fault that lasts as long as its work takes. */
	public int longestSeconds() {
		return this.longestSeconds;
	}

	public String label() {
		return name().toLowerCase(Locale.ROOT).replace('_', ' ');
	}

}
