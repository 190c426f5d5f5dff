package io.queuestarter.autoconfigure;

import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;
import tools.jackson.core.JacksonException;
import tools.jackson.core.exc.InputCoercionException;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.DecimalNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ValueNode;

import io.queuestarter.internal.autoconfigure.beans.JacksonSettings;
import io.queuestarter.internal.engine.handler.decode.JsonPayloads;
import io.queuestarter.internal.engine.handler.decode.fields.FieldNames;

/**
 * Auto-configuration of JSON payloads with Jackson 3, the default of Spring Boot 4.
 *
 * @since 0.1.0
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(before = KafkaQueueAutoConfiguration.class,
		afterName = "org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration")
@ConditionalOnClass(JsonMapper.class)
@ConditionalOnBean(JsonMapper.class)
public final class QueueJsonAutoConfiguration {

	QueueJsonAutoConfiguration() {
	}

	@Bean
	@Lazy
	@ConditionalOnMissingBean
	JsonPayloads queueStarterJsonPayloads(ObjectProvider<JsonMapper> mapper, Environment environment) {
		JsonMapper chosen = JacksonSettings.mapper(mapper);
		ObjectReader strict = chosen.reader();
		// By default, Jackson would silently read 12.5 as 12 for a field that is a whole
		// number.
		if (!JacksonSettings.allowsFractions(environment)) {
			strict = strict.without(DeserializationFeature.ACCEPT_FLOAT_AS_INT);
		}
		if (!JacksonSettings.allowsTrailingText(environment)) {
			strict = strict.with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
		}
		return payloads(chosen, strict);
	}

	private static JsonPayloads payloads(JsonMapper mapper, ObjectReader strict) {
		Map<Type, ObjectReader> readers = new ConcurrentHashMap<>();
		Function<Type, ObjectReader> readerFor = (type) -> strict.forType(mapper.constructType(type));
		ObjectReader trees = strict.with(new WholeNumbers())
			.with(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
			.withRootName("");
		FieldNames fieldNames = new FieldNames(mapper);
		return new JsonPayloads() {

			@Override
			public Object mapper() {
				return mapper;
			}

			@Override
			public FieldNames fieldNames() {
				return fieldNames;
			}

			@Override
			public @Nullable Object read(byte[] json, Type type) {
				return mapper.readValue(json, mapper.constructType(type));
			}

			@Override
			public @Nullable Object readStrictly(byte[] json, Type type) {
				return readers.computeIfAbsent(type, readerFor).readValue(json);
			}

			@Override
			public void checkFractions(byte[] json, Type type) {
				readers.computeIfAbsent(type, readerFor).readValue(trees.readTree(json));
			}

			/**
			 * Returns the path to the field whose value does not fit, as names and list
			 * indexes. Returns null for other errors, such as malformed JSON. A number
			 * that is out of range is not malformed, although Jackson's parser reports
			 * it.
			 */
			@Override
			public @Nullable List<Object> fieldOf(Exception error) {
				boolean isMalformed = error instanceof StreamReadException
						&& !(error instanceof InputCoercionException);
				return (error instanceof JacksonException mismatch && !isMalformed) ? mismatch.getPath()
					.stream()
					.<Object>map((step) -> stepOf(step.from(), step.getPropertyName(), step.getIndex()))
					.toList() : null;
			}

			@Override
			public byte[] write(Object payload) {
				return mapper.writeValueAsBytes(payload);
			}

		};
	}

	/** Builds trees in which a number such as 25.0 is a whole number. */
	@SuppressWarnings("serial")
	private static final class WholeNumbers extends JsonNodeFactory {

		@Override
		public ValueNode numberNode(BigDecimal number) {
			return JsonPayloads.isWhole(number) ? numberNode(number.longValue()) : DecimalNode.valueOf(number);
		}

	}

}
