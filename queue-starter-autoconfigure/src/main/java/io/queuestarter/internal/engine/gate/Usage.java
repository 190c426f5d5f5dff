package io.queuestarter.internal.engine.gate;

/**
 * What the scopes of a lane use, for the limits that count slots. The numbers are exact
 * under the dispatcher's lock, and may be outdated elsewhere.
 */
public interface Usage {

	/** The slots that the lane may use. */
	int limit();

	/** The slots that the records of a scope have. */
	int slotsOf(Scope scope);

	/** The slots that the records of a {@linkplain Line#kind() kind} have. */
	int slotsOfKind(Object kind);

	/** Whether records of a scope wait for a slot, unless their partition is paused. */
	boolean hasWaiting(Scope scope);

}
