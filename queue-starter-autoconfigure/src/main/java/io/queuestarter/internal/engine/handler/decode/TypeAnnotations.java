package io.queuestarter.internal.engine.handler.decode;

import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedArrayType;
import java.lang.reflect.AnnotatedParameterizedType;
import java.lang.reflect.AnnotatedType;
import java.lang.reflect.AnnotatedWildcardType;
import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.core.KotlinDetector;
import org.springframework.core.MethodParameter;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds the annotations within the type of a parameter, as in {@code List<@Valid Trip>}.
 * Kotlin's compiler may keep them only in its own metadata. That is read by reflection,
 * because most applications do not have Kotlin's libraries.
 */
final class TypeAnnotations {

	private TypeAnnotations() {
	}

	static Stream<Annotation> of(MethodParameter parameter) {
		return Stream.concat(in(parameter.getParameter().getAnnotatedType()), ofKotlin(parameter));
	}

	private static Stream<Annotation> in(AnnotatedType type) {
		AnnotatedType[] parts = switch (type) {
			case AnnotatedParameterizedType generic -> generic.getAnnotatedActualTypeArguments();
			case AnnotatedWildcardType wildcard -> wildcard.getAnnotatedUpperBounds();
			case AnnotatedArrayType array -> new AnnotatedType[] { array.getAnnotatedGenericComponentType() };
			default -> new AnnotatedType[0];
		};
		return Stream.concat(Stream.of(type.getAnnotations()), Stream.of(parts).flatMap(TypeAnnotations::in));
	}

	private static Stream<Annotation> ofKotlin(MethodParameter parameter) {
		if (!KotlinDetector.isKotlinReflectPresent() || !KotlinDetector.isKotlinType(parameter.getDeclaringClass())) {
			return Stream.empty();
		}
		Object function = ReflectionUtils.invokeMethod(
				ClassUtils.getMethod(kotlin("jvm.ReflectJvmMapping"), "getKotlinFunction", Method.class), null,
				parameter.getMethod());
		// Kotlin's first parameter is the bean.
		return read(function, "KCallable", "getParameters").skip(parameter.getParameterIndex() + 1L)
			.limit(1)
			.flatMap((own) -> read(own, "KParameter", "getType"))
			.flatMap(TypeAnnotations::inKotlinType);
	}

	private static Stream<Annotation> inKotlinType(Object type) {
		return Stream.concat(read(type, "KAnnotatedElement", "getAnnotations").map(Annotation.class::cast),
				read(type, "KType", "getArguments").flatMap((argument) -> read(argument, "KTypeProjection", "getType"))
					.flatMap(TypeAnnotations::inKotlinType));
	}

	/** The value of a getter, or its elements if it is a list. */
	private static Stream<?> read(@Nullable Object target, String type, String getter) {
		Object value = (target != null)
				? ReflectionUtils.invokeMethod(ClassUtils.getMethod(kotlin(type), getter), target) : null;
		return (value instanceof List<?> list) ? list.stream() : Stream.ofNullable(value);
	}

	private static Class<?> kotlin(String name) {
		return ClassUtils.resolveClassName("kotlin.reflect." + name, KotlinDetector.class.getClassLoader());
	}

}
