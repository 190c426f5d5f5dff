package io.queuestarter.internal.actuate.guard;

import java.net.URI;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.http.server.reactive.ServerHttpRequestDecorator;
import org.springframework.util.LinkedMultiValueMap;
import org.springframework.util.MultiValueMap;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;
import reactor.core.publisher.Mono;

/**
 * Adds the path of a reactive request to its query parameters, under a secret name.
 * {@link OperationGuard} needs the path to check that the body does not override it, but
 * runs on another thread and sees only the operation's arguments. <em>Thread-safe.</em>
 *
 * @param paths returns the path of an endpoint by its id, or {@code null} if it is not
 * exposed
 */
public record RequestPathFilter(Function<EndpointId, @Nullable String> paths) implements WebFilter {

	@Override
	public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
		URI address = exchange.getRequest().getURI();
		String path = "/" + String.join("/", RequestPath.segments(address.getRawPath()));
		if (OperationGuard.ENDPOINTS.stream()
			.map(EndpointId::of)
			.map(this.paths)
			.noneMatch((own) -> own != null && path.contains(own + "/"))) {
			return chain.filter(exchange);
		}

		MultiValueMap<String, String> query = new LinkedMultiValueMap<>(exchange.getRequest().getQueryParams());
		query.set(RequestPath.PARAMETER, address.getRawPath());
		return chain.filter(exchange.mutate().request(new ServerHttpRequestDecorator(exchange.getRequest()) {

			@Override
			public MultiValueMap<String, String> getQueryParams() {
				return query;
			}

		}).build());
	}

}
