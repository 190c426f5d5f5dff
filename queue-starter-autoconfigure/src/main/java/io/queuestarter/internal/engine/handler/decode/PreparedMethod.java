package io.queuestarter.internal.engine.handler.decode;

import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.converter.ConversionException;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;

/**
 * Wraps a handler method, and does to its arguments what Spring's resolvers do not: it
 * converts the values of {@code ConsumerRecord}s, refuses several objects for one,
 * validates the payloads inside containers, and removes an {@link Acknowledgment} for
 * which the queue would not wait. <em>Thread-safe.</em>
 */
public final class PreparedMethod extends InvocableHandlerMethod {

	private final InvocableHandlerMethod delegate;

	private final @Nullable TypedRecords records;

	private final @Nullable SinglePayload single;

	private final List<ElementValidation> validations;

	private final boolean isBatch;

	/** Null if the method takes an {@code Acknowledgment}. */
	private final @Nullable AcknowledgmentHeader unawaited;

	/**
	 * Wraps a method.
	 * @param records converts its {@code ConsumerRecord}s, or {@code null}
	 * @param single guards a parameter for one object, or {@code null}
	 * @param isBatch whether its list has one element for each record of a call, in their
	 * order
	 */
	public PreparedMethod(InvocableHandlerMethod delegate, @Nullable TypedRecords records,
			@Nullable SinglePayload single, @Nullable PayloadValidation validation, boolean isBatch) {
		super(delegate);
		this.delegate = delegate;
		this.records = records;
		this.single = single;
		this.validations = (validation != null) ? validation.ofElements(delegate) : List.of();
		this.isBatch = isBatch;
		this.unawaited = List.of(delegate.getMethod().getParameterTypes()).contains(Acknowledgment.class) ? null
				: new AcknowledgmentHeader(delegate.getMethod());
	}

	@Override
	public @Nullable Object invoke(Message<?> message, @Nullable Object... providedArgs) throws Exception {
		if (this.records != null) {
			this.records.convert(providedArgs, message);
		}
		if (this.single != null) {
			this.single.check(message.getPayload());
		}
		for (ElementValidation validation : this.validations) {
			validation.check(message, providedArgs, this.isBatch);
		}
		return this.delegate.invoke((this.unawaited != null) ? this.unawaited.removeFrom(message) : message,
				providedArgs);
	}

	/**
	 * Names the records of a batch that have failed validation. The handler was not
	 * called, so the other records run again.
	 */
	@SuppressWarnings("serial") // Never leaves its worker thread
	public static final class InvalidRecordsException extends ConversionException {

		private final Map<Integer, Throwable> failures;

		InvalidRecordsException(Map<Integer, Throwable> failures) {
			super("The batch has invalid records at " + failures.keySet(), null);
			this.failures = failures;
		}

		/** The failures by the index of their record. */
		public Map<Integer, Throwable> failures() {
			return this.failures;
		}

	}

}
