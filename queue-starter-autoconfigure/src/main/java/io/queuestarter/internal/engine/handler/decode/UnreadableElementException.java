package io.queuestarter.internal.engine.handler.decode;

import java.util.function.Supplier;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.kafka.support.converter.ConversionException;

/**
 * Names the record of a batch whose value cannot be converted. The handler was not
 * called, so the other records run again, together.
 */
@SuppressWarnings("serial") // Never leaves its worker thread
public final class UnreadableElementException extends ConversionException {

	private final ConsumerRecord<?, ?> element;

	private final ConversionException failure;

	private UnreadableElementException(ConsumerRecord<?, ?> element, ConversionException failure) {
		super("The batch has an unreadable record", failure);
		this.element = element;
		this.failure = failure;
	}

	/** Converts one record of a batch, and names it if that fails. */
	public static <T> T naming(ConsumerRecord<?, ?> element, Supplier<T> conversion) {
		try {
			return conversion.get();
		}
		catch (ConversionException ex) {
			throw new UnreadableElementException(element, ex);
		}
	}

	public ConsumerRecord<?, ?> element() {
		return this.element;
	}

	public ConversionException failure() {
		return this.failure;
	}

}
