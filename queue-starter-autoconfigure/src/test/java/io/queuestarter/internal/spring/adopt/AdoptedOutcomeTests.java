package io.queuestarter.internal.spring.adopt;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.aopalliance.intercept.MethodInterceptor;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.kafka.listener.ContainerProperties.AckMode;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.ListenerExecutionFailedException;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.listener.adapter.DefaultBatchToRecordAdapter;
import org.springframework.kafka.listener.adapter.RecordFilterStrategy;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.util.Assert;
import org.springframework.util.backoff.FixedBackOff;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRetryException;
import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.settle.Outcomes;
import io.queuestarter.internal.view.observe.OutcomeCounts;
import io.queuestarter.internal.view.report.Reports;
import io.queuestarter.internal.view.search.RecordOutcome;
import io.queuestarter.internal.view.search.RecordOutcomes;
import io.queuestarter.internal.view.search.RecordStatus;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What the journal says about the records of adopted listeners. A question mark means
 * that the handler may have run.
 */
@Tag("broker")
class AdoptedOutcomeTests {

	private final Map<Listeners.Base, String> expected = new LinkedHashMap<>();

	private final Map<String, Acknowledgment> acknowledgments = new ConcurrentHashMap<>();

	private final AtomicBoolean hasFailedOnce = new AtomicBoolean();

	@Test
	void outcomesAgreeWithWhatTheListenersDid() {
		addSwallowedFailures();
		addFailedBatches();
		Listeners.Base manual = add("manual", new Listeners.OfRecord(), "fine later acks",
				"UNACKNOWLEDGED? PROCESSED PROCESSED");
		add("manual-batch", new Listeners.OfList(), "acks fine", "PROCESSED UNACKNOWLEDGED?").factory
			.getContainerProperties()
			.setAckMode(AckMode.MANUAL);
		Listeners.Base nth = add("nth", new Listeners.OfRecord(), "fine ".repeat(15) + "acks",
				"UNACKNOWLEDGED? ".repeat(15) + "PROCESSED");
		dropDuplicates(add("retry", new Listeners.OfPayload(), "unwanted fine fails", "FILTERED PROCESSED RECOVERED"),
				0);
		Listeners.Base adopted = add("restart", new Listeners.OfPayload(), "fails-once", "PROCESSED");
		dropDuplicates(adopted, 600_000);
		Listeners.Base annotated = add("queue", new Annotated(), "fails", "PROCESSED");

		try (QueueApp app = QueueApp.of()
			.prepare((context) -> this.expected.keySet().forEach((each) -> each.register(context)))
			.with("kafka-queue.adopt", "*")
			.start()) {
			restartBeforeRetry(app, adopted);
			restartBeforeRetry(app, annotated);
			this.expected
				.forEach((listener, kinds) -> awaitEnds(app.queue(listener.id).outcomes(), kinds.split(" ").length));
			this.acknowledgments.get("later").acknowledge();

			// A slow look-up counts as a part of the journal.
			this.expected.forEach((listener, kinds) -> QueueApp.eventually()
				.untilAsserted(() -> assertThat(outcomes(app, listener)).as(listener.id).isEqualTo(kinds)));
			awaitProcessedForVerdict(app, manual, 3);
			awaitProcessedForVerdict(app, nth, 16);
		}
	}

	private void addSwallowedFailures() {
		add("handler", new Listeners.WithErrorHandler(), "fails fine", "RECOVERED PROCESSED");
		add("handler-batch", new Listeners.OfListWithErrorHandler(), "unwanted fine fails",
				"FILTERED RECOVERED? RECOVERED?");
		for (Listeners.Base style : List.of(new Listeners.OfPayload(), new Listeners.WithErrorHandler())) {
			add("to-record", style, "unwanted fine fails fine", "FILTERED PROCESSED RECOVERED PROCESSED");
			style.factory.setBatchListener(true);
			style.factory.setBatchToRecordAdapter(new DefaultBatchToRecordAdapter<>());
		}
		MethodInterceptor swallows = (call) -> {
			try {
				return call.proceed();
			}
			catch (ListenerExecutionFailedException ex) {
				return null;
			}
		};
		add("advice", new Listeners.OfPayload(), "unwanted fails fine", "FILTERED RECOVERED PROCESSED").factory
			.getContainerProperties()
			.setAdviceChain(swallows);
	}

	private void addFailedBatches() {
		add("whole", new Listeners.OfList(), "unwanted fine fails", "FILTERED RECOVERED? RECOVERED?").factory
			.getContainerProperties()
			.getKafkaConsumerProperties()
			.put("interceptor.classes", PassesAll.class.getName());
		add("index", new Listeners.OfList(), "fine named fine", "PROCESSED RECOVERED PROCESSED");
		add("shifted-index", new Listeners.OfList(), "unwanted fine named", "FILTERED RECOVERED? RECOVERED");
		dropDuplicates(
				add("retry-batch", new Listeners.OfList(), "unwanted fine fails", "FILTERED RECOVERED? RECOVERED?"), 0);
		Set<String> seen = new CopyOnWriteArraySet<>();
		Listeners.Base intercepted = add("intercepted-batch", new Listeners.OfList(), "fine fails",
				"RECOVERED? RECOVERED?");
		intercepted.factory.setBatchInterceptor((records, consumer) -> seen.add("batch") ? records : null);
		recoverAfter(intercepted, new FixedBackOff(0, 1));
		intercepted = add("intercepted", new Listeners.OfPayload(), "fails", "RECOVERED");
		intercepted.factory.setRecordInterceptor((record, consumer) -> seen.add("record") ? record : null);
		recoverAfter(intercepted, new FixedBackOff(0, 1));
	}

