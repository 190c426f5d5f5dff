package io.queuestarter.actuate;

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
 * The path of the current web request. Spring Boot passes an operation only one value for
 * a name, and lets the body replace that of the path. In some versions, so does the
 * query.
 */
final class RequestPath {

	/**
	 * Holds the path in a reactive application; see {@link RequestPathFilter}. Its name
	 * is secret, so that no client can set it.
	 */
	static final String PARAMETER = UUID.randomUUID().toString();

	private static final boolean HAS_SERVLETS = Stream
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
