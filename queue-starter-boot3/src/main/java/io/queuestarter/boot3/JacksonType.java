package io.queuestarter.boot3;

import java.io.IOException;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.AnnotationIntrospector;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyName;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.deser.std.ContainerDeserializerBase;
import com.fasterxml.jackson.databind.deser.std.ReferenceTypeDeserializer;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.jsontype.TypeDeserializer;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.handler.decode.JsonType;

/**
 * Describes a type by the deserializer that Jackson 2 has built for it.
 *
 * @param ids reads the id of a subtype, or null
 * @param member the field, setter or parameter that has the type, or null
 */
record JacksonType(DeserializationContext context, JavaType type, @Nullable JsonDeserializer<?> deserializer,
		@Nullable TypeDeserializer ids, @Nullable AnnotatedMember member) implements JsonType {

	static Source sourceOf(ObjectMapper mapper) {
		ObjectMapper plain = new ObjectMapper();
		return new Source() {

			@Override
			public JsonType typeOf(Type type) throws IOException {
				return of(((DefaultDeserializationContext) mapper.getDeserializationContext())
					.createDummyInstance(mapper.getDeserializationConfig()), mapper.constructType(type), null, null);
			}

			@Override
			public @Nullable Object parse(byte[] json) throws IOException {
				try (JsonParser parser = mapper.createParser(json)) {
					Object tree = plain.readValue(parser, Object.class);
					return (mapper.getDeserializationConfig().useRootWrapping() && tree instanceof Map<?, ?> root)
							? root.values().iterator().next() : tree;
				}
			}

		};
	}

	private static JsonType of(DeserializationContext context, JavaType type, @Nullable Object custom,
			@Nullable AnnotatedMember member) throws IOException {
		return new JacksonType(context, type,
				(custom instanceof JsonDeserializer<?> given) ? given
						: context.findContextualValueDeserializer(type, null),
				(type.getTypeHandler() instanceof TypeDeserializer ids) ? ids
						: context.getFactory().findTypeDeserializer(context.getConfig(), type),
				member);
	}

	@Override
	public @Nullable JsonType element() throws IOException {
		return (this.deserializer instanceof ContainerDeserializerBase<?> container)
				? of(this.context, container.getContentType(), container.getContentDeserializer(), this.member) : null;
	}

	@Override
	public @Nullable JsonType referenced() throws IOException {
		JavaType content = this.type.getContentType();
		return (this.deserializer instanceof ReferenceTypeDeserializer)
				? of(this.context, content, content.getValueHandler(), this.member) : null;
	}

	@Override
	public @Nullable TypeId typeId() {
		return (this.ids != null) ? new TypeId(String.valueOf(this.ids.getTypeInclusion()), this.ids.getPropertyName())
				: null;
	}

	@Override
	public @Nullable JsonType subtype(String id) throws IOException {
		JavaType subtype = (this.ids != null) ? this.ids.getTypeIdResolver().typeFromId(this.context, id) : null;
		return (subtype != null) ? of(this.context, subtype, null, this.member) : null;
	}

	@Override
	public @Nullable Bean bean() {
		if (!(this.deserializer instanceof BeanDeserializerBase bean)
				|| bean.getValueInstantiator().canCreateUsingDelegate()) {
			return null;
		}
		DeserializationConfig config = this.context.getConfig();
		List<Property> properties = new ArrayList<>();
		bean.properties()
			.forEachRemaining((property) -> properties.add(new Property(property.getName(),
					property.findAliases(config).stream().map(PropertyName::getSimpleName).toList(),
					new JacksonType(this.context, property.getType(), property.getValueDeserializer(),
							property.getValueTypeDeserializer(), property.getMember()))));
		BeanDescription description = config.introspect(bean.getValueType());
		AnnotationIntrospector annotations = config.getAnnotationIntrospector();
		// This comes first, because it makes Jackson collect the ignored names.
		boolean takesAnyField = description.findAnySetterAccessor() != null || description.findProperties()
			.stream()
			.flatMap((property) -> Stream.ofNullable(property.getConstructorParameter()))
			.anyMatch((parameter) -> Boolean.TRUE.equals(annotations.hasAnySetter(parameter)));
		Set<String> ignored = new HashSet<>(description.getIgnoredPropertyNames());
		Stream
			.of(config.getDefaultPropertyIgnorals(description.getBeanClass(), description.getClassInfo()),
					(this.member != null) ? annotations.findPropertyIgnoralByName(config, this.member) : null)
			.filter(Objects::nonNull)
			.forEach((names) -> ignored.addAll(names.findIgnoredForDeserialization()));
		return new Bean(this.type.getRawClass(), properties, ignored, bean.isCaseInsensitive(), takesAnyField);
	}

}
