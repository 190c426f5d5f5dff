package io.queuestarter.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A {@link Variant} must not lose the test that covers its behaviour.
 */
class VariantTests {

	private static final Pattern VARIANT = Pattern.compile("@Variant\\(\\s*of = \"(?:(\\w+)#)?(\\w+)\"\\)");

	@Test
	void eachNamesATestThatIsNoVariant() throws IOException {
		Map<String, String> sources = new HashMap<>();
		try (Stream<Path> files = Files.walk(Path.of("../queue-starter-autoconfigure/src/test/java"))) {
			files.filter((file) -> file.toString().endsWith("Tests.java"))
				.forEach((file) -> sources.merge(file.getFileName().toString().replace(".java", ""),
						Assertions.contentOf(file.toFile()), String::concat));
		}

		assertThat(sources.values()).anyMatch(VARIANT.asPredicate());
		sources.forEach((name, source) -> VARIANT.matcher(source).results().forEach((variant) -> {
			String covering = sources.getOrDefault(Objects.requireNonNullElse(variant.group(1), name), "");
			String method = "void " + variant.group(2) + "\\(";
			assertThat(Pattern.compile(method).matcher(covering).find()
					&& !Pattern.compile(VARIANT + "\\s*(class |" + method + ")").matcher(covering).find())
				.as("%s in %s", variant.group(), name)
				.isTrue();
		}));
	}

}
