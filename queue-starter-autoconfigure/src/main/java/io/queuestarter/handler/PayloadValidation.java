package io.queuestarter.handler;

import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.core.MethodParameter;
import org.springframework.kafka.annotation.KafkaListenerConfigurer;
import org.springframework.kafka.config.KafkaListenerEndpointRegistrar;
import org.springframework.messaging.Message;
import org.springframework.messaging.converter.SimpleMessageConverter;
import org.springframework.messaging.handler.annotation.support.PayloadMethodArgumentResolver;
import org.springframework.messaging.handler.invocation.HandlerMethodArgumentResolver;
import org.springframework.messaging.handler.invocation.HandlerMethodArgumentResolverComposite;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;
import org.springframework.util.ObjectUtils;
import org.springframework.validation.Validator;

/**
 * Validates the {@code @Valid} payloads of queues. Spring Kafka has one validator for all
 * listeners, so setting that would change the plain ones. <em>Thread-safe.</em>
 *
 * @since 0.1.0
 */
public final class PayloadValidation implements KafkaListenerConfigurer {

	private final ObjectProvider<Validator> validators;

	/** Volatile; set before the first container is created. */
	private volatile @Nullable KafkaListenerEndpointRegistrar registrar;

	/**
	 * Creates a validation.
	 * @param validators validators of the application. If none is primary, each checks
	 * the payloads that it supports
	 */
	public PayloadValidation(ObjectProvider<Validator> validators) {
		this.validators = validators;
	}

	@Override
	public void configureKafkaListeners(KafkaListenerEndpointRegistrar endpoints) {
		this.registrar = endpoints;
	}

	/**
	 * Adds the validation, unless the application has given Spring Kafka a validator.
	 * @param method a handler of a queue
	 * @return the same handler
	 */
	public InvocableHandlerMethod addTo(InvocableHandlerMethod method) {
		KafkaListenerEndpointRegistrar endpoints = this.registrar;
		boolean hasOwn = endpoints != null
				&& (endpoints.getValidator() != null || endpoints.getMessageHandlerMethodFactory() != null);
		if (!hasOwn && Stream.of(method.getMethodParameters()).anyMatch(MethodParameter::hasParameterAnnotations)) {
			// Spring has no getter for them.
			var resolvers = (HandlerMethodArgumentResolverComposite) Objects
				.requireNonNull(new DirectFieldAccessor(method).getPropertyValue("resolvers"));
			List<Check> checks = checks();
			method.setMessageMethodArgumentResolvers(
					new HandlerMethodArgumentResolverComposite().addResolvers(resolvers.getResolvers()
						.stream()
						.map((resolver) -> (resolver instanceof PayloadMethodArgumentResolver)
								? new ValidatingResolver(resolver, checks) : resolver)
						.toList()));
		}
		return method;
	}

	private List<Check> checks() {
		Validator primary = this.validators.getIfUnique();
		return (primary != null) ? List.of(new Check(primary, (type) -> true))
				: this.validators.orderedStream()
					.map((validator) -> new Check(validator, validator::supports))
					.toList();
	}

	private record ValidatingResolver(HandlerMethodArgumentResolver payloads,
			List<Check> checks) implements HandlerMethodArgumentResolver {

		@Override
		public boolean supportsParameter(MethodParameter parameter) {
			return this.payloads.supportsParameter(parameter);
		}

		@Override
		public @Nullable Object resolveArgument(MethodParameter parameter, Message<?> message) throws Exception {
			Object argument = this.payloads.resolveArgument(parameter, message);
			Object payload = ObjectUtils.unwrapOptional(argument);
			if (payload != null) {
				this.checks.forEach((check) -> check.apply(message, parameter, payload));
			}
			return argument;
		}

	}

	/** Uses Spring's rules for annotations, groups and the exception. */
	private static final class Check extends PayloadMethodArgumentResolver {

		private final Predicate<Class<?>> supports;

		Check(Validator validator, Predicate<Class<?>> supports) {
			super(new SimpleMessageConverter(), validator);
			this.supports = supports;
		}

		void apply(Message<?> message, MethodParameter parameter, Object payload) {
			if (this.supports.test(payload.getClass())) {
				validate(message, parameter, payload);
			}
		}

	}

}
