package io.queuestarter.internal.engine.handler.decode;

import java.io.ByteArrayOutputStream;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.text.Format;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;

import org.apache.kafka.common.serialization.Deserializer;
import org.jspecify.annotations.Nullable;
import org.springframework.objenesis.SpringObjenesis;
import org.springframework.util.ReflectionUtils;

/**
 * Copies a deserializer instance field by field, with its settings, delegates and
 * buffers. A constructor would not do, because the application may have configured the
 * instance in any way. What this class does not understand, it refuses. A copy owns no
 * resources, and must not be closed. <em>Not thread-safe.</em>
 */
final class DeserializerCopy {

	/** More objects suggest that a field leads to the rest of the application. */
	private static final int MAX_OBJECTS = 1000;

	private static final int MAX_ARRAY_LENGTH = 4 * ContentDecoder.MAX_BYTES;

	private static final Set<Class<?>> COLLECTIONS = Set.of(ArrayList.class, LinkedList.class, ArrayDeque.class,
			HashSet.class, LinkedHashSet.class, CopyOnWriteArrayList.class, ConcurrentLinkedQueue.class, HashMap.class,
			LinkedHashMap.class, ConcurrentHashMap.class);

	/** By their originals. */
	private final IdentityHashMap<Object, Object> copies = new IdentityHashMap<>();

	private final SpringObjenesis instances = new SpringObjenesis();

	private int objects;

	private DeserializerCopy() {
	}

	/**
	 * Copies a deserializer that no other thread is using.
	 * @throws UnsupportedOperationException with the reason, if no safe copy is possible
	 */
	static Deserializer<?> of(Deserializer<?> original) {
		try {
			return (Deserializer<?>) Objects.requireNonNull(new DeserializerCopy().copy(original));
		}
		catch (UnsupportedOperationException ex) {
			throw ex;
		}
		catch (ReflectiveOperationException | RuntimeException | LinkageError ex) {
			throw new UnsupportedOperationException("copying has failed with " + ex.getClass().getName(), ex);
		}
	}

	private @Nullable Object copy(@Nullable Object value) throws ReflectiveOperationException {
		if (value == null || (!(value instanceof Deserializer) && SharedValues.isThreadSafe(value.getClass()))) {
			return value;
		}
		Class<?> type = value.getClass();
		boolean isOpen = !type.isArray() && !type.getName().startsWith("java.")
				&& type.getModule().isOpen(type.getPackageName(), getClass().getModule());
		if (isOpen) {
			checkStaticFields(type.isHidden() ? type.getNestHost() : type);
		}
		if (this.copies.containsKey(value)) {
			return this.copies.get(value);
		}
		if (++this.objects > MAX_OBJECTS) {
			throw new UnsupportedOperationException("it refers to more than " + MAX_OBJECTS + " objects");
		}
		return remember(value, isOpen ? copyFields(value) : copyBuiltIn(value));
	}

	private <T> T remember(Object original, T copy) {
		this.copies.put(original, copy);
		return copy;
	}

	/** The classes of Kafka and Spring are made for one instance in each consumer. */
	private void checkStaticFields(Class<?> type) throws IllegalAccessException {
		for (Field field : SharedValues.fieldsOf(type, true)) {
			if (field.isSynthetic() || !field.trySetAccessible()) {
				continue;
			}
			Object value = field.get(null);
			String owner = field.getDeclaringClass().getName();
			boolean isSafe = (field.getModifiers() & (Modifier.FINAL | Modifier.VOLATILE)) != 0
					&& SharedValues.isSafeAsStatic(value);
			if (!isSafe && !owner.startsWith("org.springframework.") && !owner.startsWith("org.apache.kafka.")) {
				throw new UnsupportedOperationException(
						"the static field " + owner + "." + field.getName() + " may not be thread-safe");
			}
			// Constants stay the same objects, because code may compare them with ==.
			if (isSafe && value != null && !(value instanceof Deserializer)) {
				remember(value, value);
			}
		}
	}

	private Object copyFields(Object value) throws ReflectiveOperationException {
		Class<?> type = value.getClass();
		List<Field> fields = SharedValues.fieldsOf(type, false);
		if (mayOwnResource(value) || !fields.stream().allMatch(Field::trySetAccessible)) {
			throw refusal(value);
		}
		if (type.isRecord() || type.isHidden()) {
			return construct(value, fields);
		}
		Object copy = remember(value, this.instances.newInstance(type));
		for (Field field : fields) {
			field.set(copy, copy(field.get(value)));
		}
		return copy;
	}

