package io.queuestarter.testkit;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.stream.Stream;

import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.ArgumentsProvider;
import org.junit.jupiter.params.provider.ArgumentsSource;

/**
 * Arguments of a costly parameterized test, each case with its values between commas.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@ArgumentsSource(Cases.Provider.class)
public @interface Cases {

	/** The cases of every run. */
	String[] value();

	/** Further cases, which run whenever the tests marked as {@link Variant} do. */
	String[] variants();

	/** Splits the cases. */
	class Provider implements ArgumentsProvider {

		/** Spring Boot 3 brings a JUnit that has only this form. */
		@Override
		@SuppressWarnings("deprecation")
		public Stream<Arguments> provideArguments(ExtensionContext context) {
			Cases cases = context.getRequiredTestMethod().getAnnotation(Cases.class);
			return Stream
				.concat(Stream.of(cases.value()), Stream.of(cases.variants()).filter((any) -> Effort.HAS_VARIANTS))
				.map((values) -> Arguments.of((Object[]) values.split(", *")));
		}

	}

}
