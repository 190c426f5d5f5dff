package io.queuestarter.internal.actuate.guard;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/**
 * Provides the path of the current web request, so that {@link OperationGuard} can
 * compare it with an operation's arguments. Spring Boot passes an operation only one
 * value for each name, and a value in the body replaces the value from the path. In some
 * versions, a value in the query does, too. A request could thus act on another queue
 * than the one that its path, and so the access rules, name.
 */
final class RequestPath {

	/**
	 * The query parameter in which {@link RequestPathFilter} passes the path in a
	 * reactive application. Its name is random, so that no client can set it.
	 */
	static final String PARAMETER = UUID.randomUUID().toString();

	static final boolean HAS_SERVLETS = Stream
		.of("jakarta.servlet.http.HttpServletRequest", "org.springframework.web.context.request.RequestContextHolder")
		.allMatch((name) -> ClassUtils.isPresent(name, RequestPath.class.getClassLoader()));

	private RequestPath() {
	}

	/** The decoded parts of the path; none if it is unknown. */
	static List<String> segments(Map<String, ? extends @Nullable Object> arguments) {
		String path = HAS_SERVLETS ? Servlets.path() : null;
		Object found = (path != null) ? path : arguments.get(PARAMETER);
		return (found != null) ? segments(found.toString()) : List.of();
	}

	static List<String> segments(String path) {
		return Stream.of(path.split("/"))
			.filter(StringUtils::hasLength)
			.map((part) -> StringUtils.uriDecode(part.replaceFirst(";.*", ""), StandardCharsets.UTF_8))
			.toList();
	}

	/**
	 * Loaded only if the application has servlets.
	 */
	private static final class Servlets {

		static @Nullable String path() {
			return (RequestContextHolder.getRequestAttributes() instanceof ServletRequestAttributes current)
					? current.getRequest().getRequestURI() : null;
		}

	}

}
