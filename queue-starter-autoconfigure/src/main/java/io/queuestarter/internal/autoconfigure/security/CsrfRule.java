package io.queuestarter.internal.autoconfigure.security;

import java.util.Set;
import java.util.function.Predicate;

import org.springframework.http.HttpHeaders;

/**
 * Says which requests to the endpoints need a CSRF token, with servlets and with WebFlux.
 */
final class CsrfRule {

	private CsrfRule() {
	}

	static boolean isRead(String method) {
		return Set.of("GET", "HEAD", "OPTIONS").contains(method);
	}

	/**
	 * A change needs a token, unless it comes from a tool such as curl. It must then have
	 * no {@code Origin} header, and must not rely on a session cookie: it has an {@code
	 * Authorization} header, or no cookie at all. {@code Authorization} alone is not
	 * enough, because a browser also adds a remembered password to the request of another
	 * site. But the browser then sends {@code Origin}.
	 */
	static boolean needsToken(String method, Predicate<String> hasHeader) {
		return !isRead(method) && (hasHeader.test(HttpHeaders.ORIGIN)
				|| (hasHeader.test(HttpHeaders.COOKIE) && !hasHeader.test(HttpHeaders.AUTHORIZATION)));
	}

}
