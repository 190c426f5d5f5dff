package io.queuestarter.internal.engine.consumer;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;

import io.queuestarter.autoconfigure.Settings;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.ConsumerOverrides;
import io.queuestarter.internal.engine.consumer.host.OffsetReset;
import io.queuestarter.internal.engine.queue.Directives;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.runtime.ManualRuntime;
import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;
import io.queuestarter.internal.engine.reread.Readers;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The listeners of the application's consumer factory hear once of each consumer that a
 * queue closes. Spring Boot's listener keeps a thread and the meters of a consumer until
 * then.
 */
class ClosedConsumerTests {

	private final List<String> events = new ArrayList<>();

	private ServerSocket silentBroker;

	private DefaultKafkaConsumerFactory<byte[], byte[]> factory;

	@BeforeEach
	void createFactory() throws IOException {
		this.silentBroker = new ServerSocket(0, 0, InetAddress.getByName("127.0.0.1"));
		this.factory = new DefaultKafkaConsumerFactory<>(Map.of("bootstrap.servers",
				"127.0.0.1:" + this.silentBroker.getLocalPort(), "group.id", "group", "enable.auto.commit", "false"),
				new ByteArrayDeserializer(), new ByteArrayDeserializer());
		this.factory.addListener(new ConsumerFactory.Listener<>() {

			@Override
			public void consumerAdded(String id, Consumer<byte[], byte[]> consumer) {
				ClosedConsumerTests.this.events.add("added");
			}

			@Override
			public void consumerRemoved(String id, Consumer<byte[], byte[]> consumer) {
				ClosedConsumerTests.this.events.add("removed");
			}

		});
	}

	@AfterEach
	void closeSocket() throws IOException {
		this.silentBroker.close();
	}

	@Test
	void listenersHearOfAClosedReader() {
		Readers.close(this.factory.createConsumer());

		assertThat(this.events).containsExactly("added", "removed");
	}

	@Test
	void listenersHearOfAReplacedMember() {
		QueueRuntime runtime = ManualRuntime.withoutCluster(TimeSource.SYSTEM,
				Executors.newSingleThreadScheduledExecutor(), (worker) -> new Thread(worker).start(),
				(topic, compression) -> {
					throw new IllegalStateException("No copy is expected");
				});
		Queue queue = new Queue(Settings.of(Map.of("retry.side-topic", "none", "dlq.enabled", "false"), false), "group",
				List.of("orders"), new ConsumerOverrides(null, Map.of()), runtime);
		queue.pausesAndLimits().applyDirectives(Directives.NONE);
		try (Consumer<byte[], byte[]> consumer = queue.createConsumer(this.factory::createConsumer, Readers.NONE,
				OffsetReset.BY_CLIENT)) {
			consumer.subscribe(List.of("orders"));

			((ProxiedConsumer) consumer).queue().retire();
			consumer.poll(Duration.ZERO);
		}
		finally {
			queue.close();
			runtime.close();
		}

		assertThat(this.events).containsExactly("added", "removed", "added", "removed");
	}

}
