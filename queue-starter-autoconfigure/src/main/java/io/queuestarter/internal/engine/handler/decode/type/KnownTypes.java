package io.queuestarter.internal.engine.handler.decode.type;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.ConcurrentLruCache;
import org.springframework.util.PatternMatchUtils;

import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.base.log.Text;

/**
 * Finds the class for a record's type header. It loads only classes in trusted packages:
 * those that Spring's JSON deserializer would trust, and those of the handler's
 * parameters. <em>Thread-safe.</em>
 */
final class KnownTypes {

	private static final Logger LOGGER = LoggerFactory.getLogger(KnownTypes.class);

	/** Limits the memory, because senders choose the names freely. */
	private static final int MAX_CACHED = 1000;

	private static final int MAX_NAME_LENGTH = 500;

	/** Senders choose the names, so there may be any number of unknown ones. */
	private static final int MAX_WARNINGS = 20;

	private static final List<String> GENERAL_PACKAGES = List.of("java.", "kotlin.", "tools.jackson.",
			"com.fasterxml.jackson.", "com.google.common.collect.");

	private static final ClassValue<Boolean> IS_GENERAL = new ClassValue<>() {

		@Override
		protected Boolean computeValue(Class<?> type) {
			return isGeneral(type.getPackageName() + ".");
		}

	};

	private static final List<Class<?>> CONTAINERS = List.of(Map.class, Set.class, List.class);

	private final TypeSettings settings;

	private final List<Class<?>> parameters;

	private final String[] trustedPackages;

	private final @Nullable SentType defaultType;

	private final ConcurrentLruCache<String, SentType> cache = new ConcurrentLruCache<>(MAX_CACHED, this::find);

	private final Set<String> warned = ConcurrentHashMap.newKeySet();

	KnownTypes(TypeSettings settings, List<Class<?>> parameters) {
		this.settings = settings;
		this.parameters = parameters;
		List<Class<?>> own = new ArrayList<>(parameters);
		own.addAll(settings.mapping().classes().values());
		Class<?> fallback = settings.defaultType();
		if (fallback != null) {
			own.add(fallback);
		}
		List<String> packages = new ArrayList<>(List.of("java.lang", "java.util"));
		packages.addAll(settings.trustedPackages());
		own.stream()
			.filter((type) -> !isGeneral(type))
			.map(Class::getPackageName)
			.forEach((name) -> packages.addAll(List.of(name, name + ".*")));
		this.trustedPackages = packages.toArray(String[]::new);
		this.defaultType = (fallback != null) ? new SentType(fallback.getName(), fallback, true) : null;
	}

	/**
	 * Whether a class says nothing about the kind of message, as a map or a JSON tree.
	 */
	static boolean isGeneral(Class<?> type) {
		return IS_GENERAL.get(type);
	}

	/** As {@link #isGeneral(Class)}, for the name of a class that is not loaded. */
	static boolean isGeneral(String name) {
		return GENERAL_PACKAGES.stream().anyMatch(name.replaceFirst("^\\[++L", "")::startsWith);
	}

	/** Returns null if there is neither a header nor a default type. */
	@Nullable SentType of(Headers headers) {
		String name = this.settings.usesHeader() ? LenientHeaders.text(headers, TypeMapping.HEADER) : null;
		if (name == null || name.isBlank()) {
			return this.defaultType;
		}
		if (name.length() > MAX_NAME_LENGTH) {
			return new SentType(name.substring(0, MAX_NAME_LENGTH), null, false);
		}
		return this.cache.get(name);
	}

	/** Warns once for each type for which the application has no class. */
	void warnOfUnknown(SentType sent) {
		if (this.warned.size() < MAX_WARNINGS && this.warned.add(sent.name())) {
			LOGGER.warn(
					"Queue '{}' knows no class for the type '{}', so its handler gets these records as they are, "
							+ "not as objects. Name the class in the consumer property {}, or its package in {}",
					this.settings.queue(), Text.printable(sent.name()), TypeMapping.PROPERTY,
					TypeSettings.TRUSTED_PACKAGES);
		}
	}

	private SentType find(String name) {
		Class<?> mapped = this.settings.mapping()
			.classes()
			.getOrDefault(name, this.settings.sentMapping().classes().get(name));
		if (mapped != null) {
			return new SentType(name, mapped, false);
		}
		return new SentType(name,
				this.parameters.stream()
					.filter((type) -> type.getName().equals(name))
					.findFirst()
					.orElseGet(() -> loadTrusted(name)),
				false);
	}

	private @Nullable Class<?> loadTrusted(String name) {
		// The name of an array begins with its dimensions, as in [Lcom.acme.Trip;
		String packageName = ClassUtils.getPackageName(name).replaceFirst("^\\[++L", "");
		Class<?> type = PatternMatchUtils.simpleMatch(this.trustedPackages, packageName) ? TypeMapping.load(name)
				: null;
		return (type != null) ? readable(type) : null;
	}

	/**
	 * The class to ask the mapper for. It cannot create anonymous classes or that of
	 * {@code List.of}. Of the JDK's other classes, a record may only name values.
	 */
	private static @Nullable Class<?> readable(Class<?> type) {
		if (type.isArray()) {
			return (readable(type.getComponentType()) != null) ? type : null;
		}
		if (!type.getPackageName().startsWith("java.")) {
			return type.isAnonymousClass() ? readable(type.getSuperclass()) : type;
		}
		if (TypeMapping.isValue(type)) {
			return type;
		}
		return CONTAINERS.stream().filter((container) -> container.isAssignableFrom(type)).findFirst().orElse(null);
	}

}
