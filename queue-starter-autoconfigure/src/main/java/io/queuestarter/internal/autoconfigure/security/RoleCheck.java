package io.queuestarter.internal.autoconfigure.security;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.context.ApplicationContext;
import org.springframework.core.ResolvableType;
import org.springframework.security.access.hierarchicalroles.RoleHierarchy;
import org.springframework.security.authorization.AuthorityAuthorizationDecision;
import org.springframework.security.authorization.AuthorityAuthorizationManager;
import org.springframework.security.authorization.AuthorizationDecision;
import org.springframework.security.authorization.AuthorizationManager;
import org.springframework.security.authorization.AuthorizationManagerFactory;
import org.springframework.security.authorization.AuthorizationResult;
import org.springframework.security.config.core.GrantedAuthorityDefaults;
import org.springframework.security.core.Authentication;
import org.springframework.security.web.access.intercept.RequestAuthorizationContext;
import org.springframework.util.ClassUtils;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/**
 * Decides whether a user has a role, as {@code hasRole} or {@code hasAuthority} would in
 * a filter chain of the application. So its factors, role hierarchy and role prefix
 * apply. Loaded only if the application has Spring Security. <em>Thread-safe.</em>
 */
final class RoleCheck {

	private static final boolean HAS_SERVLETS = isPresent("jakarta.servlet.http.HttpServletRequest")
			&& isPresent("org.springframework.security.web.access.intercept.RequestAuthorizationContext");

	/** Spring Security 6 has none. */
	private static final boolean HAS_FACTORIES = isPresent(
			"org.springframework.security.authorization.AuthorizationManagerFactory");

	private final ApplicationContext context;

	/** By the type of the request, because a factory may serve only one type. */
	private final Map<Class<?>, Function<String, List<AuthorizationManager<Object>>>> rules = new ConcurrentHashMap<>();

	RoleCheck(ApplicationContext context) {
		this.context = context;
	}

	private static boolean isPresent(String name) {
		return ClassUtils.isPresent(name, RoleCheck.class.getClassLoader());
	}

	/**
	 * Whether the user of the operation that runs on this thread has one of the roles.
	 */
	boolean allows(SecurityContext user, Set<String> roles) {
		Object request = HAS_SERVLETS ? Servlets.request() : null;
		return decide(user, roles, (request != null) ? request : user).isGranted();
	}

	/**
	 * Checks the roles.
	 * @param request what the application's rules get to see beside the user
	 * @return a result that names a missing factor, if there is one
	 */
	AuthorizationResult decide(SecurityContext user, Set<String> roles, Object request) {
		if (!(user.getPrincipal() instanceof Authentication login)) {
			// The login may be that of the servlet container.
			return new AuthorizationDecision(
					user.getPrincipal() != null && roles.stream().anyMatch(user::isUserInRole));
		}
		AuthorizationResult refusal = new AuthorizationDecision(false);
		if (!login.isAuthenticated()) {
			return refusal;
		}
		for (String role : roles) {
			for (AuthorizationManager<Object> rule : this.rules.computeIfAbsent(request.getClass(), this::rulesFor)
				.apply(role)) {
				AuthorizationResult result = rule.authorize(() -> login, request);
				if (result != null && result.isGranted()) {
					return result;
				}
				refusal = (result != null && lacksFactor(result)) ? result : refusal;
			}
		}
		return refusal;
	}

	/** The refusal of a rule that wants another factor, or null. */
	static @Nullable AuthorizationResult missingFactor(Authentication login,
			Function<Authentication, @Nullable AuthorizationResult> rule) {
		if (HAS_FACTORIES) {
			return MissingFactors.find(login, rule);
		}
		AuthorizationResult result = rule.apply(login);
		return (result != null && lacksFactor(result)) ? result : null;
	}

	/** Whether a result refuses a user who must first log in with another factor. */
	static boolean lacksFactor(AuthorizationResult result) {
		// Spring Security 6 does not have that class, and a combined result shows its
		// parts only in its text.
		return !result.isGranted() && (result.toString().contains("FactorAuthorizationDecision")
				|| (result instanceof AuthorityAuthorizationDecision needed && needed.getAuthorities()
					.stream()
					.anyMatch((authority) -> String.valueOf(authority.getAuthority()).startsWith("FACTOR_"))));
	}

	/** Finds the rules for a name, which may be a role or an authority. */
	private Function<String, List<AuthorizationManager<Object>>> rulesFor(Class<?> request) {
		Optional<Function<String, List<AuthorizationManager<Object>>>> own = HAS_FACTORIES
				? Factories.rulesFor(request, this.context) : Optional.empty();
		return own.orElseGet(this::defaultRules);
	}

	private Function<String, List<AuthorizationManager<Object>>> defaultRules() {
		RoleHierarchy hierarchy = this.context.getBeanProvider(RoleHierarchy.class).getIfUnique();
		GrantedAuthorityDefaults defaults = this.context.getBeanProvider(GrantedAuthorityDefaults.class).getIfUnique();
		String prefix = (defaults != null) ? defaults.getRolePrefix() : "ROLE_";
		return (name) -> {
			AuthorityAuthorizationManager<Object> rule = AuthorityAuthorizationManager.hasAnyAuthority(name,
					prefix + name);
			if (hierarchy != null) {
				rule.setRoleHierarchy(hierarchy);
			}
			return List.of(rule);
		};
	}

	/** Loaded only with Spring Security 7. */
	private static final class Factories {

		static Optional<Function<String, List<AuthorizationManager<Object>>>> rulesFor(Class<?> request,
				ApplicationContext context) {
			return find(request, context).or(() -> find(Object.class, context))
				.map((factory) -> (name) -> rules(factory, name));
		}

		private static Optional<AuthorizationManagerFactory<Object>> find(Class<?> request,
				ApplicationContext context) {
			ResolvableType type = ResolvableType.forClassWithGenerics(AuthorizationManagerFactory.class, request);
			return (context.getBeanNamesForType(type).length > 0)
					? Optional.of(context.<AuthorizationManagerFactory<Object>>getBeanProvider(type).getObject())
					: Optional.empty();
		}

		private static List<AuthorizationManager<Object>> rules(AuthorizationManagerFactory<Object> factory,
				String name) {
			try {
				return List.of(factory.hasRole(name), factory.hasAuthority(name));
			}
			catch (IllegalArgumentException ex) {
				// Only so does a factory tell that the name starts with its role prefix.
				return List.of(factory.hasAuthority(name));
			}
		}

	}

	/** Loaded only if the application has servlets. */
	private static final class Servlets {

		static @Nullable Object request() {
			return (RequestContextHolder.getRequestAttributes() instanceof ServletRequestAttributes current)
					? new RequestAuthorizationContext(current.getRequest()) : null;
		}

	}

}
