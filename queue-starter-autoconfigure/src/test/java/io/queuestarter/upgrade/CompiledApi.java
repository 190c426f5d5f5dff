package io.queuestarter.upgrade;

import java.io.IOException;
import java.io.InputStream;
import java.lang.annotation.Annotation;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Parameter;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.FieldVisitor;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.ReflectionUtils;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.QueueListener;
import io.queuestarter.setting.QueueProperties;

/**
 * The public types, class names, keys, routes, fields and headers of the version on the
 * class path, one to a line.
 */
final class CompiledApi {

	/** Types outside the public packages that the manual names, or that these need. */
	private static final Set<String> NAMED = Set.of("ContextInterceptor", "DefaultQueueObservationConvention",
			"QueueObservationContext", "QueueObservationConvention");

	private static final Map<String, String> VERBS = Map.of("ReadOperation", "GET", "WriteOperation", "POST",
			"DeleteOperation", "DELETE");

	private final Set<String> lines = new TreeSet<>();

	private CompiledApi() {
	}

	static Set<String> lines() throws IOException {
		CompiledApi api = new CompiledApi();
		for (JavaClass type : new ClassFileImporter()
			.importUrl(QueueListener.class.getProtectionDomain().getCodeSource().getLocation())) {
			if (Set.of("io.queuestarter", "io.queuestarter.test").contains(type.getPackageName())
					|| NAMED.contains(type.getSimpleName())) {
				api.addType(type.reflect());
			}
			else if (type.getPackageName().endsWith(".actuate")) {
				api.addRoutes(type.reflect());
			}
			if (hasPublicName(type)) {
				api.lines.add("name " + type.getName());
			}
			api.addHeaders(type);
		}
		try (URLClassLoader own = new URLClassLoader(
				new URL[] { QueueListener.class.getProtectionDomain().getCodeSource().getLocation() }, null);
				InputStream metadata = own.getResourceAsStream("META-INF/spring-configuration-metadata.json");
				InputStream openApi = own.getResourceAsStream("io/queuestarter/actuate/openapi.yaml")) {
			api.addKeys(JsonMapper.shared().readTree(metadata));
			api.addFields(JsonMapper.shared().valueToTree(new Yaml().load(openApi)));
		}
		return api.lines;
	}

	/**
	 * Exceptions of control and base never come from an attempt, so no dead letter names
	 * them.
	 */
	private static boolean hasPublicName(JavaClass type) {
		boolean isInDeadLetters = type.isAssignableTo(Throwable.class)
				&& !type.getName().matches("io\\.queuestarter\\.internal\\.(control|base)\\..*");
		return type.isTopLevelClass()
				&& (isInDeadLetters || Stream.of(AutoConfiguration.class, ConfigurationProperties.class, Endpoint.class)
					.anyMatch(type::isMetaAnnotatedWith));
	}

	/** {@link RunningApi} sees only the headers of a plain dead letter. */
	private void addHeaders(JavaClass type) throws IOException {
		try (InputStream file = type.getSource().orElseThrow().getUri().toURL().openStream()) {
			new ClassReader(file).accept(new ClassVisitor(SpringAsmInfo.ASM_VERSION) {

				@Override
				public FieldVisitor visitField(int access, String name, String descriptor, String signature,
						Object constant) {
					if (constant instanceof String text && text.matches("kafka_queue-[a-z-]+")) {
						CompiledApi.this.lines.add("header " + text);
					}
					return null;
				}

			}, ClassReader.SKIP_CODE);
		}
	}

	/** {@link RunningApi} sees only the fields of the answers that it gets. */
	private void addFields(JsonNode openApi) {
		openApi.at("/components/schemas")
			.properties()
			.forEach((schema) -> schema.getValue()
				.path("properties")
				.propertyNames()
				.forEach((field) -> this.lines.add("field " + schema.getKey() + "." + field)));
	}

	private void addType(Class<?> type) {
		if (!Modifier.isPublic(type.getModifiers())) {
			return;
		}
		this.lines.add("type " + type.getName());
		if (!Modifier.isFinal(type.getModifiers())) {
			this.lines.add("type " + type.getName() + " is not final");
		}
		Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
			.filter((parent) -> parent != Object.class)
			.forEach((parent) -> this.lines.add("type " + type.getName() + " is a " + parent.getName()));
		Stream.<Member[]>of(type.getDeclaredFields(), type.getDeclaredConstructors(), type.getDeclaredMethods())
			.flatMap(Stream::of)
			.filter((member) -> (member.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0
					&& !member.isSynthetic())
			.forEach((member) -> this.lines.add("member " + signature(member)));
		Stream.of(type.getMethods())
			.filter((method) -> Modifier.isAbstract(method.getModifiers()) && method.getDefaultValue() == null
					&& method.getDeclaringClass() != Annotation.class)
			.forEach((method) -> this.lines.add("required " + type.getName() + " " + signature(method)));
	}

	private static String signature(Member member) {
		if (member instanceof Field field) {
			boolean isText = Modifier.isStatic(field.getModifiers()) && field.getType() == String.class;
			return field.toGenericString() + (isText ? " = " + ReflectionUtils.getField(field, null) : "");
		}
		return ((Executable) member).toGenericString().replaceAll("(abstract|default|synchronized) ", "");
	}

	private void addRoutes(Class<?> type) {
		Endpoint endpoint = AnnotatedElementUtils.findMergedAnnotation(type, Endpoint.class);
		for (Method method : (endpoint != null) ? type.getMethods() : new Method[0]) {
			Stream.of(method.getAnnotations())
				.map((annotation) -> VERBS.get(annotation.annotationType().getSimpleName()))
				.filter(Objects::nonNull)
				.forEach((verb) -> addRoute("route " + verb + " " + endpoint.id(), List.of(method.getParameters())));
		}
	}

	private void addRoute(String start, List<Parameter> parameters) {
		String route = start + parameters.stream()
			.filter((parameter) -> parameter.isAnnotationPresent(Selector.class))
			.map((parameter) -> "/{" + parameter.getName() + "}")
			.collect(Collectors.joining());
		this.lines.add(route);
		parameters.stream()
			.filter((parameter) -> !parameter.isAnnotationPresent(Selector.class)
					&& parameter.getType() != SecurityContext.class)
			.forEach((parameter) -> this.lines.add(route + " takes " + parameter.getName()));
	}

	private void addKeys(JsonNode metadata) {
		metadata.get("properties").forEach((key) -> this.lines.add("key " + key.get("name").asString()));
		// The metadata does not describe the values of maps.
		Stream.of(QueueProperties.Lane.class.getRecordComponents())
			.forEach((part) -> this.lines
				.add("key kafka-queue.defaults.lanes.named.*." + DataObjectPropertyName.toDashedForm(part.getName())));
	}

}
