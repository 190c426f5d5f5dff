package io.queuestarter.internal.spring.letters;

import java.lang.reflect.Type;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.listener.AcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.ListenerExecutionFailedException;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.converter.RecordMessageConverter;
import org.springframework.messaging.Message;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.QueueDeadLetter;
import io.queuestarter.internal.base.context.Clones;
import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.engine.copies.DeadLetterReason;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.handler.AnsweringHandlerMethodFactory;
import io.queuestarter.internal.engine.handler.RecordFiltering;
import io.queuestarter.internal.engine.handler.decode.OnDemandMessageConverter;
import io.queuestarter.internal.engine.handler.decode.PortableConverter;
import io.queuestarter.internal.engine.handler.decode.PreparedMethod;
import io.queuestarter.internal.engine.handler.decode.RecordDecoder;
import io.queuestarter.internal.engine.handler.decode.Signature;
import io.queuestarter.internal.engine.handler.decode.SinglePayload;
import io.queuestarter.internal.engine.handler.decode.type.TypeRule;
import io.queuestarter.internal.spring.listener.BoundQueue;
import io.queuestarter.internal.spring.listener.definition.QueueDefinition;

/**
 * Calls one {@code @QueueDeadLetterListener} method for a dead letter. The payload is
 * decoded as the source queue, which wrote the letter, decoded the record. If the payload
 * cannot be read, the method is called with {@code null} instead. <em>Thread-safe.</em>
 */
final class LetterCall implements AcknowledgingConsumerAwareMessageListener<Object, Object> {

	private static final Logger LOGGER = LoggerFactory.getLogger(LetterCall.class);

	private final BoundQueue sourceQueue;

	private final InvocableHandlerMethod method;

	private final @Nullable Type payload;

	private final RecordDecoder decoder;

	private final RecordMessageConverter converter;

	private final LogLimit unreadableWarnings;

	/** Letters that are being decoded, or whose attempt was cut off while decoding. */
	private final Set<Delivery> hanging = Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

	/**
	 * Builds the message of a call without payload, because the application's converter
	 * may refuse a record without a value.
	 */
	private final RecordMessageConverter headersConverter = new OnDemandMessageConverter(null);

	LetterCall(LetterMethod listener, BoundQueue sourceQueue, String lane) {
		this.sourceQueue = sourceQueue;
		this.payload = listener.signature().payload();
		this.converter = OnDemandMessageConverter.withRule(sourceQueue.converter(),
				SingletonSupplier
					.of(() -> new TypeRule(sourceQueue.types().get(), List.of(listener.signature().valueType()),
							!sourceQueue.takes(Signature.classOf(this.payload))))::obtain);
		this.decoder = sourceQueue.decoders()
			.apply("letters of " + lane,
					listener.signature().isBinary() && sourceQueue.converter() instanceof OnDemandMessageConverter);
		this.method = new PreparedMethod(
				new AnsweringHandlerMethodFactory(sourceQueue.beans().handlerMethods(),
						sourceQueue.beans().transactions())
					.createInvocableHandlerMethod(listener.bean(), listener.invocable()),
				null, SinglePayload.of(listener.signature(), sourceQueue.beans().values()),
				sourceQueue.beans().validation(), false);
		this.unreadableWarnings = new LogLimit(sourceQueue.queue().time()::nanoTime);
	}

	@Override
	public void onMessage(ConsumerRecord<Object, Object> bytes, @Nullable Acknowledgment acknowledgment,
			@Nullable Consumer<?, ?> consumer) {
		Attempt attempt = (Attempt) Objects.requireNonNull(acknowledgment);
		try {
			call(attempt, DeadLetter.of(attempt.record()));
		}
		catch (Exception ex) {
			throw new ListenerExecutionFailedException("Dead-letter listener failed", ex);
		}
	}

