package io.queuestarter.internal.autoconfigure.security;

import java.io.IOException;
import java.util.regex.Pattern;

import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.springframework.http.HttpHeaders;
import org.springframework.web.util.ContentCachingResponseWrapper;

/**
 * Serves a static file of the page although the login has refused it, if a browser could
 * do nothing about that refusal. That is so in a service that takes only bearer tokens.
 * The files hold no data, and the page asks for a token. <em>Not thread-safe</em>; there
 * is one for each request.
 * <p>
 * A login can be any filter of the application, so only its answer shows what kind it is.
 * This wrapper holds that answer back. A redirect, or a request for a password, reaches
 * the browser unchanged.
 */
final class PageWithoutLogin extends ContentCachingResponseWrapper {

	/** The schemes of HTTP authentication that browsers answer by themselves. */
	private static final Pattern BROWSER_SCHEME = Pattern
		.compile("(?i)(^|,)\\s*(Basic|Digest|Negotiate|NTLM)(\\s|,|$)");

	/** Other paths below the page's may belong to the application, and hold data. */
	private static final Pattern FILE = Pattern.compile(".*/queueui(/[a-z]+\\.(html|css|js))?");

	private boolean hasPassedLogin;

	private PageWithoutLogin(HttpServletResponse response) {
		super(response);
	}

	/** Whether a request is for a file of the page, and has no credentials. */
	static boolean appliesTo(HttpServletRequest request) {
		return request.getHeader(HttpHeaders.AUTHORIZATION) == null && FILE.matcher(request.getRequestURI()).matches();
	}

	/**
	 * Answers a request for a file of the page.
	 * @param login lets the user pass, or answers in place of the rest
	 * @param rest serves the file
	 */
	static void serve(HttpServletRequest request, HttpServletResponse response, Filter login, FilterChain rest)
			throws IOException, ServletException {
		PageWithoutLogin held = new PageWithoutLogin(response);
		login.doFilter(request, held, (passedRequest, passedResponse) -> {
			held.hasPassedLogin = true;
			rest.doFilter(passedRequest, passedResponse);
		});
		if (response.isCommitted() || !held.leavesBrowserOut(response.getStatus())) {
			held.copyBodyToResponse();
			return;
		}
		response.setStatus(SC_OK);
		response.setContentType(null);
		// From this header, the page learns that it must ask for a token.
		response.setHeader(HttpHeaders.WWW_AUTHENTICATE, "Bearer");
		rest.doFilter(request, response);
	}

	private boolean leavesBrowserOut(int status) {
		return !this.hasPassedLogin && (status == SC_UNAUTHORIZED || status == SC_FORBIDDEN)
				&& getHeaders(HttpHeaders.WWW_AUTHENTICATE).stream().noneMatch(BROWSER_SCHEME.asPredicate());
	}

	@Override
	public void sendError(int status) throws IOException {
		if (leavesBrowserOut(status)) {
			setStatus(status);
		}
		else {
			super.sendError(status);
		}
	}

	@Override
	public void sendError(int status, String message) throws IOException {
		if (leavesBrowserOut(status)) {
			setStatus(status);
		}
		else {
			super.sendError(status, message);
		}
	}

}
