package io.queuestarter.internal.actuate.guard;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.InvocationContext;
import org.springframework.boot.actuate.endpoint.OperationType;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvoker;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvokerAdvisor;
import org.springframework.boot.actuate.endpoint.invoke.OperationParameter;
import org.springframework.boot.actuate.endpoint.invoke.OperationParameters;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.WebServerNamespace;

import io.queuestarter.QueueException;
import io.queuestarter.internal.actuate.answer.Problem;
import io.queuestarter.internal.actuate.answer.ProblemException;
import io.queuestarter.internal.base.cluster.UnreadableException;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.control.browse.search.InvalidParameterException;

/**
 * Wraps each operation of the queue endpoints, to check its parameters and to shape its
 * result.
 * <ul>
 * <li>It rejects unknown parameters. Spring Boot would ignore them, so a misspelt filter
 * would select everything.</li>
 * <li>It rejects a body or query that overrides a part of the path, such as the queue's
 * id, because access rules see only the path.</li>
 * <li>It turns exceptions into {@link Problem} responses, and unwraps web responses for
 * JMX.</li>
 * </ul>
 */
public final class OperationGuard implements OperationInvokerAdvisor {

	static final Set<String> ENDPOINTS = Set.of("queues", "queuedlq", "queuejobs", "queuesearch");

	/**
	 * The action that does nothing. Its answer shows that the access rules let the user
	 * write.
	 */
	private static final String CHECK = "check";

	/** The answer to that action. */
	static final Map<String, Boolean> ALLOWED = Map.of("allowed", true);

	/**
	 * Parameters that may be omitted, but not be blank. An empty variable in a script
	 * must not make a command apply to the whole queue, or for ever.
	 */
	private static final Set<String> NON_BLANK_PARAMETERS = Set.of("target", "duration");

	private static final ScopedValue<@Nullable SecurityContext> USER = ScopedValue.newInstance();

	/**
	 * The user of the operation that runs on this thread, or null. A parameter for the
	 * user would change the signature of a released JMX operation.
	 * @return the user
	 */
	public static @Nullable SecurityContext currentUser() {
		return USER.isBound() ? USER.get() : null;
	}

	@Override
	public OperationInvoker apply(EndpointId endpoint, OperationType type, OperationParameters parameters,
			OperationInvoker invoker) {
		return ENDPOINTS.contains(endpoint.toLowerCaseString()) ? new Guarded(parameters.stream().toList(), invoker)
				: invoker;
	}

	private static final class Guarded implements OperationInvoker {

		/** All parameters that a request may have. */
		private final List<String> known;

		/** The parameters that belong in the body or query. */
		private final List<String> allowed;

		/** Parameters that the path sets, in its order. */
		private final List<String> selectors;

		private final OperationInvoker invoker;

		Guarded(List<OperationParameter> parameters, OperationInvoker invoker) {
			List<OperationParameter> given = parameters.stream()
				.filter((parameter) -> parameter.getType() != SecurityContext.class)
				.toList();
			this.known = given.stream().map(OperationParameter::getName).toList();
			this.allowed = given.stream()
				.filter((parameter) -> parameter.getAnnotation(Selector.class) == null)
				.map(OperationParameter::getName)
				.toList();
			this.selectors = this.known.stream().filter((name) -> !this.allowed.contains(name)).toList();
			this.invoker = invoker;
		}

		@Override
		public @Nullable Object invoke(InvocationContext context) {
			boolean web = context.canResolve(WebServerNamespace.class);
			if (!web) {
				// JMX consoles pass an empty text for a missing parameter, and it must
				// not select the records without a tenant.
				context.getArguments().remove("tenant", "");
				context.getArguments().remove("name", "");
			}
			Problem problem = web ? checkPath(context.getArguments()) : null;
			problem = (problem != null) ? problem : checkParameters(context.getArguments(), web);
			Object result = (problem != null) ? problem.response() : answer(context);
			return (!web && result instanceof WebEndpointResponse<?> response) ? response.getBody() : result;
		}

		private @Nullable Object answer(InvocationContext context) {
			if (CHECK.equals(context.getArguments().get("action"))) {
				return new WebEndpointResponse<>(ALLOWED);
			}
			try {
				return ScopedValue.where(USER, context.resolveArgument(SecurityContext.class))
					.call(() -> this.invoker.invoke(context));
			}
			catch (ProblemException ex) {
				return ex.getProblem().response();
			}
			catch (InvalidParameterException ex) {
				return Problem.invalidParameter(ex.getParameter(), ex.getValue(), ex.getAllowed()).response();
			}
			catch (UnreadableException ex) {
				return Problem
					.of("queue/unreadable-state", "Stored state cannot be read", 409, String.valueOf(ex.getMessage()),
							null)
					.response();
			}
			catch (QueueException ex) {
				return Problem
					.of("queue/broker", "Broker request failed", 503, String.valueOf(ex.getMessage()),
							"Try again. If it keeps failing, check the broker and the ACLs of this application.")
					.response();
			}
		}

		private @Nullable Problem checkPath(Map<String, ? extends @Nullable Object> arguments) {
			List<String> path = RequestPath.segments(arguments);
			int first = path.size() - this.selectors.size();
			for (int index = 0; first >= 0 && index < this.selectors.size(); index++) {
				String name = this.selectors.get(index);
				if (!path.get(first + index).equals(arguments.get(name))) {
					return Problem.of("queue/path-overridden", "Parameter contradicts the path", 400,
							"'" + name + "' is '" + Text.shortened(path.get(first + index))
									+ "' in the path, but the body or query has another value; nothing was done.",
							"Set it in the path only.");
				}
			}
			return null;
		}

		/**
		 * Finds an unknown, repeated, null or blank parameter. Null and blank text are
		 * rejected only in web requests, because JMX passes all parameters of an
		 * operation, with null or empty text for missing ones. A null reason widens no
		 * command, so it counts as missing.
		 */
		private @Nullable Problem checkParameters(Map<String, ? extends @Nullable Object> arguments, boolean web) {
			for (Map.Entry<String, ? extends @Nullable Object> argument : arguments.entrySet()) {
				if ((argument.getValue() == null && (!web || argument.getKey().equals("reason")))
						|| argument.getKey().equals(RequestPath.PARAMETER)) {
					continue;
				}
				if (!this.known.contains(argument.getKey())) {
					return Problem.unknownParameter(argument.getKey(), this.allowed);
				}
				if (argument.getValue() instanceof Collection<?> values) {
					return Problem.invalidParameter(argument.getKey(), values.toString(), List.of("one value"));
				}
				String text = String.valueOf(argument.getValue());
				if (argument.getValue() == null
						|| (web && NON_BLANK_PARAMETERS.contains(argument.getKey()) && text.trim().isBlank())) {
					return Problem.invalidParameter(argument.getKey(), text,
							List.of("a value; omit the parameter if it does not apply"));
				}
			}
			return null;
		}

	}

}
