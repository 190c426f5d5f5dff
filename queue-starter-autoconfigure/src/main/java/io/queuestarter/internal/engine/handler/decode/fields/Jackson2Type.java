package io.queuestarter.internal.engine.handler.decode.fields;

import java.io.IOException;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

import com.fasterxml.jackson.databind.AnnotationIntrospector;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyName;
import com.fasterxml.jackson.databind.deser.BasicDeserializerFactory;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.ValueInstantiator;
import com.fasterxml.jackson.databind.deser.std.ContainerDeserializerBase;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.deser.std.ReferenceTypeDeserializer;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.jsontype.TypeDeserializer;
import com.fasterxml.jackson.databind.util.NameTransformer;
import org.jspecify.annotations.Nullable;

/**
 * Describes a type by the deserializer that Jackson 2 has built for it. Keep it in step
 * with {@link Jackson3Type}.
 *
 * @param ids reads the id of a subtype, or null
 * @param member the field, setter or parameter that has the type, or null
 */
record Jackson2Type(ObjectMapper mapper, JavaType type, @Nullable JsonDeserializer<?> deserializer,
		@Nullable TypeDeserializer ids, @Nullable AnnotatedMember member) implements JsonType {

	/** Returns null if the mapper reads another format than JSON. */
	static @Nullable JsonType of(Object mapper, Type type) throws IOException {
		ObjectMapper json = (ObjectMapper) mapper;
		JavaType root = json.constructType(type);
		// A root name is like the only key of a map.
		JavaType outermost = json.getDeserializationConfig().useRootWrapping()
				? json.getTypeFactory().constructMapType(Map.class, json.constructType(String.class), root) : root;
		return "JSON".equals(json.getFactory().getFormatName())
				? new Jackson2Type(json, root, null, null, null).inner(outermost) : null;
	}

	/** A new one for each use, because a context is not thread-safe. */
	private DeserializationContext context() {
		return ((DefaultDeserializationContext) this.mapper.getDeserializationContext())
			.createDummyInstance(this.mapper.getDeserializationConfig());
	}

	/** Follows a deserializer that an annotation has attached to the type. */
	private JsonType inner(JavaType inner) throws IOException {
		return inner(inner, inner.getValueHandler());
	}

	private JsonType inner(JavaType inner, @Nullable Object custom) throws IOException {
		DeserializationContext context = context();
		return new Jackson2Type(this.mapper, inner,
				(custom instanceof JsonDeserializer<?> given) ? given
						: context.findContextualValueDeserializer(inner, null),
				(inner.getTypeHandler() instanceof TypeDeserializer own) ? own
						: context.getFactory().findTypeDeserializer(context.getConfig(), inner),
				this.member);
	}

	@Override
	public @Nullable JsonType element() throws IOException {
		return (this.deserializer instanceof ContainerDeserializerBase<?> container)
				? inner(container.getContentType(), container.getContentDeserializer()) : null;
	}

	@Override
	public boolean isMap() {
		JavaType read = (this.deserializer instanceof ContainerDeserializerBase<?> container) ? container.getValueType()
				: null;
		return read != null && !read.isCollectionLikeType() && !read.isArrayType();
	}

	@Override
	public boolean isBoolean() {
		return this.type.hasRawClass(boolean.class) || this.type.hasRawClass(Boolean.class);
	}

	@Override
	public @Nullable JsonType delegate() throws IOException {
		if (this.deserializer instanceof ReferenceTypeDeserializer<?> reference) {
			return inner(reference.getValueType().getContentType());
		}
		if (this.deserializer instanceof BeanDeserializerBase bean) {
			ValueInstantiator creators = bean.getValueInstantiator();
			DeserializationConfig config = context().getConfig();
			if (creators.canCreateUsingDelegate()) {
				return inner(creators.getDelegateType(config));
			}
			return (creators.canCreateUsingArrayDelegate() && !bean.properties().hasNext())
					? inner(creators.getArrayDelegateType(config)) : null;
		}
		JsonDeserializer<?> wrapped = (this.deserializer != null) ? this.deserializer.getDelegatee() : null;
		return (wrapped != null) ? new Jackson2Type(this.mapper, this.type, wrapped, null, this.member) : null;
	}

	@Override
	public boolean isWrapper() {
		return this.deserializer instanceof DelegatingDeserializer;
	}

	@Override
	public @Nullable TypeId typeId() {
		return (this.ids != null) ? TypeId.of(this.ids.getTypeInclusion(), this.ids.getPropertyName(),
				this.mapper.isEnabled(MapperFeature.ACCEPT_CASE_INSENSITIVE_PROPERTIES)) : null;
	}

	@Override
	public @Nullable JsonType subtype(String id) throws IOException {
		JavaType subtype = (this.ids != null) ? this.ids.getTypeIdResolver().typeFromId(context(), id) : null;
		if (subtype == null) {
			return null;
		}
		return subtype.hasGenericTypes() ? concrete(subtype) : concrete(subtype.getRawClass());
	}

	@Override
	public JsonType defaultSubtype() throws IOException {
		Class<?> named = (this.ids != null) ? this.ids.getDefaultImpl() : null;
		return (named != null && this.type.isTypeOrSuperTypeOf(named)) ? concrete(named)
				: new Jackson2Type(this.mapper, this.type, this.deserializer, null, this.member);
	}

	@Override
	public List<JsonType> subtypes() throws IOException {
		DeserializationConfig config = context().getConfig();
		List<JsonType> subtypes = new ArrayList<>();
		for (NamedType named : config.getSubtypeResolver()
			.collectAndResolveSubtypesByTypeId(config, this.member, this.type)) {
			subtypes.add(concrete(named.getType()));
		}
		return subtypes;
	}

	private JsonType concrete(Class<?> subclass) throws IOException {
		return concrete(context().constructSpecializedType(this.type, subclass));
	}

	private JsonType concrete(JavaType subtype) throws IOException {
		return new Jackson2Type(this.mapper, subtype, context().findContextualValueDeserializer(subtype, null), null,
				this.member);
	}

	@Override
	public @Nullable Bean bean() throws IOException {
		return bean(NameTransformer.NOP, List.of());
	}

	/**
	 * Describes a bean that may be unwrapped in another one.
	 * @param outer the prefix and suffix that the enclosing beans give to its fields
	 * @param enclosing the types of those beans, because a class may unwrap itself
	 */
	private @Nullable Bean bean(NameTransformer outer, List<JavaType> enclosing) throws IOException {
		if (!(this.deserializer instanceof BeanDeserializerBase bean) || enclosing.contains(this.type)) {
			return null;
		}
		DeserializationContext context = context();
		DeserializationConfig config = context.getConfig();
		Map<String, Property> properties = new LinkedHashMap<>();
		Consumer<SettableBeanProperty> add = (property) -> properties.putIfAbsent(property.getName(),
				new Property(property.getName(),
						property.findAliases(config).stream().map(PropertyName::getSimpleName).toList(),
						new Jackson2Type(this.mapper, property.getType(), property.getValueDeserializer(),
								property.getValueTypeDeserializer(), property.getMember())));
		bean.properties().forEachRemaining(add);
		bean.creatorProperties().forEachRemaining(add);
		BeanDescription description = config.introspect(bean.getValueType());
		AnnotationIntrospector annotations = config.getAnnotationIntrospector();
		// This comes first, because it makes Jackson collect the ignored names.
		boolean takesAnyField = description.findAnySetterAccessor() != null || description.findProperties()
			.stream()
			.flatMap((property) -> Stream.ofNullable(property.getConstructorParameter()))
			.anyMatch((parameter) -> Boolean.TRUE.equals(annotations.hasAnySetter(parameter)));
		Set<String> ignored = new HashSet<>();
		description.getIgnoredPropertyNames().forEach((name) -> ignored.add(outer.transform(name)));
		Stream
			.of(config.getDefaultPropertyIgnorals(description.getBeanClass(), description.getClassInfo()),
					(this.member != null) ? annotations.findPropertyIgnoralByName(config, this.member) : null)
			.filter(Objects::nonNull)
			.flatMap((names) -> names.findIgnoredForDeserialization().stream())
			.forEach((name) -> ignored.add(outer.transform(name)));
		// The deserializer does not list unwrapped members, nor those with an external
		// id.
		for (BeanPropertyDefinition definition : description.findProperties()) {
			AnnotatedMember target = definition.getMutator();
			if (target == null || ignored.contains(outer.transform(definition.getName()))) {
				continue;
			}
			JavaType declared = definition.getPrimaryType();
			NameTransformer prefix = annotations.findUnwrappingNameTransformer(target);
			if (prefix != null) {
				NameTransformer both = NameTransformer.chainedTransformer(outer, prefix);
				Bean unwrapped = new Jackson2Type(this.mapper, declared,
						context.findContextualValueDeserializer(declared, null).unwrappingDeserializer(both), null,
						target)
					.bean(both, Stream.concat(enclosing.stream(), Stream.of(this.type)).toList());
				if (unwrapped != null) {
					properties.remove(definition.getName());
					unwrapped.properties()
						.stream()
						.filter((property) -> !unwrapped.ignored().contains(property.name()))
						.forEach((property) -> properties.putIfAbsent(property.name(), property));
					takesAnyField |= unwrapped.takesAnyField();
				}
				else {
					takesAnyField |= !properties.containsKey(outer.transform(definition.getName()));
				}
			}
			else if (!properties.containsKey(definition.getName())
					&& context.getFactory() instanceof BasicDeserializerFactory factory) {
				JsonType external = new Jackson2Type(this.mapper, declared, null,
						factory.findPropertyTypeDeserializer(config, declared, target), target);
				TypeId id = external.typeId();
				if (id != null && id.isExternal()) {
					properties.put(definition.getName(), new Property(definition.getName(), List.of(), external));
				}
			}
		}
		return new Bean(this.type.getRawClass(), List.copyOf(properties.values()), ignored, bean.isCaseInsensitive(),
				takesAnyField);
	}

}
