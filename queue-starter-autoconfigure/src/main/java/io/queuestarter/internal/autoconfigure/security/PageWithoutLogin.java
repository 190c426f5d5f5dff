package io.queuestarter.internal.autoconfigure.security;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.springframework.http.HttpHeaders;
import org.springframework.web.util.ContentCachingResponseWrapper;
import org.springframework.web.util.WebUtils;

/**
 * Serves a static file of the page although the login has refused it, if a browser could
 * do nothing about that refusal. That is so in a service that takes only bearer tokens.
 * The files hold no data, and the page asks for a token. <em>Not thread-safe</em>; there
 * is one for each request.
 * <p>
 * A login can be any filter of the application, so only its answer shows what kind it is.
 * This wrapper holds that answer back. A request for a password reaches the browser
 * unchanged. So does a redirect, but a browser first gets a script that notes the view of
 * its link: only the browser knows the part after the {@code #}, and a login form loses
 * it.
 */
final class PageWithoutLogin extends ContentCachingResponseWrapper {

	/** The schemes of HTTP authentication that browsers answer by themselves. */
	private static final Pattern BROWSER_SCHEME = Pattern
		.compile("(?i)(^|,)\\s*(Basic|Digest|Negotiate|NTLM)(\\s|,|$)");

	/** Other paths below the page's may belong to the application, and hold data. */
	private static final Pattern FILE = Pattern.compile(".*/queueui(/[a-z]+\\.(html|css|js))?");

	/** The page's script {@code return.js} reads the note. */
	private static final String BEFORE_LOGIN = """
			<script>
			if (location.hash) sessionStorage.setItem('queueui-address', location.hash);
			location.replace('?login' + location.hash);
			</script>
			<meta http-equiv="refresh" content="1; url=?login">
			<a href="?login">Sign in</a>
			""";

	private static final String NO_ROLE = """
			<h1>A role is missing</h1>
			<p>You are signed in, but none of your roles may see the queues.
			Ask for one of those in <code>kafka-queue.security.read-roles</code> or <code>write-roles</code>, and then sign in again.</p>
			""";

	/** Whether a browser opens a link, and has not noted it yet. */
	private final boolean opensLink;

	private boolean isRedirected;

	private boolean hasPassedLogin;

	private PageWithoutLogin(HttpServletRequest request, HttpServletResponse response) {
		super(response);
		// Browsers send this header only when they navigate, also without TLS.
		this.opensLink = request.getHeader("Upgrade-Insecure-Requests") != null
				&& !String.valueOf(request.getQueryString()).startsWith("login");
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
		PageWithoutLogin held = new PageWithoutLogin(request, response);
		login.doFilter(request, held, (passedRequest, passedResponse) -> {
			held.hasPassedLogin = true;
			rest.doFilter(passedRequest, passedResponse);
		});
		if (held.isRedirected) {
			write(response, SC_OK, BEFORE_LOGIN);
			return;
		}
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

	/** Tells a user who has logged in, and so needs no token, that a role is missing. */
	static void refuse(HttpServletResponse response) throws IOException {
		PageWithoutLogin held = WebUtils.getNativeResponse(response, PageWithoutLogin.class);
		if (held != null) {
			held.hasPassedLogin = true;
		}
		write(response, SC_FORBIDDEN, NO_ROLE);
	}

	private static void write(HttpServletResponse response, int status, String body) throws IOException {
		response.setStatus(status);
		response.setContentType("text/html;charset=UTF-8");
		response.getOutputStream().write(("""
				<!DOCTYPE html>
				<html lang="en">
				<meta name="viewport" content="width=device-width, initial-scale=1">
				<title>Queues</title>
				<link rel="icon" href="data:,">
				""" + body).getBytes(StandardCharsets.UTF_8));
	}

	@Override
	public void sendRedirect(String location) throws IOException {
		this.isRedirected = this.opensLink && !this.hasPassedLogin;
		if (!this.isRedirected) {
			super.sendRedirect(location);
		}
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