	/** Only their constructors can set the fields of records and lambdas. */
	private Object construct(Object value, List<Field> fields) throws ReflectiveOperationException {
		List<@Nullable Object> arguments = new ArrayList<>();
		for (Field field : fields) {
			arguments.add(copy(field.get(value)));
		}
		Class<?>[] types = fields.stream().map(Field::getType).toArray(Class<?>[]::new);
		Object copy = ReflectionUtils.accessibleConstructor(value.getClass(), types).newInstance(arguments.toArray());
		for (int index = 0; index < types.length; index++) {
			// The constructor of a record may change its arguments a second time.
			if (!Objects.deepEquals(fields.get(index).get(copy), arguments.get(index))) {
				throw refusal(value);
			}
		}
		return copy;
	}

	/** For example, a number may be the address of native memory. */
	private static boolean mayOwnResource(Object value) {
		return (value instanceof AutoCloseable && !(value instanceof Deserializer)) || Stream
			.of(ReflectionUtils.getAllDeclaredMethods(value.getClass()))
			.filter((method) -> method.getDeclaringClass() != Object.class)
			.anyMatch((method) -> Modifier.isNative(method.getModifiers()) || method.getName().equals("finalize"));
	}

	/** Copies an array, or an object of the JDK, whose fields are not accessible. */
	private Object copyBuiltIn(Object value) throws ReflectiveOperationException {
		if (value.getClass().isArray() && Array.getLength(value) <= MAX_ARRAY_LENGTH) {
			return copyArray(value);
		}
		if (COLLECTIONS.contains(value.getClass())) {
			return copyElements(value, value.getClass().getConstructor().newInstance());
		}
		if (SharedValues.isFixedCollection(value)) {
			Object collection = (value instanceof Set) ? new LinkedHashSet<>() : new ArrayList<>();
			return copyElements(value, (value instanceof Map) ? new LinkedHashMap<>() : collection);
		}
		return switch (value.getClass().getName()) {
			case "java.lang.Object" -> new Object();
			case "java.lang.StringBuilder" -> new StringBuilder((StringBuilder) value);
			case "java.io.ByteArrayOutputStream" -> {
				ByteArrayOutputStream copy = new ByteArrayOutputStream();
				copy.writeBytes(((ByteArrayOutputStream) value).toByteArray());
				yield copy;
			}
			case "java.text.SimpleDateFormat", "java.text.DecimalFormat" -> ((Format) value).clone();
			case "java.util.Optional" -> Optional.ofNullable(copy(((Optional<?>) value).orElse(null)));
			case "java.util.concurrent.ConcurrentHashMap$KeySetView" ->
				copyElements(value, ConcurrentHashMap.newKeySet());
			case "java.util.concurrent.atomic.AtomicBoolean" -> new AtomicBoolean(((AtomicBoolean) value).get());
			case "java.util.concurrent.atomic.AtomicInteger" -> new AtomicInteger(((AtomicInteger) value).get());
			case "java.util.concurrent.atomic.AtomicLong" -> new AtomicLong(((AtomicLong) value).get());
			case "java.util.concurrent.atomic.AtomicReference" ->
				new AtomicReference<@Nullable Object>(copy(((AtomicReference<?>) value).get()));
			case "java.util.concurrent.locks.ReentrantLock" -> new ReentrantLock();
			default -> throw refusal(value);
		};
	}

	private Object copyArray(Object array) throws ReflectiveOperationException {
		int length = Array.getLength(array);
		Object copy = remember(array, Array.newInstance(array.getClass().getComponentType(), length));
		System.arraycopy(array, 0, copy, 0, length);
		if (array instanceof Object[] elements) {
			for (int index = 0; index < length; index++) {
				Array.set(copy, index, copy(elements[index]));
			}
		}
		return copy;
	}

	@SuppressWarnings("unchecked")
	private Object copyElements(Object source, Object target) throws ReflectiveOperationException {
		remember(source, target);
		if (source instanceof Map<?, ?> map) {
			for (Map.Entry<?, ?> entry : map.entrySet()) {
				((Map<@Nullable Object, @Nullable Object>) target).put(copy(entry.getKey()), copy(entry.getValue()));
			}
		}
		else {
			for (Object element : (Collection<?>) source) {
				((Collection<@Nullable Object>) target).add(copy(element));
			}
		}
		return target;
	}

	private static UnsupportedOperationException refusal(Object value) {
		return new UnsupportedOperationException("it refers to a " + value.getClass().getTypeName());
	}

}
