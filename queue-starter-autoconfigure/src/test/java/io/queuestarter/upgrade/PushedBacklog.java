package io.queuestarter.upgrade;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;

import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.spring.push.HttpService;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A push queue with {@code fresh-first}. Its rate keeps a gap open until the test ends
 * it.
 */
final class PushedBacklog implements AutoCloseable {

	private static final int OLD = Effort.of(1_500, 3_000, 3_000);

	private static final int RATE = 4;

	private final String topic = Broker.newTopic("pushed", 1);

	private final HttpService service = new HttpService();

	private final List<String> sent = new ArrayList<>();

	/** Sends the backlog, and returns the settings of the queue. */
	List<String> create() {
		long then = Instant.now().minus(Duration.ofHours(2)).toEpochMilli();
		IntStream.range(0, OLD).forEach((number) -> this.sent.add("old-" + number));
		Broker.sendAll(this.sent.stream()
			.map((value) -> new ProducerRecord<>(this.topic, 0, then, null, Broker.bytes(value))));
		return Stream
			.of("group=" + this.topic, "push.topics=" + this.topic, "push.url=" + this.service.url() + "/",
					"fresh-first.after=10m", "dispatch.rate.records=" + RATE)
			.map("kafka-queue.listeners.pushed."::concat)
			.toList();
	}

	/** Whichever version owns the partition now, new records pass the backlog. */
	void requireOpenGap() {
		int before = this.service.requests().size();
		RigService.patiently().until(() -> this.service.requests().size() > before + RATE);
		String value = "new-" + this.sent.size();
		this.sent.add(value);
		long offset = Broker.send(this.topic, null, value).offset();
		RigService.patiently().untilAsserted(() -> {
			OffsetAndMetadata commit = Broker.committed(this.topic, this.topic, 0);
			AckedSet set = AckedSetCodec.decode(commit.offset(), commit.metadata()).orElseThrow();
			assertThat(set.gapEnds()).isNotEmpty();
			assertThat(set.settled().contains(offset)).as("%s is settled", value).isTrue();
		});
	}

	/** Only the kill may have repeated records, and none beyond the gap. */
	void finish(Http instance) {
		assertThat(instance.post("queues/pushed/rate", Map.of("value", 100_000, "reason", "INC-7")).status())
			.isEqualTo(200);
		RigService.patiently().until(() -> Broker.committedSum(this.topic, this.topic) == this.sent.size());
		List<String> pushed = this.service.bodies("/");
		assertThat(new HashSet<>(pushed)).isEqualTo(new HashSet<>(this.sent));
		assertThat(pushed).hasSizeLessThan(this.sent.size() + 5 * RATE)
			.filteredOn((value) -> value.startsWith("new"))
			.doesNotHaveDuplicates();
	}

	@Override
	public void close() {
		this.service.close();
	}

}
