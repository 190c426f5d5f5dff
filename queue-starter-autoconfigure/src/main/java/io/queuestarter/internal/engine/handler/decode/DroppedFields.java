package io.queuestarter.internal.engine.handler.decode;

import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.engine.handler.decode.FieldComparison.Mistake;

/**
 * Checks the first records of each topic and type for fields that the mapper drops by
 * mistake, and warns once of each. The check never fails or changes a record.
 * <em>Thread-safe.</em>
 */
public final class DroppedFields {

	private static final Logger LOGGER = LoggerFactory.getLogger(DroppedFields.class);

	private static final int BYTES_PER_TYPE = 1_000_000;

	/**
	 * A smaller record counts as this large, so at most 100 records of a type are
	 * checked.
	 */
	private static final int SMALL_BYTES = BYTES_PER_TYPE / 100;

	/** A larger record is not checked, because its tree would need too much memory. */
	private static final int MAX_BYTES = 2 * BYTES_PER_TYPE;

	private static final int MAX_LISTED = 10;

	private final JsonType.Source mapper;

	private final Map<Source, AtomicInteger> bytesLeft = new ConcurrentHashMap<>();

	@GuardedBy("this")
	private final Set<String> warned = new HashSet<>();

	public DroppedFields(JsonType.Source mapper) {
		this.mapper = mapper;
	}

	/** Checks a record that was read. Each subtype counts its own first records. */
	void check(String topic, byte[] json, Type declared, Object payload) {
		Class<?> actual = payload.getClass();
		if (isAmongFirst(json, new Source(topic, (declared instanceof Class) ? actual : declared))) {
			warn(topic, find(json, declared, actual));
		}
	}

	/**
	 * Checks a record that could not be read. A small one is always checked, so that each
	 * dead letter has the hint.
	 * @return the hint, or null
	 */
	@Nullable String explain(String topic, byte[] json, Type type) {
		List<Mistake> mistakes = (json.length <= SMALL_BYTES || isAmongFirst(json, new Source(topic, type)))
				? find(json, type, null) : List.of();
		warn(topic, mistakes);
		return mistakes.isEmpty() ? null : describe(topic, mistakes);
	}

	private boolean isAmongFirst(byte[] json, Source source) {
		AtomicInteger left = this.bytesLeft.get(source);
		if (left == null) {
			left = this.bytesLeft.computeIfAbsent(source, (key) -> new AtomicInteger(BYTES_PER_TYPE));
		}
		return left.get() > 0 && json.length <= MAX_BYTES && left.getAndAdd(-Math.max(json.length, SMALL_BYTES)) > 0;
	}

	private List<Mistake> find(byte[] json, Type declared, @Nullable Class<?> actual) {
		try {
			JsonType type = this.mapper.typeOf(declared);
			// The JSON does not name a subtype that is deduced or the default.
			return FieldComparison.of(this.mapper.parse(json),
					(actual != null && type.typeId() != null) ? this.mapper.typeOf(actual) : type);
		}
		catch (Exception | LinkageError | StackOverflowError ex) {
			LOGGER.debug("Could not check the JSON of {} for dropped fields", declared.getTypeName(), ex);
			return List.of();
		}
	}

	private void warn(String topic, List<Mistake> mistakes) {
		List<Mistake> unreported = new ArrayList<>();
		// Otherwise parallel records would split one warning between them.
		synchronized (this) {
			for (Mistake mistake : mistakes) {
				if (this.warned.add(topic + " " + mistake.subject())) {
					unreported.add(mistake);
				}
			}
		}
		if (!unreported.isEmpty()) {
			LOGGER.warn("{}", describe(topic, unreported));
		}
	}

	private static String describe(String topic, List<Mistake> mistakes) {
		return "JSON from topic '" + topic + "' is misread: "
				+ mistakes.stream().limit(MAX_LISTED).map(Mistake::fact).collect(Collectors.joining("; "))
				+ ((mistakes.size() > MAX_LISTED) ? "; and " + (mistakes.size() - MAX_LISTED) + " more" : "") + ". "
				+ mistakes.get(0).cure();
	}

	private record Source(String topic, Type type) {
	}

}
