package io.queuestarter.internal.spring.push;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.config.YamlPropertiesFactoryBean;
import org.springframework.core.io.ByteArrayResource;

import io.queuestarter.QueueListener;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/** Keeps records in their zone with the settings that the guide prints. */
@Tag("slow")
class ZoneRecipeTests {

	private final String topic = Broker.newTopic("zones", 1);

	private final HttpService service = new HttpService();

	@AfterEach
	void stop() {
		this.service.close();
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void recordsStayInTheirZoneUntilAStandInTakesThemOver(boolean pushes) throws IOException {
		try (QueueApp east = start(pushes, "east", "east, unknown")) {
			try (QueueApp west = start(pushes, "west", "west")) {
				send("east", "west", null, "wset");
				awaitCommit("", 4);
				awaitCommit(".west", 4);
				assertThat(handled(west, "west")).containsExactly("0 west");
			}
			send("west", "east");
			awaitCommit("", 6);
			assertThat(handled(east, "east")).containsExactlyInAnyOrder("0 east", "0 null", "0 wset", "4 east");

			try (QueueApp standIn = start(pushes, "stand-in", "west")) {
				awaitCommit(".west", 6);
				assertThat(handled(standIn, "stand-in")).containsExactly("4 west");
			}
		}
	}

	private void send(String... zones) {
		long first = Broker.records(this.topic).size();
		for (String zone : zones) {
			ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(this.topic, Broker.bytes(first + " " + zone));
			Stream.ofNullable(zone).forEach((name) -> record.headers().add("zone", Broker.bytes(name)));
			Broker.send(record);
		}
	}

	private void awaitCommit(String suffix, long offset) {
		QueueApp.eventually().until(() -> Broker.committedOffset(this.topic + suffix, this.topic, 0) == offset);
	}

	private Collection<String> handled(QueueApp app, String place) {
		return (app.context().getBeanNamesForType(Billing.class).length > 0) ? app.bean(Billing.class).handled
				: this.service.bodies("/" + place);
	}

	/** Only the names of topic and group change, because tests share the broker. */
	private QueueApp start(boolean pushes, String place, String lanes) throws IOException {
		String guide = Files.readString(Path.of("..", "src", "docs", "recipes", "zones.md"));
		List<String> blocks = List.of(guide.split("```yaml\n"));
		QueueApp.Builder app = QueueApp.of(pushes ? HttpPushTests.Nothing.class : Billing.class)
			.with("topic", this.topic)
			.with("ZONE_LANES", lanes);
		for (String block : blocks.subList(1, pushes ? 3 : 2)) {
			YamlPropertiesFactoryBean yaml = new YamlPropertiesFactoryBean();
			yaml.setResources(new ByteArrayResource(block.split("```")[0].replaceAll("billing-svc|trips", this.topic)
				.replaceAll("http://.*", this.service.url() + "/" + place)
				.getBytes(StandardCharsets.UTF_8)));
			yaml.getObject().forEach((key, value) -> app.with(key.toString(), value));
		}
		return app.start();
	}

	static class Billing {

		private final Collection<String> handled = new ConcurrentLinkedQueue<>();

		@QueueListener(id = "billing", topics = "${topic}")
		void charge(String trip) {
			this.handled.add(trip);
		}

	}

}
