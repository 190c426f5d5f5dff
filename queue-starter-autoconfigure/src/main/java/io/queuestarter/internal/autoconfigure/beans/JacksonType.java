package io.queuestarter.internal.autoconfigure.beans;

import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.AnnotationIntrospector;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.PropertyName;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.bean.BeanDeserializerBase;
import tools.jackson.databind.deser.std.ContainerDeserializerBase;
import tools.jackson.databind.deser.std.ReferenceTypeDeserializer;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.jsontype.TypeDeserializer;

import io.queuestarter.internal.engine.handler.decode.JsonType;

/**
 * Describes a type by the deserializer that Jackson 3 has built for it.
 *
 * @param ids reads the id of a subtype, or null
 * @param member the field, setter or parameter that has the type, or null
 */
public record JacksonType(DeserializationContext context, JavaType type, @Nullable ValueDeserializer<?> deserializer,
		@Nullable TypeDeserializer ids, @Nullable AnnotatedMember member) implements JsonType {

	public static Source sourceOf(ObjectMapper mapper) {
		ObjectMapper plain = new ObjectMapper();
		return new Source() {

			@Override
			public JsonType typeOf(Type type) {
				return of(mapper._deserializationContext(), mapper.constructType(type), null, null);
			}

			@Override
			public @Nullable Object parse(byte[] json) {
				try (JsonParser parser = mapper.createParser(json)) {
					Object tree = plain.readValue(parser, Object.class);
					return (mapper.deserializationConfig().useRootWrapping() && tree instanceof Map<?, ?> root)
							? root.values().iterator().next() : tree;
				}
			}

		};
	}

	private static JsonType of(DeserializationContext context, JavaType type, @Nullable Object custom,
			@Nullable AnnotatedMember member) {
		return new JacksonType(context, type,
				(custom instanceof ValueDeserializer<?> given) ? given
						: context.findContextualValueDeserializer(type, null),
				(type.getTypeHandler() instanceof TypeDeserializer ids) ? ids : context.findTypeDeserializer(type),
				member);
	}

	@Override
	public @Nullable JsonType element() {
		return (this.deserializer instanceof ContainerDeserializerBase<?> container)
				? of(this.context, container.getContentType(), container.getContentDeserializer(), this.member) : null;
	}

	@Override
	public @Nullable JsonType referenced() {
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
	public @Nullable JsonType subtype(String id) {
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
		BeanDescription description = this.context.introspectBeanDescription(bean.getValueType());
		AnnotationIntrospector annotations = config.getAnnotationIntrospector();
		// This comes first, because it makes Jackson collect the ignored names.
		boolean takesAnyField = description.findAnySetterAccessor() != null || description.findProperties()
			.stream()
			.flatMap((property) -> Stream.ofNullable(property.getConstructorParameter()))
			.anyMatch((parameter) -> Boolean.TRUE.equals(annotations.hasAnySetter(config, parameter)));
		Set<String> ignored = new HashSet<>(description.getIgnoredPropertyNames());
		Stream
			.of(config.getDefaultPropertyIgnorals(description.getBeanClass(), description.getClassInfo()),
					(this.member != null) ? annotations.findPropertyIgnoralByName(config, this.member) : null)
			.filter(Objects::nonNull)
			.forEach((names) -> ignored.addAll(names.findIgnoredForDeserialization()));
		return new Bean(this.type.getRawClass(), properties, ignored, bean.isCaseInsensitive(), takesAnyField);
	}

}
