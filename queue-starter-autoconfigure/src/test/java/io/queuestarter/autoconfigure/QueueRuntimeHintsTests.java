package io.queuestarter.autoconfigure;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;
import org.springframework.aot.hint.predicate.RuntimeHintsPredicates;
import org.springframework.beans.factory.aot.AotServices;

import static org.assertj.core.api.Assertions.assertThat;

class QueueRuntimeHintsTests {

	@Test
	void everyFileOfTheStarterHasAHint() throws IOException {
		RuntimeHints hints = new RuntimeHints();
		AotServices.factories()
			.load(RuntimeHintsRegistrar.class)
			.stream()
			.filter(QueueRuntimeHints.class::isInstance)
			.forEach((registrar) -> registrar.registerHints(hints, null));
		Path resources = Path.of("../queue-starter-autoconfigure/src/main/resources");

		try (Stream<Path> files = Files.walk(resources.resolve("io"))) {
			assertThat(files.filter(Files::isRegularFile)
				.map((file) -> resources.relativize(file).toString().replace('\\', '/'))).hasSizeGreaterThan(6)
				.allMatch((name) -> RuntimeHintsPredicates.resource().forResource(name).test(hints));
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "kotlin.coroutines.CoroutineContext", "kotlinx.coroutines.Dispatchers",
			"kotlinx.coroutines.ThreadContextElementKt", "org.springframework.core.CoroutinesUtils" })
	void typeThatCallsASuspendFunctionHasAHint(Class<?> type) {
		RuntimeHints hints = new RuntimeHints();

		new QueueRuntimeHints().registerHints(hints, null);

		assertThat(RuntimeHintsPredicates.reflection().onType(type)).accepts(hints);
	}

}
