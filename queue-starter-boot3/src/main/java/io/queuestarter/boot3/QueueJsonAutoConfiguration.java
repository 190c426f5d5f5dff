package io.queuestarter.boot3;

import java.io.IOException;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ValueNode;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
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

import io.queuestarter.autoconfigure.KafkaQueueAutoConfiguration;
import io.queuestarter.internal.actuate.guard.AnswerWriter;
import io.queuestarter.internal.autoconfigure.beans.JacksonSettings;
import io.queuestarter.internal.engine.handler.decode.JsonPayloads;
import io.queuestarter.internal.engine.handler.decode.fields.FieldNames;

/**
 * Auto-configuration of payloads and answers in JSON, with Jackson 2, which Spring Boot 3
 * has.
 *
 * @since 0.1.0
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(before = KafkaQueueAutoConfiguration.class,
		afterName = "org.springframework.boot.autoconfigure.jackson.JacksonAutoConfiguration")
@ConditionalOnClass(ObjectMapper.class)
public final class QueueJsonAutoConfiguration {

	QueueJsonAutoConfiguration() {
	}

	@Bean
	@Lazy
	@ConditionalOnBean(ObjectMapper.class)
	@ConditionalOnMissingBean
	JsonPayloads queueStarterJsonPayloads(ObjectProvider<ObjectMapper> mapper, Environment environment) {
		ObjectMapper chosen = JacksonSettings.mapper(mapper);
		ObjectReader strict = chosen.reader();
		if (!JacksonSettings.allowsFractions(environment)) {
			strict = strict.without(DeserializationFeature.ACCEPT_FLOAT_AS_INT);
		}
		if (!JacksonSettings.allowsTrailingText(environment)) {
			strict = strict.with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
		}
		return payloads(chosen, strict);
	}

	@Bean
	@Lazy
	AnswerWriter queueStarterAnswerWriter() {
		return JsonMapper.builder()
			.addModule(new SimpleModule().addSerializer(Instant.class, ToStringSerializer.instance)
				.addSerializer(Duration.class, ToStringSerializer.instance))
			.enable(SerializationFeature.WRITE_ENUMS_USING_TO_STRING)
			.build()::writeValueAsBytes;
	}

	private static JsonPayloads payloads(ObjectMapper mapper, ObjectReader strict) {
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
			public @Nullable Object read(byte[] json, Type type) throws IOException {
				return mapper.readValue(json, mapper.constructType(type));
			}

			@Override
			public @Nullable Object readStrictly(byte[] json, Type type) throws IOException {
				return readers.computeIfAbsent(type, readerFor).readValue(json);
			}

			@Override
			public void checkFractions(byte[] json, Type type) throws IOException {
				readers.computeIfAbsent(type, readerFor).readValue(trees.readTree(json));
			}

			@Override
			public @Nullable List<Object> fieldOf(Exception error) {
				if (error instanceof JsonMappingException mismatch
						&& !(error.getCause() instanceof JsonParseException)) {
					return mismatch.getPath()
						.stream()
						.<Object>map((step) -> stepOf(step.getFrom(), step.getFieldName(), step.getIndex()))
						.toList();
				}
				return null;
			}

			@Override
			public byte[] write(Object payload) throws IOException {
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
