package io.queuestarter.internal.autoconfigure.security;

import java.io.IOException;
import java.security.Principal;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.core.PriorityOrdered;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.access.ExceptionTranslationFilter;
import org.springframework.security.web.access.intercept.AuthorizationFilter;
import org.springframework.security.web.authentication.AuthenticationFilter;
import org.springframework.security.web.authentication.Http403ForbiddenEntryPoint;
import org.springframework.security.web.authentication.preauth.AbstractPreAuthenticatedProcessingFilter;
import org.springframework.security.web.csrf.CookieCsrfTokenRepository;
import org.springframework.security.web.csrf.CsrfFilter;
import org.springframework.security.web.csrf.CsrfTokenRequestAttributeHandler;
import org.springframework.security.web.session.SessionManagementFilter;
import org.springframework.security.web.util.matcher.RequestMatcher;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.web.filter.CompositeFilter;

/**
 * Secures the queues' actuator endpoints with the application's own login.
 * <em>Thread-safe.</em>
 * <p>
 * A request passes the filters of the application's chain that would otherwise have
 * handled it, so a form, OAuth2 or a token works as on any other path. Only that chain's
 * access rules and CSRF check are replaced, by a check of the roles in {@code
 * kafka-queue.security} and a CSRF cookie. If that chain has no login, the request needs
 * HTTP Basic. If a browser cannot use the login, it gets the {@link PageWithoutLogin}.
 */
public final class EndpointSecurityChain implements SecurityFilterChain, PriorityOrdered {

	private final RequestMatcher endpoints;

	private final RequestMatcher page;

	private final EndpointRoles roles;

	private final BooleanSupplier hasIgnoredRoles;

	private final Supplier<List<SecurityFilterChain>> chains;

	private final Supplier<SecurityFilterChain> basicLogin;

	private final CsrfFilter csrf = new CsrfFilter(CookieCsrfTokenRepository.withHttpOnlyFalse());

	/**
	 * Creates the chain.
	 * @param endpoints matches the requests to our endpoints
	 * @param page matches those for the static files of the page
	 * @param roles who may read and write
	 * @param hasIgnoredRoles whether further roles are set under a wrong key
	 * @param chains returns all chains of the application in their order
	 * @param basicLogin returns a chain with HTTP Basic
	 */
	public EndpointSecurityChain(RequestMatcher endpoints, RequestMatcher page, EndpointRoles roles,
			BooleanSupplier hasIgnoredRoles, Supplier<List<SecurityFilterChain>> chains,
			Supplier<SecurityFilterChain> basicLogin) {
		this.endpoints = endpoints;
		this.page = page;
		this.roles = roles;
		this.hasIgnoredRoles = hasIgnoredRoles;
		this.chains = SingletonSupplier.of(chains)::obtain;
		this.basicLogin = SingletonSupplier.of(basicLogin)::obtain;
		CsrfTokenRequestAttributeHandler tokens = new CsrfTokenRequestAttributeHandler();
		// Load the token eagerly, so that the web page gets its CSRF cookie with the
		// first response.
		tokens.setCsrfRequestAttributeName(null);
		this.csrf.setRequestHandler(tokens);
		this.csrf.setRequireCsrfProtectionMatcher((request) -> !isRead(request) && !isFromScript(request));
		this.csrf
			.setAccessDeniedHandler((request, response, error) -> response.setStatus(HttpStatus.FORBIDDEN.value()));
	}

	private static boolean isRead(HttpServletRequest request) {
		return Set.of("GET", "HEAD", "OPTIONS").contains(request.getMethod());
	}

	/**
	 * Whether a request comes from a tool such as curl, which needs no CSRF token. It
	 * must have no {@code Origin} header, and must not rely on a session cookie: it has
	 * an {@code Authorization} header, or no cookie at all. {@code Authorization} alone
	 * is not enough, because a browser also adds a remembered password to the request of
	 * another site. But the browser then sends {@code Origin}.
	 */
	private static boolean isFromScript(HttpServletRequest request) {
		return request.getHeader(HttpHeaders.ORIGIN) == null && (request.getHeader(HttpHeaders.AUTHORIZATION) != null
				|| request.getHeader(HttpHeaders.COOKIE) == null);
	}

