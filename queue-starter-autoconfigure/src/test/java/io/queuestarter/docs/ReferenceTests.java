package io.queuestarter.docs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusNamingConvention;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.GeneratedTable;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The manual's tables of findings, meters and endpoints are those that their owners in
 * the code give.
 */
class ReferenceTests {

	private static final Path SOURCES = Path.of("src/main/java/io/queuestarter");

	private static final String COMMENT = "(?s)/\\*\\*((?:(?!\\*/).)*)\\*/\\s*";

	@Test
	void findings() throws IOException {
		Map<String, String> comments = comments("internal/base/finding/Finding.java", "([A-Z_]+)[,;]", "");

		GeneratedTable.require("reference/findings.md", "findings", List.of("kind", "means", "what to do"),
				Stream.of(Finding.Kind.values()).map(Enum::name).sorted().map((kind) -> {
					String[] paragraphs = comments.getOrDefault(kind, "").split(" <p> ");
					assertThat(paragraphs).as("what %s means, and what to do", kind).hasSize(2);
					return List.of("`" + kind + "`", paragraphs[0], paragraphs[1]);
				}));
	}

	@Test
	@Tag("broker")
	void meters() throws IOException {
		String inEnum = "[A-Z_]+\\(\"([a-z.]+)\"";
		String inConstant = "\\w+ static final String \\w+ = \"(kafka\\.queue\\.[a-z.]+)\"";
		Map<String, String> comments = new TreeMap<>();
		comments.putAll(comments("internal/view/observe/QueueMeter.java", inEnum, "kafka.queue."));
		comments.putAll(comments("internal/view/observe/LaneMeter.java", inEnum, "kafka.queue.lane."));
		comments.putAll(comments("internal/view/observe/QueueMeters.java", inConstant, ""));
		comments.putAll(comments("autoconfigure/QueueOutboxAutoConfiguration.java", inConstant, ""));

		try (QueueApp app = QueueApp.of(Idle.class, Database.Beans.class)
			.web()
			.with("topic", Broker.newTopic("meters", 1))
			.with("url", Database.h2())
			.with("kafka-queue.outbox.enabled", true)
			.with("kafka-queue.defaults.lanes.header", "tenancy")
			.start()) {
			MeterRegistry registry = app.bean(MeterRegistry.class);
			GeneratedTable.require("reference/meters.md", "meters", List.of("meter", "meaning"), comments.entrySet()
				.stream()
				.map((meter) -> List.of(nameWithTags(registry.get(meter.getKey()).meter().getId()), meter.getValue())));
		}
	}

	private static String nameWithTags(Meter.Id id) {
		String name = id.getConventionName(new PrometheusNamingConvention());
		List<String> tags = id.getTags()
			.stream()
			.map((tag) -> tag.getKey())
			.filter((tag) -> !tag.equals("queue"))
			.toList();
		return "`" + name + ((id.getType() != Meter.Type.COUNTER) ? "`" : "_total`")
				+ (tags.isEmpty() ? "" : " {" + String.join(", ", tags) + "}");
	}

	@Test
	void endpoints() throws IOException {
		Object api = new Yaml()
			.load(Files.readString(Path.of("src/main/resources/io/queuestarter/actuate/openapi.yaml")));
		JsonNode paths = JsonMapper.shared().valueToTree(api).get("paths");

		GeneratedTable.require("reference/endpoints.md", "endpoints", List.of("request", "does"),
				paths.properties()
					.stream()
					.flatMap((path) -> path.getValue()
						.properties()
						.stream()
						.map((method) -> List.of(
								"`" + method.getKey().toUpperCase(Locale.ROOT) + " " + path.getKey() + "`",
								method.getValue().get("summary").asString()))));
	}

	/**
	 * The comments of a file as Markdown, by the name in the declaration that follows
	 * each.
	 */
	private static Map<String, String> comments(String file, String declaration, String prefix) throws IOException {
		return Pattern.compile(COMMENT + declaration)
			.matcher(Files.readString(SOURCES.resolve(file)))
			.results()
			.collect(Collectors.toMap((found) -> prefix + found.group(2), (found) -> markdown(found.group(1))));
	}

	private static String markdown(String comment) {
		return comment.replaceAll("\\s*\\n\\s*\\*?\\s*", " ")
			.strip()
			.replaceAll("\\{@code ((?:[^{}]|\\{\\w+})*)}", "`$1`")
			.replaceAll("<a href= ?\"([^\"]+)\">(.*?)</a>", "[$2](../$1)");
	}

	static class Idle {

		@QueueListener(id = "billing", topics = "${topic}", groupId = "${topic}")
		void charge(String trip) {
		}

	}

}
