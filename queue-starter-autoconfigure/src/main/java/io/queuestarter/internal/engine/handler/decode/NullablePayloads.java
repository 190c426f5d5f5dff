package io.queuestarter.internal.engine.handler.decode;

import java.lang.annotation.Annotation;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

import org.springframework.core.MethodParameter;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.annotation.SynthesizingMethodParameter;
import org.springframework.messaging.handler.annotation.Payload;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;

/**
 * Lets a nullable payload parameter receive tombstones. Spring passes {@code null} only
 * to a parameter with {@code @Payload(required = false)}, so this class makes nullable
 * parameters appear to have that annotation.
 */
public final class NullablePayloads {

	private static final Payload OPTIONAL = AnnotationUtils.synthesizeAnnotation(Map.of("required", false),
			Payload.class, null);

	private NullablePayloads() {
	}

	/**
	 * Adds the annotation to all nullable parameters of a method. That is harmless for
	 * parameters that are not the payload, because only the payload resolver reads it.
	 */
	public static InvocableHandlerMethod allow(InvocableHandlerMethod method) {
		MethodParameter[] parameters = method.getMethodParameters();
		for (int index = 0; index < parameters.length; index++) {
			Payload own = parameters[index].getParameterAnnotation(Payload.class);
			if (isNullable(parameters[index]) && (own == null || own.required())
					&& parameters[index] instanceof SynthesizingMethodParameter parameter) {
				parameters[index] = new OptionalPayload(parameter);
			}
		}
		return method;
	}

	/** Whether a payload parameter gets {@code null} for a tombstone. */
	public static boolean takesTombstones(MethodParameter parameter) {
		Payload payload = parameter.getParameterAnnotation(Payload.class);
		return isNullable(parameter) || (payload != null && !payload.required());
	}

	/**
	 * Whether a parameter accepts null. Type annotations such as JSpecify's are checked
	 * here, because Spring 6 ignores them.
	 */
	@SuppressWarnings("deprecation")
	public static boolean isNullable(MethodParameter parameter) {
		return (parameter.isOptional() && parameter.getParameterType() != Optional.class)
				|| Stream.of(parameter.getParameter().getAnnotatedType().getAnnotations())
					.anyMatch((annotation) -> annotation.annotationType().getSimpleName().equals("Nullable"));
	}

	private static final class OptionalPayload extends SynthesizingMethodParameter {

		private final SynthesizingMethodParameter original;

		OptionalPayload(SynthesizingMethodParameter original) {
			super(original);
			this.original = original;
		}

		@Override
		public Annotation[] getParameterAnnotations() {
			return Stream
				.concat(Stream.of(OPTIONAL),
						Stream.of(this.original.getParameterAnnotations())
							.filter((other) -> !(other instanceof Payload)))
				.toArray(Annotation[]::new);
		}

		@Override
		public Class<?> getContainingClass() {
			return this.original.getContainingClass();
		}

		@Override
		public OptionalPayload clone() {
			return new OptionalPayload(this.original.clone());
		}

	}

}
