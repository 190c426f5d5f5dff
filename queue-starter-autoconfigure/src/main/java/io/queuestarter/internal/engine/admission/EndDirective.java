package io.queuestarter.internal.engine.admission;

import io.queuestarter.internal.engine.journal.OperatorAction;

/**
 * An operator's order to skip or dead-letter many records: those of a key or a tenant.
 */
public sealed interface EndDirective permits KeyDirective, TenantEndDirective {

	KeyOutcome outcome();

	/** Who has ordered it, and why. */
	OperatorAction action();

	/** The text for dead letters and cancelled attempts. */
	String why();

	/** Counts the records that it ends. The directives of one command share it. */
	EndedRecords ended();

}