	private Listeners.Base add(String name, Listeners.Base listener, String values, String kinds) {
		String topic = Broker.newTopic(name, 1);
		listener.on(topic, topic, this::handle);
		listener.factory.setRecordFilterStrategy((record) -> record.value().equals("unwanted"));
		recoverAfter(listener, new FixedBackOff(0, 0));
		Broker.sendAll(Stream.of(values.split(" "))
			.map(Broker::bytes)
			.map((value) -> new ProducerRecord<>(topic, 0, value, value)));
		this.expected.put(listener, kinds);
		return listener;
	}

	private void handle(List<String> values, Acknowledgment acknowledgment) {
		Assert.state(!values.contains("fails"), "declined");
		Assert.state(!values.contains("fails-once") || this.hasFailedOnce.getAndSet(true), "declined");
		if (values.contains("named")) {
			throw new BatchListenerFailedException("declined", values.indexOf("named"));
		}
		if (values.contains("acks")) {
			acknowledgment.acknowledge(values.indexOf("acks"));
		}
		if (values.contains("later")) {
			this.acknowledgments.put("later", acknowledgment);
		}
	}

	private static void dropDuplicates(Listeners.Base listener, long retryMillis) {
		Set<String> seen = new CopyOnWriteArraySet<>(Set.of("unwanted"));
		listener.factory.setRecordFilterStrategy((record) -> !seen.add(record.value()));
		recoverAfter(listener, new FixedBackOff(retryMillis, 1));
	}

	private static void recoverAfter(Listeners.Base listener, FixedBackOff backOff) {
		listener.factory.setCommonErrorHandler(new DefaultErrorHandler((record, error) -> {
		}, backOff));
	}

	private static void awaitEnds(Outcomes outcomes, int count) {
		QueueApp.eventually().until(() -> outcomes.acknowledgedCount() + outcomes.recoveredCount() == count);
	}

	private static void awaitProcessedForVerdict(QueueApp app, Listeners.Base listener, int count) {
		QueueApp.eventually()
			.untilAsserted(() -> assertThat(app.bean(Reports.class).of(app.queue(listener.id)).fresh())
				.map((report) -> report.status().recent().counts())
				.containsExactly(new OutcomeCounts(count, Map.of(), Map.of(), Map.of())));
	}

	private static String outcomes(QueueApp app, Listeners.Base listener) {
		List<Origin> records = Broker.records(listener.topic).stream().map(Origin::at).toList();
		Map<Origin, RecordOutcome> outcomes = new RecordOutcomes(app.bean(Reports.class),
				app.bean(DeadLetterBrowser.class))
			.of(app.queue(listener.id), records.stream()
				.collect(Collectors.toMap((record) -> record, (record) -> RecordStatus.State.PROCESSED)));
		return records.stream()
			.map(outcomes::get)
			.map((outcome) -> outcome.kind() + (outcome.mayHaveRun() ? "?" : ""))
			.collect(Collectors.joining(" "));
	}

	private static void restartBeforeRetry(QueueApp app, Listeners.Base listener) {
		QueueApp.eventually().until(() -> app.queue(listener.id).outcomes().retriedCount() > 0);
		MessageListenerContainer container = app.bean(KafkaListenerEndpointRegistry.class)
			.getListenerContainer(listener.id);
		container.stop();
		container.start();
	}

	/** Fails once. Its filter sees the record again after a restart. */
	public static class Annotated extends Listeners.Base {

		private final AtomicBoolean hasFailed = new AtomicBoolean();

		public RecordFilterStrategy<Object, Object> getFilter() {
			Set<Long> seen = new CopyOnWriteArraySet<>();
			return (record) -> !seen.add(record.offset());
		}

		@QueueListener(id = "#{__listener.id}", topics = "#{__listener.topic}", groupId = "#{__listener.id}",
				filter = "#{__listener.filter}")
		void listen(String value) {
			if (!this.hasFailed.getAndSet(true)) {
				throw new QueueRetryException(Duration.ofSeconds(59));
			}
		}

	}

	public static class PassesAll implements ConsumerInterceptor<String, String> {

		@Override
		public ConsumerRecords<String, String> onConsume(ConsumerRecords<String, String> records) {
			return records;
		}

		@Override
		public void onCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {
		}

		@Override
		public void configure(Map<String, ?> settings) {
		}

		@Override
		public void close() {
		}

	}

}
