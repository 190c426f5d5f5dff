package io.queuestarter.internal.autoconfigure.security;

import java.util.List;
import java.util.Set;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.OperationType;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.Show;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvoker;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvokerAdvisor;
import org.springframework.boot.actuate.endpoint.invoke.OperationParameters;
import org.springframework.boot.actuate.endpoint.web.WebServerNamespace;
import org.springframework.context.ApplicationContext;
import org.springframework.http.HttpStatus;
import org.springframework.util.ClassUtils;

import io.queuestarter.internal.actuate.answer.Problem;

/**
 * Applies the {@link Roles} to the callers of the queues' actuator endpoints. As an
 * advisor, it checks each web operation, whichever filter chains the request has passed.
 * JMX calls are not checked, nor are the static files of the page, which hold no data.
 * <em>Thread-safe.</em>
 */
public final class EndpointRoles implements OperationInvokerAdvisor {

	/** Id of the endpoint that serves the page. */
	public static final String PAGE = "queueui";

	/** Ids of all endpoints that the roles protect. */
	public static final List<String> ENDPOINTS = List.of(PAGE, "queues", "queuesearch", "queuedlq", "queuejobs");

	private final Roles roles;

	/** Null without Spring Security. */
	private final @Nullable RoleCheck check;

	public EndpointRoles(Roles roles, ApplicationContext context) {
		this.roles = roles;
		this.check = ClassUtils.isPresent("org.springframework.security.config.core.GrantedAuthorityDefaults",
				EndpointRoles.class.getClassLoader()) ? new RoleCheck(context) : null;
	}

	public boolean maySeePayloads(SecurityContext user) {
		return has(user, this.roles.payloads());
	}

	public boolean mayLookUpKeys(SecurityContext user) {
		return has(user, this.roles.keyLookup());
	}

	private boolean has(@Nullable SecurityContext user, Set<String> needed) {
		if (needed.equals(Roles.ANY)) {
			return true;
		}
		if (user == null || needed.isEmpty()) {
			return false;
		}
		return (this.check != null) ? this.check.allows(user, needed) : Show.WHEN_AUTHORIZED.isShown(user, needed);
	}

	@Override
	public OperationInvoker apply(EndpointId endpoint, OperationType type, OperationParameters parameters,
			OperationInvoker invoker) {
		if (!ENDPOINTS.contains(endpoint.toLowerCaseString()) || endpoint.toLowerCaseString().equals(PAGE)) {
			return invoker;
		}
		boolean isRead = type == OperationType.READ;
		Set<String> needed = isRead ? this.roles.read() : this.roles.write();
		return (context) -> {
			boolean isJmx = !context.canResolve(WebServerNamespace.class);
			return (isJmx || has(context.resolveArgument(SecurityContext.class), needed)) ? invoker.invoke(context)
					: (isRead ? readRefusal() : changeRefusal(this.roles)).response();
		};
	}

	static Problem readRefusal() {
		return refusal("Reading needs one of the roles in kafka-queue.security.read-roles or write-roles.",
				"Log in with such a role, and with each factor that the application requires.");
	}

	static Problem changeRefusal(Roles roles) {
		return roles.write().isEmpty() ? refusal(
				"kafka-queue.security.write-roles names no role, so nobody may make changes; nothing was done.",
				"Set kafka-queue.security.write-roles to a role such as OPS. If your own rules or a closed port protect the endpoints, set it to '*'.")
				: refusal("A change needs one of the roles in kafka-queue.security.write-roles; nothing was done.",
						"Log in with one of the kafka-queue.security.write-roles, and with each factor that the application requires.");
	}

	private static Problem refusal(String detail, String hint) {
		return Problem.of("queue/role-missing", "A role is missing", HttpStatus.FORBIDDEN.value(), detail, hint);
	}

}
