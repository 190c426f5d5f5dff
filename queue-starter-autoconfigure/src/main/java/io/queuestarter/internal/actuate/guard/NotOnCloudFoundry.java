package io.queuestarter.internal.actuate.guard;

import java.util.List;

import org.springframework.boot.actuate.endpoint.EndpointFilter;
import org.springframework.boot.actuate.endpoint.annotation.DiscoveredEndpoint;
import org.springframework.boot.actuate.endpoint.annotation.EndpointDiscoverer;
import org.springframework.util.ClassUtils;

/**
 * Keeps an endpoint away from {@code /cloudfoundryapplication}. Spring Boot offers all
 * operations there unasked, and without advisors. So no role or parameter would be
 * checked, and the filters of jobs would not be masked. <em>Thread-safe.</em>
 */
public final class NotOnCloudFoundry implements EndpointFilter<DiscoveredEndpoint<?>> {

	private final List<String> discoverers;

	/** Knows the class that serves that path in Spring Boot 4 and 3. */
	public NotOnCloudFoundry() {
		this(List.of(
				"org.springframework.boot.cloudfoundry.autoconfigure.actuate.endpoint.CloudFoundryWebEndpointDiscoverer",
				"org.springframework.boot.actuate.autoconfigure.cloudfoundry.CloudFoundryWebEndpointDiscoverer"));
	}

	NotOnCloudFoundry(List<String> discoverers) {
		this.discoverers = discoverers;
	}

	@Override
	@SuppressWarnings("unchecked")
	public boolean match(DiscoveredEndpoint<?> endpoint) {
		return this.discoverers.stream()
			.filter((name) -> ClassUtils.isPresent(name, null))
			.noneMatch((name) -> endpoint
				.wasDiscoveredBy((Class<? extends EndpointDiscoverer<?, ?>>) ClassUtils.resolveClassName(name, null)));
	}

}
