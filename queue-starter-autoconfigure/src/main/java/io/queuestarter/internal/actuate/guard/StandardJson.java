package io.queuestarter.internal.actuate.guard;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;

import jakarta.servlet.http.HttpServletResponse;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.InvocationContext;
import org.springframework.boot.actuate.endpoint.OperationType;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvoker;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvokerAdvisor;
import org.springframework.boot.actuate.endpoint.invoke.OperationParameters;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.WebServerNamespace;
import org.springframework.util.ClassUtils;
import org.springframework.util.MimeType;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * Keeps the application's mapper from shaping the web answers of the queue endpoints, by
 * writing them with an {@link AnswerWriter}. Spring Boot's isolated mapper would not do,
 * because it omits nulls and can be switched off. <em>Thread-safe.</em>
 */
public final class StandardJson implements OperationInvokerAdvisor {

	private static final Logger LOGGER = LoggerFactory.getLogger(StandardJson.class);

	private static final boolean HAS_JACKSON_3 = ClassUtils.isPresent("tools.jackson.databind.json.JsonMapper",
			StandardJson.class.getClassLoader());

	/** Null without Jackson; the application's converters then write the answers. */
	private final @Nullable AnswerWriter writer;

	/**
	 * Creates the advisor. It must wrap all advisors that read or replace an answer.
	 * @param writer the writer, or {@code null} for that of Jackson 3
	 */
	public StandardJson(@Nullable AnswerWriter writer) {
		this.writer = (writer == null && HAS_JACKSON_3) ? new Jackson3() : writer;
	}

	@Override
	public OperationInvoker apply(EndpointId endpoint, OperationType type, OperationParameters parameters,
			OperationInvoker invoker) {
		return OperationGuard.ENDPOINTS.contains(endpoint.toLowerCaseString()) ? (context) -> invoke(invoker, context)
				: invoker;
	}

	private @Nullable Object invoke(OperationInvoker invoker, InvocationContext context) {
		Object answer = invoker.invoke(context);
		if (!context.canResolve(WebServerNamespace.class) || answer == null) {
			return answer;
		}
		WebEndpointResponse<?> response = (answer instanceof WebEndpointResponse<?> given) ? given
				: new WebEndpointResponse<>(answer);
		Object body = response.getBody();
		if (body == null || !isOurs(body) || this.writer == null) {
			return answer;
		}
		byte[] json = write(this.writer, body);
		int status = response.getStatus();
		MimeType contentType = Objects.requireNonNullElse(response.getContentType(),
				AcceptedType.of(context).getProducedMimeType());
		return (RequestPath.HAS_SERVLETS && SpringMvc.send(json, status, contentType))
				? new WebEndpointResponse<>(status) : new WebEndpointResponse<>(json, status, contentType);
	}

	private static byte[] write(AnswerWriter writer, Object body) {
		try {
			return writer.write(body);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	/** An application that extends an endpoint may answer with types of its own. */
	private static boolean isOurs(Object body) {
		return (body instanceof Record && body.getClass().getName().startsWith("io.queuestarter."))
				|| OperationGuard.ALLOWED.equals(body);
	}

	/** Loaded only if the application has Jackson 3. */
	static final class Jackson3 implements AnswerWriter {

		/** Surrogates are escaped, because UTF-8 cannot encode half of a pair. */
		private final JsonMapper mapper = JsonMapper.builder()
			.disable(JsonWriteFeature.COMBINE_UNICODE_SURROGATES_IN_UTF8)
			.build();

		@Override
		public byte[] write(Object answer) {
			return this.mapper.writeValueAsBytes(answer);
		}

	}

	/**
	 * Bypasses Spring MVC's message converters. If an application has put its JSON
	 * converter first, that converter would write our bytes as Base64. Loaded only if the
	 * application has servlets.
	 */
	private static final class SpringMvc {

		private static final String HANDLER = "org.springframework.web.servlet.HandlerMapping.bestMatchingHandler";

		/** Returns {@code false} if another framework handles the request. */
		static boolean send(byte[] json, int status, MimeType contentType) {
			HttpServletResponse response = (RequestContextHolder
				.getRequestAttributes() instanceof ServletRequestAttributes current
					&& current.getRequest().getAttribute(HANDLER) != null) ? current.getResponse() : null;
			if (response == null) {
				return false;
			}
			response.setStatus(status);
			response.setContentType(contentType.toString());
			response.setContentLength(json.length);
			try {
				response.getOutputStream().write(json);
			}
			catch (IOException ex) {
				LOGGER.debug("The client disconnected before it had the answer", ex);
			}
			return true;
		}

	}

}
