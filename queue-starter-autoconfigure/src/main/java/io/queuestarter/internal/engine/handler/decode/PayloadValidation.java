package io.queuestarter.internal.engine.handler.decode;

import java.util.List;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.core.MethodParameter;
import org.springframework.kafka.annotation.KafkaListenerConfigurer;
import org.springframework.kafka.config.KafkaListenerEndpointRegistrar;
import org.springframework.kafka.config.MultiMethodKafkaListenerEndpoint;
import org.springframework.messaging.Message;
import org.springframework.messaging.converter.SimpleMessageConverter;
import org.springframework.messaging.handler.annotation.support.PayloadMethodArgumentResolver;
import org.springframework.messaging.handler.invocation.HandlerMethodArgumentResolver;
import org.springframework.messaging.handler.invocation.HandlerMethodArgumentResolverComposite;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;
import org.springframework.util.ObjectUtils;
import org.springframework.validation.Errors;
import org.springframework.validation.SmartValidator;
import org.springframework.validation.ValidationUtils;
import org.springframework.validation.Validator;

import io.queuestarter.internal.base.reflect.PrivateField;

/**
 * Validates the {@code @Valid} payloads of queues. The validator is added to each handler
 * of a queue, because Spring Kafka's own setting is global, and would also change plain
 * {@code @KafkaListener} methods. <em>Thread-safe.</em>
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
	 * Adds the validation to a listener class with a default handler, whose payloads do
	 * not pass through an argument resolver.
	 */
	public void addTo(MultiMethodKafkaListenerEndpoint<?, ?> endpoint) {
		if (isNeeded()) {
			endpoint.setValidator(validator());
		}
	}

	/** Adds the validation to a handler method, and returns that method. */
	public InvocableHandlerMethod addTo(InvocableHandlerMethod method) {
		// A method without parameter annotations has no @Valid.
		if (isNeeded() && Stream.of(method.getMethodParameters()).anyMatch(MethodParameter::hasParameterAnnotations)) {
			var resolvers = (HandlerMethodArgumentResolverComposite) PrivateField.ARGUMENT_RESOLVERS.required(method);
			Validator validator = validator();
			method.setMessageMethodArgumentResolvers(
					new HandlerMethodArgumentResolverComposite().addResolvers(resolvers.getResolvers()
						.stream()
						.map((resolver) -> (resolver instanceof PayloadMethodArgumentResolver)
								? new ValidatingResolver(resolver, validator) : resolver)
						.toList()));
		}
		return method;
	}

	/**
	 * The validations of the payloads inside a method's parameters. Spring Kafka has
	 * none, even if the application has given it a validator.
	 */
	List<ElementValidation> ofElements(InvocableHandlerMethod method) {
		return Stream.of(method.getMethodParameters())
			.flatMap((parameter) -> Stream.ofNullable(ElementValidation.of(parameter, this::validator)))
			.toList();
	}

	/**
	 * Returns false if the application has no validator, or has given Spring Kafka its
	 * own validator or handler method factory.
	 */
	private boolean isNeeded() {
		KafkaListenerEndpointRegistrar endpoints = this.registrar;
		return (endpoints == null
				|| (endpoints.getValidator() == null && endpoints.getMessageHandlerMethodFactory() == null))
				&& this.validators.stream().findAny().isPresent();
	}

	private Validator validator() {
		KafkaListenerEndpointRegistrar endpoints = this.registrar;
		Validator ofSpringKafka = (endpoints != null) ? endpoints.getValidator() : null;
		return (ofSpringKafka != null) ? ofSpringKafka
				: this.validators.getIfUnique(() -> new SupportingValidators(this.validators.orderedStream().toList()));
	}

	private record SupportingValidators(List<Validator> all) implements SmartValidator {

		@Override
		public boolean supports(Class<?> type) {
			return true;
		}

		@Override
		public void validate(Object payload, Errors errors) {
			validate(payload, errors, new Object[0]);
		}

		@Override
		public void validate(Object payload, Errors errors, Object... groups) {
			this.all.stream()
				.filter((validator) -> validator.supports(payload.getClass()))
				.forEach((validator) -> ValidationUtils.invokeValidator(validator, payload, errors, groups));
		}

	}

	/**
	 * Validates what another resolver returns. It extends Spring's resolver in order to
	 * inherit the rules for annotations, groups and the exception.
	 */
	private static final class ValidatingResolver extends PayloadMethodArgumentResolver {

		private final HandlerMethodArgumentResolver payloads;

		private final Validator validator;

		ValidatingResolver(HandlerMethodArgumentResolver payloads, Validator validator) {
			super(new SimpleMessageConverter(), validator);
			this.payloads = payloads;
			this.validator = validator;
		}

		@Override
		public boolean supportsParameter(MethodParameter parameter) {
			return this.payloads.supportsParameter(parameter);
		}

		@Override
		public @Nullable Object resolveArgument(MethodParameter parameter, Message<?> message) throws Exception {
			Object argument = this.payloads.resolveArgument(parameter, message);
			Object payload = ObjectUtils.unwrapOptional(argument);
			// A validator for the elements may cast whatever it gets.
			if (payload != null && (this.validator.supports(payload.getClass())
					|| !ElementValidation.isContainer(payload.getClass()))) {
				validate(message, parameter, payload);
			}
			return argument;
		}

	}

}
