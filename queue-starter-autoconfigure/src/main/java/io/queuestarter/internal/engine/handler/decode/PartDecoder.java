package io.queuestarter.internal.engine.handler.decode;

import java.lang.ref.WeakReference;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.UUIDDeserializer;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.core.log.LogAccessor;
import org.springframework.kafka.support.KafkaUtils;
import org.springframework.kafka.support.serializer.ErrorHandlingDeserializer;
import org.springframework.kafka.support.serializer.SerializationUtils;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.QueueException;
import io.queuestarter.handler.UndecodableRecordException;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.reflect.PrivateField;

/**
 * Deserializes one part of records, either their keys or their values, on worker threads.
 * Kafka deserializers need not be thread-safe, so an instance is used by one thread at a
 * time, unless it is known to be stateless. <em>Thread-safe.</em>
 */
public final class PartDecoder {

	private static final LogAccessor LOGGER = new LogAccessor(PartDecoder.class);

	private static final String ARRAY_TOO_LARGE = "Requested array size exceeds VM limit";

	/** Kafka's own deserializers without state, which threads may share. */
	private static final Set<Class<?>> STATELESS = Set.of(ByteArrayDeserializer.class, StringDeserializer.class,
			LongDeserializer.class, IntegerDeserializer.class, UUIDDeserializer.class);

	/** Kafka's own deserializers whose result does not refer to their array. */
	private static final Set<Class<?>> READERS = Set.of(StringDeserializer.class, LongDeserializer.class,
			IntegerDeserializer.class, UUIDDeserializer.class);

	/**
	 * The pool of each deserializer instance that the application has supplied. It is
	 * static, because several queues and lanes may use the same instance.
	 */
	private static final Map<Deserializer<?>, WeakReference<Deserializers>> SHARED = new WeakHashMap<>();

	private final String part;

	private final String exceptionHeader;

	private final Deserializer<?> first;

	/**
	 * Null if the deserializer is stateless, so that all threads use the first instance.
	 */
	private final @Nullable Deserializers instances;

	private final boolean isUtf8;

	/**
	 * Whether the deserializer is known neither to change its array nor to pass it on.
	 * Any other gets a copy, because retries and dead letters need the polled bytes.
	 */
	private final boolean onlyReads;

	/** Null unless the bytes are for one of Spring Kafka's JSON deserializers. */
	private final @Nullable SpringJson json;

	/** The deserializer that reads the bytes for each instance. */
	private final Map<Deserializer<?>, Object> readers = new ConcurrentHashMap<>();

	private PartDecoder(String part, Deserializer<?> first, Supplier<Deserializers> instances) {
		this.part = part;
		this.exceptionHeader = part.equals("key") ? KafkaUtils.KEY_DESERIALIZER_EXCEPTION_HEADER
				: KafkaUtils.VALUE_DESERIALIZER_EXCEPTION_HEADER;
		this.first = first;
		this.instances = STATELESS.contains(first.getClass()) ? null : instances.get();
		this.json = SpringJson
			.of(ReflectionUtils.findMethod(readingClass(), "deserialize", String.class, Headers.class, byte[].class));
		this.onlyReads = READERS.contains(first.getClass())
				|| (this.json != null && TrailingText.isSpringsReader(first.getClass()));
		// The deserializer has no getter for its encoding.
		this.isUtf8 = uses(StringDeserializer.class)
				&& "€".equals(first.deserialize("", "€".getBytes(StandardCharsets.UTF_8)));
	}

	/**
	 * Creates a decoder that adds deserializer instances if a single instance is too
	 * slow.
	 * @param part "key" or "value"
	 * @param supplier creates a configured instance
	 */
	public static PartDecoder pooled(String part, Supplier<Deserializer<?>> supplier) {
		Deserializer<?> first = supplier.get();
		return new PartDecoder(part, first, () -> new Deserializers(first, supplier));
	}

	/**
	 * Creates a decoder with one instance, used by one thread at a time.
	 * @param part "key" or "value"
	 */
	public static PartDecoder single(String part, Deserializer<?> deserializer) {
		return new PartDecoder(part, deserializer, () -> shared(deserializer));
	}

	/** Whether both decoders call the same deserializer instance. */
	boolean sharesInstanceWith(PartDecoder other) {
		return this.first == other.first;
	}

