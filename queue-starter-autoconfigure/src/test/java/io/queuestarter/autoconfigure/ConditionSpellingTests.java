package io.queuestarter.autoconfigure;

import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.assertj.core.api.SoftAssertions;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.annotation.ConfigurationClassPostProcessor;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.web.context.support.GenericWebApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Each setting that a condition reads must define the same beans in each spelling. The
 * settings are found by watching the auto-configurations, so a new condition is covered.
 */
class ConditionSpellingTests {

	private final Set<String> askedKeys = new TreeSet<>();

	@Test
	void eachConditionReadsEachSpelling() {
		Set<String> byDefault = beansWith(file("other", ""));
		Set<String> checked = new TreeSet<>();
		SoftAssertions softly = new SoftAssertions();
		// A setting may switch on a configuration that has further conditions.
		while (!checked.containsAll(this.askedKeys)) {
			for (String key : this.askedKeys.stream().filter(checked::add).toList()) {
				String value = beansWith(file(key, "true")).equals(byDefault) ? "false" : "true";
				Set<String> expected = beansWith(file(key, value));
				softly.assertThat(expected).as(key).isNotEqualTo(byDefault);
				spellings(key, value).forEach((source) -> softly.assertThat(beansWith(source).equals(expected))
					.as("%s", source.getSource())
					.isTrue());
			}
		}
		softly.assertAll();
		assertThat(checked).contains("kafka-queue.enabled", "kafka-queue.outbox.enabled",
				"kafka-queue.security.read-roles", "kafka-queue.security.write-roles");
	}

	private static Stream<PropertySource<?>> spellings(String key, String value) {
		String name = key.substring(key.indexOf('.')).replace('.', '_').toUpperCase(Locale.ROOT);
		Stream<String> variables = Stream.of("KAFKA_QUEUE", "KAFKAQUEUE")
			.flatMap((prefix) -> Stream.of("", "_").map((dash) -> prefix + name.replace("-", dash)))
			.flatMap((variable) -> key.endsWith("roles") ? Stream.of(variable, variable + "_0", variable + "_0_")
					: Stream.of(variable, variable.toLowerCase(Locale.ROOT), variable.replace("_", "__")));
		String camelCase = Pattern.compile("-(.)")
			.matcher(key)
			.replaceAll((dash) -> dash.group(1).toUpperCase(Locale.ROOT));
		return Stream.concat(
				variables.distinct()
					.map((variable) -> new SystemEnvironmentPropertySource("systemEnvironment",
							Map.of(variable, value))),
				Stream.of(file(camelCase, value + " "), file(key.replace('-', '_'), "${unset:" + value + "}")));
	}

	private static PropertySource<?> file(String key, String value) {
		return new MapPropertySource("file", Map.of(key, value));
	}

	/** Evaluates the conditions, but creates no bean. */
	private Set<String> beansWith(PropertySource<?> source) {
		GenericWebApplicationContext context = new GenericWebApplicationContext();
		context.getEnvironment().getPropertySources().addFirst(source);
		context.getEnvironment()
			.getPropertySources()
			.addFirst(new PropertySource<Set<String>>("watch", this.askedKeys) {
				@Override
				public @Nullable Object getProperty(String name) {
					if (name.matches("kafka-queue[-.a-z]+")) {
						getSource().add(name);
					}
					return null;
				}
			});
		context.registerBean(SimpleMeterRegistry.class);
		ImportCandidates.load(AutoConfiguration.class, null)
			.getCandidates()
			.stream()
			.filter((name) -> name.startsWith("io.queuestarter."))
			.sorted()
			.forEach((name) -> context.registerBeanDefinition(name, new RootBeanDefinition(name)));
		ConfigurationClassPostProcessor parser = new ConfigurationClassPostProcessor();
		parser.setEnvironment(context.getEnvironment());
		parser.setResourceLoader(context);
		parser.postProcessBeanDefinitionRegistry(context.getDefaultListableBeanFactory());
		return Set.of(context.getBeanDefinitionNames());
	}

}