	@Override
	public int getOrder() {
		return HIGHEST_PRECEDENCE;
	}

	@Override
	public boolean matches(HttpServletRequest request) {
		return this.endpoints.matches(request);
	}

	@Override
	public List<Filter> getFilters() {
		return List.of(this::filter);
	}

	private void filter(ServletRequest request, ServletResponse response, FilterChain rest)
			throws IOException, ServletException {
		HttpServletRequest http = (HttpServletRequest) request;
		List<Filter> filters = new ArrayList<>(loginFor(http).getFilters());
		filters.removeIf((filter) -> isReplaced(filter, http));
		filters.add(this::requireRole);
		filters.add(this.csrf);
		CompositeFilter all = new CompositeFilter();
		all.setFilters(filters);
		if (isRead(http) && this.page.matches(http) && PageWithoutLogin.appliesTo(http)) {
			PageWithoutLogin.serve(http, (HttpServletResponse) response, all, rest);
		}
		else {
			all.doFilter(request, response, rest);
		}
	}

	/**
	 * Whether a filter of the application's chain is left out. {@code
	 * FilterSecurityInterceptor} holds the access rules in Spring Security 6's older
	 * syntax. Session management is left out if there is no session, because it would
	 * take each request for a new login and delete the CSRF token.
	 */
	private static boolean isReplaced(Filter filter, HttpServletRequest request) {
		return filter instanceof CsrfFilter || filter instanceof AuthorizationFilter
				|| filter.getClass().getSimpleName().equals("FilterSecurityInterceptor")
				|| (filter instanceof SessionManagementFilter && request.getSession(false) == null);
	}

	private SecurityFilterChain loginFor(HttpServletRequest request) {
		return this.chains.get()
			.stream()
			.filter((chain) -> !equals(chain) && chain.matches(request))
			.findFirst()
			.filter((chain) -> chain.getFilters().stream().anyMatch(EndpointSecurityChain::mayLogIn))
			.orElseGet(this.basicLogin);
	}

	/**
	 * Whether a filter suggests that its chain authenticates users. Any filter from
	 * outside Spring counts, because it may be a custom login, and HTTP Basic must not
	 * become a way around it.
	 */
	private static boolean mayLogIn(Filter filter) {
		// Spring Security uses Http403ForbiddenEntryPoint if no login has set another
		// entry point.
		if (filter instanceof ExceptionTranslationFilter errors) {
			return !(errors.getAuthenticationEntryPoint() instanceof Http403ForbiddenEntryPoint);
		}
		return filter instanceof AbstractPreAuthenticatedProcessingFilter || filter instanceof AuthenticationFilter
				|| !filter.getClass().getName().startsWith("org.springframework.");
	}

	private void requireRole(ServletRequest request, ServletResponse response, FilterChain rest)
			throws IOException, ServletException {
		HttpServletRequest http = (HttpServletRequest) request;
		// The operation checks the roles, too, and its refusal names the wrong key.
		boolean isLeftToOperation = !isRead(http) && http.getUserPrincipal() != null && !this.page.matches(http)
				&& this.hasIgnoredRoles.getAsBoolean();
		if (!isLeftToOperation && !this.roles.allow(new RequestUser(http), isRead(http))) {
			throw new AccessDeniedException("A role of kafka-queue.security is needed");
		}
		rest.doFilter(request, response);
	}

	private record RequestUser(HttpServletRequest request) implements SecurityContext {

		@Override
		public @Nullable Principal getPrincipal() {
			return this.request.getUserPrincipal();
		}

		@Override
		public boolean isUserInRole(String role) {
			return this.request.isUserInRole(role);
		}

	}

}
