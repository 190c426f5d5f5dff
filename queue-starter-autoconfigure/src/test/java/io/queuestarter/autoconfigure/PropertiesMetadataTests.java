package io.queuestarter.autoconfigure;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;

import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.autoconfigure.settings.SettingKey;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.settings.QueueSettings.Origin;
import io.queuestarter.setting.QueueProperties;
import io.queuestarter.testkit.GeneratedTable;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What an editor shows when somebody types a key, and the manual's page about it.
 */
class PropertiesMetadataTests {

	private static final Path ADDITIONS = Path
		.of("src/main/resources/META-INF/additional-spring-configuration-metadata.json");

	private static final String OF_QUEUE = "kafka-queue.defaults.";

	@Test
	void everyKeyHasADescription() throws IOException {
		List<Map<String, Object>> properties = list("properties");

		assertThat(properties).hasSizeGreaterThan(20)
			.allSatisfy((property) -> assertThat((String) property.get("description"))
				.describedAs("%s", property.get("name"))
				.isNotBlank()
				.endsWith("."));
	}

	@Test
	void everyHintIsForAKey() throws IOException {
		assertThat(list("properties")).extracting((property) -> property.get("name"))
			.containsAll(list("hints").stream().map((hint) -> hint.get("name")).toList());
	}

	@Test
	void defaultsThatEditorsShowAreThoseInEffect() throws IOException {
		String[] shown = list("properties").stream()
			.filter((property) -> nameOf(property).startsWith(OF_QUEUE) && property.get("defaultValue") != null)
			.map((property) -> property.get("name") + "=" + property.get("defaultValue"))
			.toArray(String[]::new);

		assertThat(shown).hasSizeGreaterThan(20);
		assertThat(valuesWith(shown)).isEqualTo(valuesWith());
	}

	private static Map<String, String> valuesWith(String... properties) {
		Map<String, String> values = new TreeMap<>();
		new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(KafkaQueueAutoConfiguration.class))
			.withUserConfiguration(Application.class)
			.withBean(ConsumerFactory.class,
					() -> new DefaultKafkaConsumerFactory<>(Map.of("bootstrap.servers", "localhost:1"),
							new StringDeserializer(), new StringDeserializer()))
			.withPropertyValues(properties)
			.run((context) -> context.getBean(Queues.class)
				.find("billing")
				.orElseThrow()
				.settings()
				.origins()
				.forEach((key, origin) -> values.put(key, valueOf(origin))));
		return values;
	}

	private static String valueOf(Origin origin) {
		return origin.value();
	}

	/** With -Ddocs.update=true the defaults are written, not checked. */
	@Test
	void editorsKnowEveryDefault() throws IOException {
		List<String> defaults = SettingKey.allOf(QueueProperties.class)
			.stream()
			.filter((key) -> !key.definition().builtIn().isEmpty())
			.map((key) -> "    {\"name\": \"%s%s\", \"defaultValue\": %s}".formatted(OF_QUEUE, key.name(),
					(key.builtIn() instanceof Number || key.builtIn() instanceof Boolean) ? key.builtIn()
							: '"' + key.definition().builtIn() + '"'))
			.toList();
		String expected = Files.readString(ADDITIONS)
			.replaceFirst("(?s)    \\{\"name\": \"[\\w.-]+\", \"defaultValue\".*?\\n  ],",
					Matcher.quoteReplacement(String.join(",\n", defaults) + "\n  ],"));

		if (Boolean.getBoolean("docs.update")) {
			Files.writeString(ADDITIONS, expected);
		}
		assertThat(Files.readString(ADDITIONS)).as("mvn ... -Ddocs.update=true writes the defaults")
			.isEqualTo(expected);
	}

	@Test
	void manualHasATableOfAllKeys() throws IOException {
		GeneratedTable.require("reference/configuration.md", "keys", List.of("Key", "Default", "Description"),
				list("properties").stream()
					.filter((property) -> nameOf(property).startsWith("kafka-queue."))
					.map((property) -> List.of("`" + nameOf(property).replace(OF_QUEUE, "") + "`", defaultOf(property),
							String.valueOf(property.get("description")))));
	}

	private static String defaultOf(Map<String, Object> property) {
		Object value = property.get("defaultValue");
		return (value != null) ? "`" + value + "`" : "";
	}

	private static String nameOf(Map<String, Object> property) {
		return String.valueOf(property.get("name"));
	}

	@SuppressWarnings("unchecked")
	private static List<Map<String, Object>> list(String name) throws IOException {
		try (InputStream metadata = KafkaQueueProperties.class
			.getResourceAsStream("/META-INF/spring-configuration-metadata.json")) {
			Map<String, Object> all = JsonMapper.shared().readValue(Objects.requireNonNull(metadata), Map.class);
			return (List<Map<String, Object>>) Objects.requireNonNull(all.get(name));
		}
	}

	@EnableKafka
	static class Application {

		@QueueListener(id = "billing", topics = "trips", groupId = "billing", autoStartup = "false")
		void charge(String trip) {
		}

	}

}
