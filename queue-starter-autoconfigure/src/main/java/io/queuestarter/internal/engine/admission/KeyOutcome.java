package io.queuestarter.internal.engine.admission;

/** What an operator's action does with the records of a key or tenant. */
public enum KeyOutcome {

	/** Settles them without an attempt. */
	SKIP("skip", "skipped"),

	/** Writes them to the dead-letter topic. */
	DEAD_LETTER("dead-letter", "dead-lettered");

	private final String id;

	private final String pastTense;

	KeyOutcome(String id, String pastTense) {
		this.id = id;
		this.pastTense = pastTense;
	}

	public String id() {
		return this.id;
	}

	public String pastTense() {
		return this.pastTense;
	}

}
