package io.queuestarter.internal.spring.adopt;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.MethodKafkaListenerEndpoint;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;

import io.queuestarter.internal.spring.adopt.ContainerSettings.Treatment;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The table of settings, against the Spring Kafka on the class path and against the
 * guide.
 */
class ContainerSettingsTests {

	@ParameterizedTest
	@ValueSource(classes = { ConcurrentKafkaListenerContainerFactory.class, ConcurrentMessageListenerContainer.class,
			ContainerProperties.class })
	void tableHasEachSetter(Class<?> type) {
		assertThat(UnknownSettings.OF_TABLE.of(type)).as("missing in ContainerSettings").isEmpty();
		assertThat(new UnknownSettings(List.of()).of(type)).hasSizeGreaterThan(15);
	}

	@Test
	void guideListsEachSettingUnderItsTreatment() throws IOException {
		assertThat(ContainerSettings.names(Treatment.values())).doesNotHaveDuplicates();
		assertThat(listedAs("followed"))
			.hasSameElementsAs(ContainerSettings.names(Treatment.COPIED, Treatment.FOLLOWED));
		assertThat(listedAs("harmless")).hasSameElementsAs(ContainerSettings.names(Treatment.HARMLESS));
		assertThat(listedAs("warning")).hasSameElementsAs(ContainerSettings.names(Treatment.WARNING));
		assertThat(listedAs("obstacle")).hasSameElementsAs(ContainerSettings.names(Treatment.OBSTACLE));
	}

	private static List<String> listedAs(String treatment) throws IOException {
		return Files.readAllLines(Path.of("../src/docs/maintainers/adoption.md"))
			.stream()
			.filter((line) -> line.startsWith("| " + treatment + " |"))
			.flatMap((line) -> Stream.of(line.split("\\|")[2].replaceAll("[` ]", "").split(",")))
			.toList();
	}

	@Test
	void suppliedServersWinOverThoseOfTheListener() {
		var consumers = new DefaultKafkaConsumerFactory<>(Map.of());
		consumers.setBootstrapServersSupplier(() -> "supplied:9092");
		ContainerProperties properties = new ContainerProperties("trips");
		properties.getKafkaConsumerProperties().put("bootstrap.servers", "annotated:9092");

		PlainListener plain = new PlainListener("billing", null,
				new ConcurrentMessageListenerContainer<>(consumers, properties), FactoryProperties.NONE);

		assertThat(plain.property("bootstrap.servers")).isEqualTo("supplied:9092");
	}

	/** A table without four rows stands for a Spring Kafka with four more settings. */
	@Test
	void unknownSettingIsAnObstacleOnlyIfItIsChanged() {
		List<String> known = new ArrayList<>(ContainerSettings.names(Treatment.values()));
		known.removeAll(List.of("ackDiscarded", "topicCheckTimeout", "stopImmediate", "afterRollbackProcessor"));
		UnknownSettings unknown = new UnknownSettings(known);
		var factory = new ConcurrentKafkaListenerContainerFactory<Object, Object>();
		factory.setConsumerFactory(new DefaultKafkaConsumerFactory<>(Map.of()));
		PlainListener plain = new PlainListener("billing",
				new Registration(new MethodKafkaListenerEndpoint<>(), factory), factory.createContainer("trips"),
				FactoryProperties.NONE);
		assertThat(unknown.obstacles(plain, plain.container())).isEmpty();

		factory.setAckDiscarded(true);
		plain.container().setTopicCheckTimeout(1);
		plain.properties().setStopImmediate(true);

		assertThat(unknown.obstacles(plain, plain.container())).hasSize(3)
			.asString()
			.contains("'ackDiscarded'", "'topicCheckTimeout'", "'stopImmediate'");
	}

}