	private void call(Attempt attempt, DeadLetter letter) throws Exception {
		// Do not decode a record whose decoding may have killed the process. Nor decode
		// it if it was dead-lettered for timeouts, and its decoding has already hung
		// here too.
		boolean mayDecode = !DeadLetterReason.CRASH.tag().equals(letter.reason())
				&& !(DeadLetterReason.TIMEOUT.tag().equals(letter.reason())
						&& this.hanging.contains(attempt.delivery()));
		ConsumerRecord<byte[], byte[]> withoutValue = original(letter, null);
		QueueDeadLetter facts = StoredLetter.of(letter, mayDecode ? keyOf(withoutValue, attempt, letter) : null,
				attempt.lane(), this.sourceQueue.queue());
		if (mayDecode && this.payload != null && letter.record().value() != null) {
			try {
				this.method.invoke(decodeTrackingHangs(attempt, () -> withPayload(letter)), facts, attempt);
				return;
			}
			catch (Exception ex) {
				if (!isUnreadable(ex, attempt, letter)) {
					throw ex;
				}
			}
		}
		this.method.invoke(PortableConverter.call(this.headersConverter, Clones.of(withoutValue), null, null, null),
				facts, attempt);
	}

	private @Nullable Object keyOf(ConsumerRecord<byte[], byte[]> withoutValue, Attempt attempt, DeadLetter letter) {
		try {
			return decodeTrackingHangs(attempt, () -> this.decoder.decode(withoutValue, null)).key();
		}
		catch (RuntimeException ex) {
			if (!isUnreadable(ex, attempt, letter)) {
				throw ex;
			}
			return null;
		}
	}

	private <T> T decodeTrackingHangs(Attempt attempt, Supplier<T> decoding) {
		this.hanging.add(attempt.delivery());
		try {
			return decoding.get();
		}
		catch (StackOverflowError ex) {
			throw new MessageConversionException("The record is nested too deeply", ex);
		}
		finally {
			if (!attempt.isCutOff()) {
				this.hanging.remove(attempt.delivery());
			}
		}
	}

	private Message<?> withPayload(DeadLetter letter) {
		ConsumerRecord<Object, Object> decoded = this.decoder.decode(original(letter, letter.record().value()), null);
		Iterator<ConsumerRecord<Object, Object>> changed = this.sourceQueue.interceptors()
			.apply(RecordFiltering.asPollResult(decoded), false)
			.iterator();
		return PortableConverter.call(this.converter, changed.hasNext() ? changed.next() : decoded, null, null,
				this.payload);
	}

	/**
	 * Whether an error means that the record cannot be read, and not that the method
	 * failed. Warns if the source queue could read the record, because the method then
	 * probably takes the wrong type.
	 */
	private boolean isUnreadable(Throwable error, Attempt attempt, DeadLetter letter) {
		if (attempt.isCalled() || attempt.isDecided()
				|| !this.sourceQueue.queue().settings().retry().rule().classifier().isCausedByRecord(error)) {
			return false;
		}
		if (Stream.of(DeadLetterReason.UNDECODABLE, DeadLetterReason.UNPROCESSABLE)
			.noneMatch((reason) -> reason.tag().equals(letter.reason()))) {
			this.unreadableWarnings.warn(LOGGER, "{} gets no payload for {}: {}",
					QueueDefinition.nameOf(this.method.getMethod()), attempt.delivery(), Errors.describe(error));
		}
		return true;
	}

	/** Restores the record with its original topic, which a schema registry may need. */
	@SuppressWarnings("NullAway")
	private static ConsumerRecord<byte[], byte[]> original(DeadLetter letter, byte @Nullable [] value) {
		ConsumerRecord<byte[], byte[]> record = Origin.restore(letter.record());
		return new ConsumerRecord<>(Objects.requireNonNullElse(letter.originTopic(), record.topic()),
				record.partition(), record.offset(), record.timestamp(), record.timestampType(),
				record.serializedKeySize(), (value != null) ? value.length : -1, record.key(), value, record.headers(),
				record.leaderEpoch());
	}

}
