package io.queuestarter.internal.spring.outbox;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.listener.MessageListenerContainer;

import io.queuestarter.QueueTemplate;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An application on the company rig changes to a second Kafka user, and the first one
 * loses its permissions. So each client that keeps the old credentials fails.
 */
@Tag("slow")
class NewCredentialsTests {

	private static final String JAAS = "sasl.jaas.config";

	private final CompanyRig rig = CompanyRig.standard();

	private final RigService service = RigService.on(this.rig).grantAll();

	private final String topic = this.service.name();

	@Test
	void outboxAndTemplateChangeTheUserAndKeepTheOrder() {
		Map<String, Object> second = secondUser();
		try (OutboxApp app = new OutboxApp(withOutbox().start())) {
			QueueTemplate template = app.app().bean(QueueTemplate.class);
			for (int number = 0; number < 60; number++) {
				if (number == 20) {
					RigService.patiently().until(() -> app.rowsOf(this.topic) < 20);
					app.app().bean(ProducerFactory.class).updateConfigs(second);
				}
				if (number == 40) {
					this.service.revoke((resource, operation) -> true);
				}
				String value = Integer.toString(number);
				app.commit((outbox) -> outbox.send(this.topic, "outbox", value));
				template.send(this.topic, "template", value);
			}

			QueueApp.eventually().untilAsserted(() -> assertThat(this.rig.records(this.topic)).isEqualTo(120));
			List<String> numbers = IntStream.range(0, 60).mapToObj(Integer::toString).toList();
			assertThat(valuesByKey()).isEqualTo(Map.of("outbox", numbers, "template", numbers));
		}
	}

	@Test
	@Variant(of = "outboxAndTemplateChangeTheUserAndKeepTheOrder")
	void refusedRowsAreSentOnceAWrongSettingIsRemovedAndThePasswordIsRight() {
		String rotated = this.service.login(this.topic, "rotated");
		try (OutboxApp app = new OutboxApp(
				withOutbox().with("spring.kafka.producer.properties.sasl.login.class", "no.such.Login").start())) {
			List<String> values = List.of("1", "2", "3");
			app.commit((outbox) -> values.forEach((value) -> outbox.send(this.topic, "key", value)));
			awaitError(app, "no.such.Login");
			ProducerFactory<?, ?> producers = app.app().bean(ProducerFactory.class);

			producers.removeConfig("sasl.login.class");
			awaitError(app, "Authentication");
			producers.updateConfigs(Map.of(JAAS, rotated));

			QueueApp.eventually().until(() -> app.rowsOf(this.topic) == 0);
			assertThat(valuesByKey()).isEqualTo(Map.of("key", values));
		}
	}

	@ParameterizedTest
	@Cases(value = "standard", variants = "custom")
	@Variant(of = "CompanyClusterTests#newPasswordOfTheApplicationIsUsed")
	void deadLettersJobsAndReportsChangeTheUser(String factory) {
		Map<String, Object> second = secondUser();
		String reports = "queue-reports-" + this.topic;
		this.service.send("bad", 2);
		try (QueueApp app = this.service.app(factory.equals("custom") ? WithCustomFactory.class : Charges.class)
			.start()) {
			this.service.awaitCommitted(2);
			RigService.patiently().until(() -> this.rig.exists(reports) && this.rig.records(reports) > 0);
			MessageListenerContainer container = app.bean(KafkaListenerEndpointRegistry.class)
				.getListenerContainer(Charges.ID);

			app.bean(ConsumerFactory.class).updateConfigs(second);
			app.bean(ProducerFactory.class).updateConfigs(second);
			container.stop();
			container.start();
			this.service.revoke((resource, operation) -> true);
			long written = this.rig.records(reports);
			this.service.send("bad again", 2);

			this.service.awaitCommitted(4);
			RigService.patiently().until(() -> this.rig.records(reports) > written);
			Charges.repair(app);
			assertThat(Charges.runJob(app, JobAction.MERGE, JobTarget.HANDLER)).isEqualTo(4);
		}
	}

	private Map<String, Object> secondUser() {
		String login = this.service.login(this.topic + "2", "other");
		this.service.grant(this.topic + "2", (resource, operation) -> true);
		return Map.of(JAAS, login);
	}

	private QueueApp.Builder withOutbox() {
		QueueApp.Builder app = OutboxApp.on(Database.h2());
		this.service.properties().forEach(app::with);
		return app;
	}

	private static void awaitError(OutboxApp app, String text) {
		QueueApp.eventually()
			.untilAsserted(
					() -> assertThat(app.jdbc().queryForList("SELECT last_error FROM kafka_queue_outbox").toString())
						.contains(text));
	}

	private Map<String, List<String>> valuesByKey() {
		List<ConsumerRecord<String, String>> records = new ArrayList<>();
		try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(this.rig.administrator(),
				new StringDeserializer(), new StringDeserializer())) {
			consumer.assign(List.of(new TopicPartition(this.topic, 0), new TopicPartition(this.topic, 1)));
			consumer.seekToBeginning(consumer.assignment());
			RigService.patiently().until(() -> {
				consumer.poll(Duration.ofMillis(200)).forEach(records::add);
				return records.size() == this.rig.records(this.topic);
			});
		}
		return records.stream()
			.collect(Collectors.groupingBy(ConsumerRecord::key,
					Collectors.mapping(ConsumerRecord::value, Collectors.toList())));
	}

	/** The queue cannot use this factory itself, and copies what a probe reveals. */
	static class WithCustomFactory extends Charges {

		@Bean
		static BeanPostProcessor customFactory() {
			return new BeanPostProcessor() {

				@Override
				public Object postProcessAfterInitialization(Object bean, String name) {
					return (bean instanceof ConsumerFactory<?, ?> standard) ? new AutoCommitting(standard) : bean;
				}

			};
		}

	}

	static class AutoCommitting extends DefaultKafkaConsumerFactory<String, String> {

		AutoCommitting(ConsumerFactory<?, ?> standard) {
			super(standard.getConfigurationProperties(), new StringDeserializer(), new StringDeserializer());
		}

		@Override
		protected Consumer<String, String> createRawConsumer(Map<String, Object> properties) {
			properties.put("enable.auto.commit", true);
			return super.createRawConsumer(properties);
		}

	}

}
