package io.queuestarter.docs;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.io.ByteArrayResource;

import io.queuestarter.autoconfigure.KafkaQueueProperties;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * README and guides: examples compile, settings exist, links lead somewhere.
 */
class DocumentationTests {

	private static final Pattern LINK = Pattern.compile("\\]\\(([^)\\s#]*)(?:#([^)\\s]+))?\\)");

	@Test
	void javaExamplesCompile(@TempDir Path folder) throws IOException {
		assertThat(Examples.compile(folder)).hasSizeGreaterThan(20);
	}

	@Test
	void settingsExist() throws IOException {
		int count = 0;
		for (Path page : Examples.pages()) {
			Matcher block = Examples.BLOCK.matcher(Files.readString(page));
			while (block.find()) {
				if (block.group(2).matches("ya?ml") && block.group(3).contains("kafka-queue")) {
					count++;
					assertThat(bind(block.group(3))).as("%s in %s", block.group(3), page).isNotNull();
				}
			}
		}
		assertThat(count).isGreaterThan(5);
	}

	private static KafkaQueueProperties bind(String yaml) throws IOException {
		StandardEnvironment environment = new StandardEnvironment();
		new YamlPropertySourceLoader().load("example", new ByteArrayResource(yaml.getBytes(StandardCharsets.UTF_8)))
			.forEach(environment.getPropertySources()::addLast);
		return Binder.get(environment, new NoUnboundElementsBindHandler(BindHandler.DEFAULT))
			.bind("kafka-queue", Bindable.of(KafkaQueueProperties.class))
			.get();
	}

	@Test
	void linksLeadSomewhere() throws IOException {
		List<String> broken = new ArrayList<>();
		for (Path page : Examples.pages()) {
			Matcher link = LINK.matcher(Files.readString(page));
			while (link.find()) {
				if (!link.group(1).contains(":")) {
					Path target = link.group(1).isEmpty() ? page : page.resolveSibling(link.group(1)).normalize();
					if (!Files.exists(target) || (link.group(2) != null && !hasHeading(target, link.group(2)))) {
						broken.add(Examples.ROOT.relativize(page) + ": " + link.group());
					}
				}
			}
		}
		assertThat(broken).isEmpty();
	}

	@Test
	void indexListsEveryGuideAndDecision() throws IOException {
		Path docs = Examples.ROOT.resolve("src/docs");
		for (String folder : List.of("guide", "adr")) {
			try (Stream<Path> pages = Files.list(docs.resolve(folder))) {
				assertThat(docs.resolve("README.md")).content()
					.contains(pages.map((page) -> "(" + folder + "/" + page.getFileName() + ")").toList());
			}
		}
	}

	private static boolean hasHeading(Path page, String anchor) throws IOException {
		return Files.readAllLines(page)
			.stream()
			.filter((line) -> line.startsWith("#"))
			.map((line) -> line.replaceFirst("#+ ", "")
				.toLowerCase(Locale.ROOT)
				.replaceAll("[^\\w\\- ]", "")
				.replace(' ', '-'))
			.anyMatch(anchor::equals);
	}

}
