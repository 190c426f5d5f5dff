package io.queuestarter.internal.autoconfigure.security;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.OperationType;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.Show;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvoker;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvokerAdvisor;
import org.springframework.boot.actuate.endpoint.invoke.OperationParameters;
import org.springframework.boot.actuate.endpoint.web.WebServerNamespace;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.autoconfigure.KafkaQueueProperties;
import io.queuestarter.internal.base.names.Quotes;

/**
 * The roles of {@code kafka-queue.security}, which may use the queues' actuator
 * endpoints. {@link EndpointSecurityChain} checks them in a servlet filter. As an
 * advisor, this record checks them again in each web operation, because an application
 * can exempt paths from all filter chains. JMX calls are not checked, nor are the static
 * files of the page, which hold no data.
 *
 * @param readers roles that may read; the writers are among them
 * @param writers roles that may also use write and delete operations
 * @param refusal returns the answer for a caller without them
 */
public record EndpointRoles(Set<String> readers, Set<String> writers,
		Supplier<Object> refusal) implements OperationInvokerAdvisor {

	/** Id of the endpoint that serves the page. */
	public static final String PAGE = "queueui";

	/** Ids of all endpoints that the roles protect. */
	public static final List<String> ENDPOINTS = List.of(PAGE, "queues", "queuesearch", "queuedlq", "queuejobs");

	public static EndpointRoles of(KafkaQueueProperties.Security settings, Supplier<Object> refusal) {
		Set<String> writers = names(settings.writeRoles());
		Set<String> readers = new HashSet<>(names(settings.readRoles()));
		readers.addAll(writers);
		if (readers.isEmpty()) {
			throw new QueueConfigurationException("kafka-queue.security is set, but names no role.",
					"Set write-roles or read-roles to a role such as OPS, or remove these keys.");
		}
		return new EndpointRoles(readers, writers, refusal);
	}

	private static Set<String> names(Set<String> roles) {
		return RoleNames.of(roles).stream().filter((role) -> !Quotes.strip(role).isEmpty()).collect(Collectors.toSet());
	}

	/**
	 * Whether a user may read or write. Roles are matched in the same way as for {@code
	 * kafka-queue.dlq.roles} and Spring Boot's health details.
	 */
	boolean allow(SecurityContext user, boolean isRead) {
		Set<String> roles = isRead ? this.readers : this.writers;
		return !roles.isEmpty() && Show.WHEN_AUTHORIZED.isShown(user, roles);
	}

	@Override
	public OperationInvoker apply(EndpointId endpoint, OperationType type, OperationParameters parameters,
			OperationInvoker invoker) {
		if (!ENDPOINTS.contains(endpoint.toLowerCaseString()) || endpoint.toLowerCaseString().equals(PAGE)) {
			return invoker;
		}
		return (context) -> {
			SecurityContext user = context.resolveArgument(SecurityContext.class);
			boolean isJmx = !context.canResolve(WebServerNamespace.class);
			return (isJmx || (user != null && allow(user, type == OperationType.READ))) ? invoker.invoke(context)
					: this.refusal.get();
		};
	}

}
