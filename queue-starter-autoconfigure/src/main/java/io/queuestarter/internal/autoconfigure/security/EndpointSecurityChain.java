package io.queuestarter.internal.autoconfigure.security;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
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
import org.springframework.context.ApplicationContext;
import org.springframework.core.PriorityOrdered;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.security.authorization.AuthorizationDeniedException;
import org.springframework.security.authorization.AuthorizationResult;
import org.springframework.security.core.Authentication;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.access.ExceptionTranslationFilter;
import org.springframework.security.web.access.intercept.AuthorizationFilter;
import org.springframework.security.web.access.intercept.RequestAuthorizationContext;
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

import io.queuestarter.internal.actuate.answer.Problem;

/**
 * Secures the queues' actuator endpoints with the application's own login.
 * <em>Thread-safe.</em>
 * <p>
 * A request passes the filters of the application's chain that would otherwise have
 * handled it, so a form, OAuth2 or a token works as on any other path. Only that chain's
 * access rules and CSRF check are replaced, by a check of the roles in {@code
 * kafka-queue.security} and a CSRF cookie. A factor that those rules require is still
 * required. If that chain has no login, the request needs HTTP Basic. If a browser cannot
 * use the login, it gets the {@link PageWithoutLogin}.
 */
public final class EndpointSecurityChain implements SecurityFilterChain, PriorityOrdered {

	private final RequestMatcher endpoints;

	private final RequestMatcher page;

	private final Roles roles;

	private final RoleCheck check;

	private final Supplier<List<SecurityFilterChain>> chains;

	private final Supplier<SecurityFilterChain> basicLogin;

	private final CsrfFilter csrf = new CsrfFilter(CookieCsrfTokenRepository.withHttpOnlyFalse());

	/**
	 * Creates the chain.
	 * @param endpoints matches the requests to our endpoints
	 * @param page matches those for the static files of the page
	 * @param roles who may read and write
	 * @param context has the application's rules for roles
	 * @param chains returns all chains of the application in their order
	 * @param basicLogin returns a chain with HTTP Basic
	 */
	public EndpointSecurityChain(RequestMatcher endpoints, RequestMatcher page, Roles roles, ApplicationContext context,
			Supplier<List<SecurityFilterChain>> chains, Supplier<SecurityFilterChain> basicLogin) {
		this.endpoints = endpoints;
		this.page = page;
		this.roles = roles;
		this.check = new RoleCheck(context);
		this.chains = SingletonSupplier.of(chains)::obtain;
		this.basicLogin = SingletonSupplier.of(basicLogin)::obtain;
		CsrfTokenRequestAttributeHandler tokens = new CsrfTokenRequestAttributeHandler();
		// Load the token eagerly, so that the web page gets its CSRF cookie with the
		// first response.
		tokens.setCsrfRequestAttributeName(null);
		this.csrf.setRequestHandler(tokens);
		this.csrf.setRequireCsrfProtectionMatcher(
				(request) -> CsrfRule.needsToken(request.getMethod(), (name) -> request.getHeader(name) != null));
		this.csrf
			.setAccessDeniedHandler((request, response, error) -> response.setStatus(HttpStatus.FORBIDDEN.value()));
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
		List<Filter> own = loginFor(http).getFilters();
		List<Filter> filters = new ArrayList<>(own);
		filters.removeIf((filter) -> isReplaced(filter, http));
		filters.add((passed, answer, next) -> requireRole((HttpServletRequest) passed, (HttpServletResponse) answer,
				next, own));
		filters.add(this.csrf);
		CompositeFilter all = new CompositeFilter();
		all.setFilters(filters);
		if (CsrfRule.isRead(http.getMethod()) && this.page.matches(http) && PageWithoutLogin.appliesTo(http)) {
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

	private void requireRole(HttpServletRequest request, HttpServletResponse response, FilterChain rest,
			List<Filter> own) throws IOException, ServletException {
		boolean isRead = CsrfRule.isRead(request.getMethod());
		AuthorizationResult result = this.check.decide(new RequestUser(request),
				isRead ? this.roles.read() : this.roles.write(), new RequestAuthorizationContext(request));
		if (result.isGranted()) {
			requireFactors(request, own);
			rest.doFilter(request, response);
		}
		else if (request.getUserPrincipal() == null || RoleCheck.lacksFactor(result)) {
			// The application answers, and may ask for a login.
			throw new AuthorizationDeniedException("A role of kafka-queue.security is needed", result);
		}
		else if (isRead && this.page.matches(request)) {
			PageWithoutLogin.refuse(response);
		}
		else {
			send(isRead ? EndpointRoles.readRefusal() : EndpointRoles.changeRefusal(this.roles), response);
		}
	}

	/** An application may require a factor only in the rules for some paths. */
	private static void requireFactors(HttpServletRequest request, List<Filter> own) {
		for (Filter filter : own) {
			if (filter instanceof AuthorizationFilter rules
					&& request.getUserPrincipal() instanceof Authentication login) {
				AuthorizationResult result = RoleCheck.missingFactor(login,
						(user) -> rules.getAuthorizationManager().authorize(() -> user, request));
				if (result != null) {
					throw new AuthorizationDeniedException("The application requires another factor", result);
				}
			}
		}
	}

	/** The texts are constants that need no escaping. */
	private static void send(Problem problem, HttpServletResponse response) throws IOException {
		String json = String.format(Locale.ROOT,
				"""
						{"type":"%s","title":"%s","status":%d,"detail":"%s","hint":"%s","allowed":null,"job":null,"parameter":null}""",
				problem.type(), problem.title(), problem.status(), problem.detail(), problem.hint());
		response.setStatus(problem.status());
		response.setContentType(MediaType.APPLICATION_PROBLEM_JSON_VALUE);
		response.getOutputStream().write(json.getBytes(StandardCharsets.UTF_8));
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
