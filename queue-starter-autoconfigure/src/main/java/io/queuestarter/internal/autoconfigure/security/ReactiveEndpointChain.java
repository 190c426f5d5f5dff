package io.queuestarter.internal.autoconfigure.security;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

import org.springframework.core.PriorityOrdered;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.security.web.server.SecurityWebFilterChain;
import org.springframework.security.web.server.authentication.AuthenticationWebFilter;
import org.springframework.security.web.server.authorization.ExceptionTranslationWebFilter;
import org.springframework.security.web.server.csrf.CookieServerCsrfTokenRepository;
import org.springframework.security.web.server.csrf.CsrfToken;
import org.springframework.security.web.server.csrf.CsrfWebFilter;
import org.springframework.security.web.server.csrf.ServerCsrfTokenRequestAttributeHandler;
import org.springframework.security.web.server.util.matcher.ServerWebExchangeMatcher;
import org.springframework.security.web.server.util.matcher.ServerWebExchangeMatcher.MatchResult;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;
import org.springframework.web.server.handler.DefaultWebFilterChain;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Gives the queues' actuator endpoints a login with WebFlux, so that
 * {@link EndpointRoles} has a user to check. <em>Thread-safe.</em>
 * <p>
 * As with {@link EndpointSecurityChain}, a request passes the filters of the chain that
 * would otherwise have handled it, a CSRF cookie replaces that chain's CSRF check, and
 * HTTP Basic stands in for a missing login. But the chain's access rules stay, because a
 * reactive application can require a second factor only there.
 */
public final class ReactiveEndpointChain implements SecurityWebFilterChain, PriorityOrdered {

	private final ServerWebExchangeMatcher endpoints;

	private final ServerWebExchangeMatcher page;

	private final Supplier<List<SecurityWebFilterChain>> chains;

	private final Supplier<SecurityWebFilterChain> basicLogin;

	private final CsrfWebFilter csrf = new CsrfWebFilter();

	/**
	 * Creates the chain.
	 * @param endpoints matches the requests to our endpoints
	 * @param page matches those for the static files of the page
	 * @param chains returns all chains of the application in their order
	 * @param basicLogin returns a chain that requires HTTP Basic
	 */
	public ReactiveEndpointChain(ServerWebExchangeMatcher endpoints, ServerWebExchangeMatcher page,
			Supplier<List<SecurityWebFilterChain>> chains, Supplier<SecurityWebFilterChain> basicLogin) {
		this.endpoints = endpoints;
		this.page = page;
		this.chains = SingletonSupplier.of(chains)::obtain;
		this.basicLogin = SingletonSupplier.of(basicLogin)::obtain;
		this.csrf.setCsrfTokenRepository(CookieServerCsrfTokenRepository.withHttpOnlyFalse());
		this.csrf.setRequestHandler(new ServerCsrfTokenRequestAttributeHandler());
		this.csrf.setRequireCsrfProtectionMatcher(
				(exchange) -> needsToken(exchange.getRequest()) ? MatchResult.match() : MatchResult.notMatch());
	}

	private static boolean needsToken(ServerHttpRequest request) {
		return CsrfRule.needsToken(request.getMethod().name(), (name) -> request.getHeaders().getFirst(name) != null);
	}

	@Override
	public int getOrder() {
		return HIGHEST_PRECEDENCE;
	}

	@Override
	public Mono<Boolean> matches(ServerWebExchange exchange) {
		return this.endpoints.matches(exchange).map(MatchResult::isMatch);
	}

	@Override
	public Flux<WebFilter> getWebFilters() {
		return Flux.just(this::filter);
	}

	private Mono<Void> filter(ServerWebExchange exchange, WebFilterChain rest) {
		return Flux.fromIterable(this.chains.get())
			.filterWhen((chain) -> equals(chain) ? Mono.just(false) : chain.matches(exchange))
			.next()
			.flatMapMany(SecurityWebFilterChain::getWebFilters)
			.collectList()
			.flatMap(this::withLogin)
			.flatMap((login) -> {
				List<WebFilter> filters = new ArrayList<>(login);
				filters.removeIf(CsrfWebFilter.class::isInstance);
				// Without this filter, nothing would turn the refusal into a login.
				if (filters.stream().anyMatch(ExceptionTranslationWebFilter.class::isInstance)) {
					filters.add(this::requireLogin);
				}
				filters.add(this.csrf);
				filters.add(ReactiveEndpointChain::sendCsrfCookie);
				return new DefaultWebFilterChain(rest::filter, filters).filter(exchange);
			});
	}

	/**
	 * Puts HTTP Basic before filters that have no login. Any filter from outside Spring
	 * counts as one, so that a password does not become a way around it.
	 */
	private Mono<List<WebFilter>> withLogin(List<WebFilter> filters) {
		boolean mayLogIn = filters.stream()
			.anyMatch((filter) -> filter instanceof AuthenticationWebFilter
					|| !filter.getClass().getName().startsWith("org.springframework."));
		return mayLogIn ? Mono.just(filters)
				: this.basicLogin.get().getWebFilters().concatWith(Flux.fromIterable(filters)).collectList();
	}

	/** The files of the page are left to the application, which may take only tokens. */
	private Mono<Void> requireLogin(ServerWebExchange exchange, WebFilterChain rest) {
		return Mono.zip(this.page.matches(exchange), exchange.getPrincipal().hasElement())
			.flatMap((found) -> (found.getT1().isMatch() || found.getT2()) ? rest.filter(exchange)
					: Mono.error(new AccessDeniedException("A role of kafka-queue.security is needed")));
	}

	/** The cookie is written when somebody subscribes to the token. */
	private static Mono<Void> sendCsrfCookie(ServerWebExchange exchange, WebFilterChain rest) {
		Mono<CsrfToken> token = exchange.getRequiredAttribute(CsrfToken.class.getName());
		return token.then(rest.filter(exchange));
	}

}
