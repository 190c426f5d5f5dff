package io.queuestarter.docs;

import java.io.File;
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
 * README and manual: examples compile, settings exist, links lead somewhere.
 */
class DocumentationTests {

	private static final Pattern LINK = Pattern.compile("\\]\\(([^)\\s#]*)(?:#([^)\\s]+))?\\)");

	private static final Pattern PRINTED = Pattern.compile("/blob/main/src/docs/([\\w/.#-]+)");

	private static final Path DOCS = Examples.ROOT.resolve("src/docs");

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
	void userPagesNeedNoPageForMaintainers() throws IOException {
		List<String> links = new ArrayList<>();
		for (Path page : Examples.pages()) {
			if (isIn(page, "start", "concepts", "recipes", "operate", "reference")) {
				LINK.matcher(Files.readString(page))
					.results()
					.filter((link) -> !link.group(1).contains(":"))
					.filter((link) -> isIn(page.resolveSibling(link.group(1)).normalize(), "maintainers", "adr"))
					.forEach((link) -> links.add(DOCS.relativize(page) + ": " + link.group()));
			}
		}
		assertThat(links).as("give the fact on the user's page, or leave the link out").isEmpty();
	}

	private static boolean isIn(Path page, String... folders) {
		return Stream.of(folders).map(DOCS::resolve).anyMatch(page::startsWith);
	}

	@Test
	void indexListsEveryPage() throws IOException {
		assertThat(DOCS.resolve("README.md")).content()
			.contains(Examples.pages()
				.stream()
				.filter((page) -> page.startsWith(DOCS))
				.map((page) -> DOCS.relativize(page).toString().replace(File.separatorChar, '/'))
				.filter((page) -> !page.equals("README.md"))
				.map((page) -> "(" + page + ")")
				.toList());
	}

	@Test
	void everyRecipeHasATest() throws IOException {
		List<String> testedElsewhere = List.of("queue-per-provider", "testing", "zones");

		assertThat(Path.of("src/test/java/io/queuestarter/docs/RecipeTests.java")).content()
			.contains(Examples.pages()
				.stream()
				.filter((page) -> page.getParent().endsWith("recipes"))
				.map((page) -> page.getFileName().toString().replace(".md", ""))
				.filter((name) -> !testedElsewhere.contains(name))
				.map((name) -> "(\"" + name + "\"")
				.toList());
	}

	@Test
	void addressesInAlertsAndFindingsExist() throws IOException {
		List<String> addresses = new ArrayList<>();
		for (String folder : List.of("src/dashboards", "queue-starter-autoconfigure/src/main/java")) {
			try (Stream<Path> files = Files.walk(Examples.ROOT.resolve(folder))) {
				for (Path file : files.filter(Files::isRegularFile).toList()) {
					PRINTED.matcher(Files.readString(file))
						.results()
						.forEach((address) -> addresses.add(address.group(1)));
				}
			}
		}

		assertThat(addresses).hasSizeGreaterThan(10)
			.allSatisfy((address) -> assertThat(exists(address)).as(address).isTrue());
	}

	private static boolean exists(String address) throws IOException {
		String[] parts = address.split("#");
		Path page = DOCS.resolve(parts[0]);
		return Files.exists(page) && (parts.length == 1 || hasHeading(page, parts[1]));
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
