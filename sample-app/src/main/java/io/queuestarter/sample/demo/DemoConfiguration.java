package io.queuestarter.sample.demo;

import java.util.List;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.NewTopic;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Profile;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.KafkaAdmin;

/**
 * What the demos change in the service: its topics exist, and its listeners wait until a
 * demo starts them.
 */
@Configuration(proxyBeanMethods = false)
@Profile("demo")
@EnableConfigurationProperties({ DemoProperties.class, OutageProperties.class, LanesProperties.class })
class DemoConfiguration {

	/**
	 * Topics have one partition each, because the demos show what happens inside a
	 * partition. Queues create their dead-letter topics themselves.
	 */
	@Bean
	KafkaAdmin.NewTopics trips() {
		return new KafkaAdmin.NewTopics(Stream
			.of(Design.NATIVE.topic(), Design.PARALLEL.topic(), Design.QUEUE.topic(), LanesQueue.TOPIC,
					LanesQueue.SIDE_TOPIC, BacklogController.TOPIC, RushQueues.TOPIC, LedgerQueues.TOPIC,
					WebhookQueue.TOPIC, "charges")
			.map((topic) -> TopicBuilder.name(topic).partitions(1).build())
			.toArray(NewTopic[]::new));
	}

	@Autowired
	void disableAutoStartup(List<ConcurrentKafkaListenerContainerFactory<?, ?>> factories) {
		factories.forEach((factory) -> factory.setAutoStartup(false));
	}

}
