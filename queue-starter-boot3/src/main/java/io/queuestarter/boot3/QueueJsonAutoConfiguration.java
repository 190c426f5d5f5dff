package io.queuestarter.boot3;

import java.io.IOException;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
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
import io.queuestarter.autoconfigure.beans.JacksonSettings;
import io.queuestarter.internal.engine.handler.decode.DroppedFields;
import io.queuestarter.internal.engine.handler.decode.JsonPayloads;

/**
 * Auto-configuration of payloads in JSON, with Jackson 2, which Spring Boot 3 has.
 *
 * @since 0.1.0
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(before = KafkaQueueAutoConfiguration.class,
		afterName = "org.springframework.boot.autoconfigure.jackson.JacksonAutoConfiguration")
@ConditionalOnClass(ObjectMapper.class)
@ConditionalOnBean(ObjectMapper.class)
public final class QueueJsonAutoConfiguration {

	QueueJsonAutoConfiguration() {
	}

	@Bean
	@Lazy
	@ConditionalOnMissingBean
	JsonPayloads queueStarterJsonPayloads(ObjectProvider<ObjectMapper> mapper, Environment environment) {
		ObjectMapper chosen = JacksonSettings.mapper(mapper);
		ObjectReader strict = chosen.reader();
		if (!JacksonSettings.isSet(DeserializationFeature.ACCEPT_FLOAT_AS_INT, environment)) {
			strict = strict.without(DeserializationFeature.ACCEPT_FLOAT_AS_INT);
		}
		if (!JacksonSettings.isSet(DeserializationFeature.FAIL_ON_TRAILING_TOKENS, environment)) {
			strict = strict.with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
		}
		return payloads(chosen, strict);
	}

	private static JsonPayloads payloads(ObjectMapper mapper, ObjectReader strict) {
		Map<Type, ObjectReader> readers = new ConcurrentHashMap<>();
		Function<Type, ObjectReader> readerFor = (type) -> strict.forType(mapper.constructType(type));
		DroppedFields droppedFields = new DroppedFields(JacksonType.sourceOf(mapper));
		return new JsonPayloads() {

			@Override
			public Object mapper() {
				return mapper;
			}

			@Override
			public DroppedFields droppedFields() {
				return droppedFields;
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
			public @Nullable List<Object> fieldOf(Exception error) {
				if (error instanceof JsonMappingException mismatch
						&& !(error.getCause() instanceof JsonParseException)) {
					return mismatch.getPath()
						.stream()
						.<Object>map((step) -> (step.getFieldName() != null) ? step.getFieldName() : step.getIndex())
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

}
