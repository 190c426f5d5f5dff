package io.queuestarter.upgrade;

import java.lang.reflect.Method;
import java.net.URLClassLoader;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import static org.assertj.core.api.Assertions.assertThat;

/** This version and the releases agree on what the {@link StoredTexts} mean. */
class ReleasedTextsTests {

	@ParameterizedTest
	@MethodSource("io.queuestarter.upgrade.Release#fromEighth")
	void thisVersionReadsWhatAReleaseHasWritten(Release release) {
		Map<String, String> texts = new StoredTexts(release).saved();

		assertThat(texts).isNotEmpty();
		assertThat(StoredTexts.misread(texts)).isEmpty();
	}

	@Tag("slow")
	@Test
	void latestReleaseReadsWhatThisVersionWrites() throws Exception {
		Map<String, String> texts = StoredTexts.samples()
			.stream()
			.collect(Collectors.toMap(StoredText::name, (sample) -> sample.writer().get()));

		try (URLClassLoader release = Release.latestClassLoader()) {
			Method misread = release.loadClass(StoredTexts.class.getName()).getDeclaredMethod("misread", Map.class);
			misread.setAccessible(true);

			assertThat((List<?>) misread.invoke(null, texts)).isEmpty();
		}
	}

}
