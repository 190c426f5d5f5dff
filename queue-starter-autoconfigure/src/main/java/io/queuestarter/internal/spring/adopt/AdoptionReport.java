package io.queuestarter.internal.spring.adopt;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.jspecify.annotations.Nullable;

import io.queuestarter.Ordering;
import io.queuestarter.internal.base.reflect.PrivateField;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.setting.QueueProperties;

/**
 * The startup log message for a {@code @KafkaListener} that now runs as a queue. It lists
 * what the queue has taken over, what differs, and the next setting to try.
 *
 * @param plain the listener
 * @param rule applies the listener's error handler; {@code null} if the queue's retry
 * settings apply instead
 */
record AdoptionReport(PlainListener plain, Queue queue, @Nullable ErrorHandlerRule rule) {

	String text() {
		return String.format(Locale.ROOT,
				"Listener '%s' (%s) runs as a queue.%n  Taken over: %s.%n  Differs: %s.%n  Next step: %s.",
				this.plain.id(), this.plain.registration().methodName(), String.join(", ", takenOver()),
				String.join("; ", differences()), nextStep());
	}

	static String prefixOf(String id) {
		return "kafka-queue.listeners" + (id.matches("[a-zA-Z0-9-]+") ? "." + id : "[" + id + "]");
	}

	static String groupMismatch(String actual, String known) {
		return String.format(Locale.ROOT,
				"Its consumers join the group '%s', but its commands, reports and dead letters use '%s'. Set the group in the annotation or a ContainerCustomizer.",
				actual, known);
	}

	/** Warns if the application relies on an order that its listener does not keep. */
	Optional<String> orderWarning() {
		return !isOrderOfCallsOnly() ? Optional.empty() : Optional.of("ordering is " + ordering()
				+ ", but the listener takes an Acknowledgment and can finish its work after it has returned. The next call does not wait for that, "
				+ "so an older record can finish after a newer one. Return a CompletableFuture or Mono, and remove the Acknowledgment.");
	}

	private boolean isOrderOfCallsOnly() {
		return new ExplicitOrder(this.plain, this.queue.settings()).isOfCallsOnly();
	}

	private String ordering() {
		return settings().ordering().name().toLowerCase(Locale.ROOT);
	}

	private QueueProperties settings() {
		return this.queue.settings().properties();
	}

	/**
	 * Whether a {@code kafka-queue} property overrides the value taken from the listener.
	 */
	private boolean isChanged(String key) {
		return Objects.requireNonNull(this.queue.settings().origins().get(key)).source().startsWith("kafka-queue");
	}

	private List<String> takenOver() {
		List<String> parts = new ArrayList<>();
		add(parts, !isChanged("group"), "group '" + this.queue.group() + "'");
		parts.add("auto.offset.reset " + this.plain.property(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG));
		parts.add("deserializers and converter");
		add(parts, WatchedAdapter.of(this.plain.adapter()).hasFilter(), "filter");
		add(parts, this.plain.interceptor() != null, "interceptor");
		add(parts, settings().ordering() == Ordering.PARTITION, "order by partition");
		add(parts, !isChanged("dispatch.max-in-flight"), "concurrency " + this.plain.container().getConcurrency());
		add(parts, this.plain.takesBatch(), "batches");
		add(parts, this.plain.isManual(),
				this.plain.registration().isAsync() ? "asynchronous results" : "manual acknowledgements");
		add(parts, this.plain.registration().hasSendTo(),
				"replies of @SendTo (" + ((this.queue.settings().inbox() != null) ? "sent after the inbox's commit)"
						: "as in Spring Kafka, the broker's answer is not awaited)"));
		add(parts, this.plain.registration().hasRetryTopics() && this.rule != null,
				"forwarding to the retry topics (their listeners stay plain)");
		if (this.rule != null) {
			parts.add((this.plain.container().getCommonErrorHandler() == null) ? "Spring's default error handler"
					: "error handler" + (this.rule.settings().hasRecoverer() ? " and recoverer" : ""));
		}
		return parts;
	}

	private List<String> differences() {
		List<String> parts = new ArrayList<>();
		Set<String> topics = new TreeSet<>(this.queue.topics().deadLetters());
		String end = !settings().dlq().enabled() ? "is retried without end" : "is dead-lettered to "
				+ (this.plain.topics().isEmpty() ? settings().dlq().topic() : String.join(" or ", topics));
		add(parts, isChanged("group"), "the group is '" + this.queue.group() + "'");
		add(parts, settings().ordering() != Ordering.PARTITION,
				"ordering is " + ordering() + (isOrderOfCallsOnly() ? ", but only for the start of calls" : ""));
		add(parts, isChanged("dispatch.max-in-flight"),
				"up to " + settings().dispatch().maxInFlight() + " records run at once");
		add(parts, this.rule == null, "the error handler is not called, and a record that keeps failing " + end);
		add(parts, this.rule != null && !this.rule.settings().hasRecoverer(),
				"a record that Spring would log and skip " + end);
		parts.add("calls run on worker threads, and are interrupted after " + settings().timeout().toSeconds() + " s");
		parts.add("offsets are committed every " + settings().ledger().commitInterval().toMillis() + " ms");
		add(parts, this.plain.registration().hasRetryTopics() && this.rule == null,
				"no record is forwarded to the retry topics");
		parts.add((this.plain.properties().isObservationEnabled() ? "the observation" : "the timer")
				+ " kafka.queue.process replaces spring.kafka.listener");
		parts.add(
				"Kafka's records-lag leaves out the records that the queue has fetched, so alert on kafka.queue.lag (kafka_queue_lag) instead");
		add(parts, this.plain.topics().isEmpty(), "its pattern skips the dead letters and retries of queues");
		add(parts,
				PrivateField.FACTORY_CUSTOMIZER.of(this.plain.registration().ownFactory()) != null
						|| this.plain.registration().endpoint().getContainerPostProcessor() != null,
				"start() and stop() only work on the container in the registry, not on the one that a customizer got");

		add(parts, this.queue.settings().followsSchedules(),
				"records may wait in a side topic, so see the guide 'Adopting' before you go back");
		return parts;
	}

	private String nextStep() {
		String prefix = prefixOf(this.plain.id());
		if (this.plain.mayFinishLater() && !isChanged("ordering")) {
			return "if the records of a key must finish in order, set 'ordering: key' under " + prefix
					+ "; a key then waits for the future or Mono of a method without an Acknowledgment";
		}
		if (!isChanged("dispatch.max-in-flight")) {
			return "if different keys may run at the same time, set "
					+ (isChanged("ordering") ? "" : "'ordering: key' and ") + "'dispatch.max-in-flight' under " + prefix
					+ (this.plain.takesBatch()
							? "; it counts records, and is " + settings().dispatch().maxInFlight() + " now" : "");
		}
		if (!isChanged("ordering")) {
			return "to run several records of a partition at once, set 'ordering: key' under " + prefix;
		}
		return (this.rule != null) ? "to let records outlast an outage, set 'retry.rule: queue' under " + prefix
				: "none";
	}

	private static void add(List<String> parts, boolean applies, String text) {
		if (applies) {
			parts.add(text);
		}
	}

}
