package io.queuestarter.autoconfigure;

import java.util.List;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.OperationType;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvoker;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvokerAdvisor;
import org.springframework.boot.actuate.endpoint.invoke.OperationParameters;
import org.springframework.boot.actuate.endpoint.web.WebEndpointsSupplier;

import io.queuestarter.internal.autoconfigure.security.EndpointRoles;
import io.queuestarter.internal.autoconfigure.security.IgnoredRolesGuard;

/**
 * Looks after the web endpoints if {@link QueueSecurityAutoConfiguration} does not apply.
 * Roles may be bound even so, because some property sources appear after the conditions.
 * Each operation then checks them. Without roles, startup warns of endpoints that accept
 * changes. In any case, it applies the roles that are set under a wrong key.
 *
 * @param settings the bound roles
 * @param secured has a bean if that auto-configuration applies
 * @param exposed the endpoints that HTTP can reach
 * @param ignoredRoles enforces the roles under a wrong key
 */
record UnsecuredEndpoints(KafkaQueueProperties.Security settings, ObjectProvider<EndpointRoles> secured,
		ObjectProvider<WebEndpointsSupplier> exposed,
		IgnoredRolesGuard ignoredRoles) implements OperationInvokerAdvisor, SmartInitializingSingleton {

	/**
	 * Users set the level of this logger, so the class must keep its name and package.
	 */
	private static final Logger LOGGER = LoggerFactory.getLogger(UnsecuredEndpoints.class);

	@Override
	public OperationInvoker apply(EndpointId endpoint, OperationType type, OperationParameters parameters,
			OperationInvoker invoker) {
		OperationInvoker guarded = invoker;
		if (hasRoles() && !isSecured()) {
			// The roles were bound too late for a filter chain, so the operation itself
			// must check them.
			guarded = EndpointRoles.of(this.settings, this.ignoredRoles::refusal)
				.apply(endpoint, type, parameters, invoker);
		}
		return this.ignoredRoles.guard(endpoint, type, guarded);
	}

	@Override
	public void afterSingletonsInstantiated() {
		this.ignoredRoles.warn();
		if (isSecured()) {
			return;
		}
		if (hasRoles()) {
			LOGGER
				.warn("kafka-queue.security is set too late for a login of its own, or QueueSecurityAutoConfiguration is excluded. "
						+ "The queue endpoints refuse users without these roles, and the application's rules apply, too. Set the roles in a configuration file or an environment variable");
			return;
		}
		List<String> writable = writable();
		if (!writable.isEmpty() && !this.ignoredRoles.guardsChanges()) {
			LOGGER
				.warn("The endpoints {} accept changes, but kafka-queue.security names no role. So everybody whom the application lets in can use them. "
						+ "Set kafka-queue.security.write-roles, or with WebFlux, require a role in your SecurityWebFilterChain. If your own rules protect them, set logging.level.{} to error",
						writable, LOGGER.getName());
		}
	}

	private boolean isSecured() {
		return this.secured.getIfAvailable() != null;
	}

	private boolean hasRoles() {
		return !this.settings.readRoles().isEmpty() || !this.settings.writeRoles().isEmpty();
	}

	private List<String> writable() {
		return this.exposed.stream()
			.flatMap((endpoints) -> endpoints.getEndpoints().stream())
			.filter((endpoint) -> endpoint.getOperations()
				.stream()
				.anyMatch((operation) -> operation.getType() != OperationType.READ))
			.map((endpoint) -> endpoint.getEndpointId().toLowerCaseString())
			.filter(EndpointRoles.ENDPOINTS::contains)
			.sorted()
			.toList();
	}

}
