package io.queuestarter.internal.autoconfigure.security;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.OperationType;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.Show;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvoker;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.WebServerNamespace;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.http.HttpStatus;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.autoconfigure.KafkaQueueProperties;
import io.queuestarter.internal.actuate.answer.Problem;
import io.queuestarter.internal.actuate.guard.PayloadAccess;
import io.queuestarter.internal.autoconfigure.settings.IgnoredRoles;
import io.queuestarter.internal.autoconfigure.settings.IgnoredRoles.Setting;

/**
 * Enforces {@link IgnoredRoles} in addition to all other rules, because whoever wrote
 * them wanted the endpoints protected. Callers without them change nothing and see no
 * payload. Other reads stay open, so that monitoring keeps working. <em>Thread-safe.</em>
 */
public final class IgnoredRolesGuard implements PayloadAccess.Restriction {

	private static final Logger LOGGER = LoggerFactory.getLogger(IgnoredRolesGuard.class);

	/** Read on first use, because beans can add property sources. */
	private final SingletonSupplier<List<IgnoredRoles>> ignored;

	private final KafkaQueueProperties.Security correct;

	public IgnoredRolesGuard(ConfigurableEnvironment environment, KafkaQueueProperties.Security correct) {
		this.ignored = SingletonSupplier.of(() -> IgnoredRoles.in(environment));
		this.correct = correct;
	}

	/**
	 * Whether roles for reading or writing are ignored.
	 * @return whether changes need one of these roles
	 */
	public boolean guardsChanges() {
		return !cureFor(Setting.READ, Setting.WRITE).isEmpty();
	}

	/** Logs the wrong keys and their correction, if there are any. */
	public void warn() {
		String cure = cureFor(Setting.values());
		if (!cure.isEmpty()) {
			LOGGER.warn("Roles for the queue endpoints are set under a wrong key. Callers without them {}. {}",
					guardsChanges() ? "can change nothing and see no payloads" : "cannot see or search payloads", cure);
		}
	}

	/**
	 * Wraps the changes of a queue endpoint. As with correct roles, JMX is not checked.
	 * @param endpoint the endpoint of the operation
	 * @param type the type of the operation
	 * @param invoker runs the operation
	 * @return an invoker that refuses callers without the role
	 */
	public OperationInvoker guard(EndpointId endpoint, OperationType type, OperationInvoker invoker) {
		if (type == OperationType.READ || !EndpointRoles.ENDPOINTS.contains(endpoint.toLowerCaseString())) {
			return invoker;
		}
		return (context) -> {
			boolean isAllowed = !context.canResolve(WebServerNamespace.class) || !guardsChanges()
					|| hasAny(context.resolveArgument(SecurityContext.class), rolesOf(Setting.WRITE));
			return isAllowed ? invoker.invoke(context) : refusal();
		};
	}

	/**
	 * The answer for a caller without a role. It names the wrong keys, if there are any.
	 * @return the response of the operation
	 */
	public Object refusal() {
		return guardsChanges() ? Problem.ignoredRoles(cureFor(Setting.READ, Setting.WRITE)).response()
				: new WebEndpointResponse<>(HttpStatus.FORBIDDEN.value());
	}

	@Override
	public @Nullable String cure(SecurityContext user, boolean isKeyLookup) {
		if (guardsChanges() && !hasAny(user, rolesOf(Setting.READ)) && !hasAny(user, rolesOf(Setting.WRITE))) {
			return cureFor(Setting.READ, Setting.WRITE);
		}
		Setting own = isKeyLookup ? Setting.KEY_LOOKUP : Setting.PAYLOADS;
		return (cureFor(own).isEmpty() || hasAny(user, rolesOf(own))) ? null : cureFor(own);
	}

	/** The ignored roles of a setting, or else its correct ones. */
	private Set<String> rolesOf(Setting setting) {
		Set<String> roles = this.ignored.obtain()
			.stream()
			.filter((each) -> each.setting() == setting)
			.flatMap((each) -> RoleNames.of(each.roles()).stream())
			.collect(Collectors.toSet());
		return !roles.isEmpty() ? roles
				: RoleNames.of((setting == Setting.READ) ? this.correct.readRoles() : this.correct.writeRoles());
	}

	/** Empty if none of the settings has an ignored key. */
	private String cureFor(Setting... settings) {
		String corrections = this.ignored.obtain()
			.stream()
			.filter((each) -> List.of(settings).contains(each.setting()))
			.map(IgnoredRoles::correction)
			.distinct()
			.collect(Collectors.joining(", and "));
		return corrections.isEmpty() ? "" : "Change " + corrections
				+ ". Add spring-boot-starter-security if the application lacks it, and restart";
	}

	private static boolean hasAny(@Nullable SecurityContext user, Set<String> roles) {
		return user != null && !roles.isEmpty() && Show.WHEN_AUTHORIZED.isShown(user, roles);
	}

}