	/**
	 * Returns a decoder with a new instance of Kafka's deserializer for numbers or UUIDs,
	 * or null for any other deserializer.
	 */
	@Nullable PartDecoder newSimpleDecoder() {
		return (uses(LongDeserializer.class) || uses(IntegerDeserializer.class) || uses(UUIDDeserializer.class))
				? single(this.part, BeanUtils.instantiateClass(this.first.getClass())) : null;
	}

	/**
	 * The class that reads the bytes, also inside an {@code ErrorHandlingDeserializer}.
	 */
	Class<?> readingClass() {
		return readerIn(this.first).getClass();
	}

	private static Object readerIn(Deserializer<?> deserializer) {
		Object wrapped = (deserializer instanceof ErrorHandlingDeserializer
				&& PrivateField.WRAPPED_DESERIALIZER.find().isPresent())
						? PrivateField.WRAPPED_DESERIALIZER.of(deserializer) : null;
		return (wrapped != null) ? wrapped : deserializer;
	}

	/** Whether the deserializer is of exactly this class. */
	public boolean uses(Class<?> type) {
		return this.first.getClass() == type;
	}

	/**
	 * Throws if a JSON deserializer could read only the beginning of a key or value.
	 */
	void refuseTrailingText(byte @Nullable [] data) {
		if (this.json != null && data != null) {
			TrailingText.refuse(this.part, data);
		}
	}

	/** Whether it only decodes UTF-8 to a string. */
	boolean isUtf8() {
		return this.isUtf8;
	}

	private static Deserializers shared(Deserializer<?> deserializer) {
		synchronized (SHARED) {
			WeakReference<Deserializers> known = SHARED.get(deserializer);
			Deserializers instances = (known != null) ? known.get() : null;
			if (instances == null) {
				instances = new Deserializers(deserializer, null);
				SHARED.put(deserializer, new WeakReference<>(instances));
			}
			return instances;
		}
	}

	/**
	 * Deserializes a key or a value. As in Kafka's consumer, no deserializer sees {@code
	 * null}.
	 * @param isPlain whether the failure of an {@code ErrorHandlingDeserializer} stays in
	 * its header, as for a plain listener, instead of being thrown
	 * @param correctsNames whether a JSON deserializer also reads misnamed fields
	 */
	@Nullable Object decode(String topic, Headers headers, byte @Nullable [] data, boolean isPlain, boolean correctsNames) {
		Header before = headers.lastHeader(this.exceptionHeader);
		Object decoded = deserialize(topic, headers, data, correctsNames);
		// An ErrorHandlingDeserializer returns null and puts its exception into a header.
		Header after = (decoded == null && !isPlain) ? headers.lastHeader(this.exceptionHeader) : null;
		if (after != null && after != before) {
			Throwable cause = SerializationUtils.byteArrayToDeserializationException(LOGGER, after);
			throw new UndecodableRecordException(this.part, this.first.getClass().getName(), cause);
		}
		return decoded;
	}

	private @Nullable Object deserialize(String topic, Headers headers, byte @Nullable [] data, boolean correctsNames) {
		if (data == null || this.instances == null) {
			return (data != null) ? decode(this.first, topic, headers, data) : null;
		}
		Deserializer<?> deserializer = take(this.instances);
		long start = TimeSource.SYSTEM.nanoTime();
		try {
			byte[] bytes = (correctsNames && this.json != null)
					? this.json.forDeserializer(this.readers.computeIfAbsent(deserializer, PartDecoder::readerIn),
							this.part, topic, headers, data)
					: data;
			return decode(deserializer, topic, headers, bytes);
		}
		finally {
			this.instances.giveBack(deserializer, TimeSource.SYSTEM.nanoTime() - start);
		}
	}

	private Deserializer<?> take(Deserializers from) {
		try {
			return from.take();
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new QueueException("Interrupted while waiting for the deserializer of the " + this.part, ex);
		}
	}

	private @Nullable Object decode(Deserializer<?> deserializer, String topic, Headers headers, byte[] data) {
		try {
			return deserializer.deserialize(topic, headers, this.onlyReads ? data : data.clone());
		}
		catch (Exception ex) {
			throw new UndecodableRecordException(this.part, deserializer.getClass().getName(), ex);
		}
		catch (OutOfMemoryError ex) {
			// A corrupt length field requests an impossible array size. The record is at
			// fault, not the memory.
			if (String.valueOf(ex.getMessage()).startsWith(ARRAY_TOO_LARGE)) {
				throw new UndecodableRecordException(this.part, deserializer.getClass().getName(),
						new IllegalArgumentException(ARRAY_TOO_LARGE));
			}
			throw ex;
		}
	}

}
