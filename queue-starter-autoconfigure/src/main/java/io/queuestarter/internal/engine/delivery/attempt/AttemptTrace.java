package io.queuestarter.internal.engine.delivery.attempt;

import java.util.Objects;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * What logs and observations learn about one {@link Attempt}: its outcome, and what may
 * explain a failure. It passes the outcome to the {@link AttemptScope}.
 * <em>Thread-safe.</em>
 */
public final class AttemptTrace {

	/** Volatile; set by the worker before the handler is called. */
	private volatile @Nullable AttemptScope scope;

	/** Volatile; set once, by the deciding thread. */
	private volatile @Nullable AttemptOutcome outcome;

	/** Set by the worker before the handler runs. */
	private Diagnosis diagnosis = Diagnosis.NONE;

	/** Set by the worker before the handler runs. */
	private @Nullable Class<?> keyClass;

	/** Set by the worker before the handler runs. */
	private @Nullable Class<?> valueClass;

	/**
	 * Attaches the logging and observation scope. Worker thread only, once.
	 * @param attemptScope the scope; notified at once if the attempt already has an
	 * outcome
	 */
	public void attachScope(AttemptScope attemptScope) {
		this.scope = attemptScope;
		AttemptOutcome concluded = this.outcome;
		if (concluded != null) {
			attemptScope.concluded(concluded, null);
		}
	}

	/**
	 * Records the outcome of the attempt. Called by the thread that decides the result;
	 * only the first outcome counts.
	 * @param error the failure, or {@code null}
	 */
	public void concluded(AttemptOutcome attemptOutcome, @Nullable Throwable error) {
		if (this.outcome == null) {
			this.outcome = attemptOutcome;
			scope().concluded(attemptOutcome, error);
		}
	}

	public Diagnosis diagnosis() {
		return this.diagnosis;
	}

	public void setDiagnosis(Diagnosis diagnosis) {
		this.diagnosis = diagnosis;
	}

	/** Notes the classes that the deserializers have created, and returns the record. */
	public ConsumerRecord<Object, Object> decodedAs(ConsumerRecord<Object, Object> decoded) {
		this.keyClass = (decoded.key() != null) ? decoded.key().getClass() : null;
		this.valueClass = (decoded.value() != null) ? decoded.value().getClass() : null;
		return decoded;
	}

	/** The class of the deserialized key, or null if there is none. */
	public @Nullable Class<?> keyClass() {
		return this.keyClass;
	}

	/** The class of the deserialized value, or null if there is none. */
	public @Nullable Class<?> valueClass() {
		return this.valueClass;
	}

	AttemptScope scope() {
		return Objects.requireNonNullElse(this.scope, AttemptScope.NONE);
	}

	boolean hasEndedWithoutSuccess() {
		AttemptOutcome decided = this.outcome;
		return decided != null && decided != AttemptOutcome.ACKED;
	}

}
