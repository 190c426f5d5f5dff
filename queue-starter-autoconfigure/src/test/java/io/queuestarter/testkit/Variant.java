package io.queuestarter.testkit;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.junit.jupiter.api.Tag;

/**
 * Marks a costly test whose code and main behaviour a cheaper one covers in
 * {@code .ci/run}. It runs in {@code .ci/full variants}, or by name.
 */
@Target({ ElementType.TYPE, ElementType.METHOD })
@Retention(RetentionPolicy.RUNTIME)
@Tag("variant")
public @interface Variant {

	/** The nearest test that is no variant, as {@code method} or {@code Class#method}. */
	String of();

}
