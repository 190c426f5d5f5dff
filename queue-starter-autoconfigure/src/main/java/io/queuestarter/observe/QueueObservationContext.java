package io.queuestarter.observe;

import java.nio.charset.StandardCharsets;

import io.micrometer.common.KeyValue;
import io.micrometer.common.KeyValues;
import io.micrometer.observation.Observation;
import io.micrometer.observation.transport.ReceiverContext;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueContext;
import io.queuestarter.internal.engine.delivery.attempt.AttemptOutcome;

/**
 * Context of an observed attempt. Its carrier is the record, so the attempt joins the
 * trace of the record's sender.
 *
 * @since 0.1.0
 */
public final class QueueObservationContext extends ReceiverContext<ConsumerRecord<byte[], byte[]>> {

	private final String queue;

	private final String group;

	private final QueueContext attempt;

	private final ConsumerRecord<byte[], byte[]> record;

	/** Set when the observation ends. */
	private volatile @Nullable AttemptOutcome outcome;

	/**
	 * Key values of low cardinality. They are kept here, because Micrometer's own map
	 * would be sorted again for each meter of each record. Written under this object's
	 * lock.
	 */
	private volatile KeyValues tags = KeyValues.empty();

	/** Key values of high cardinality. Written under this object's lock. */
	private volatile KeyValues details = KeyValues.empty();

	QueueObservationContext(String queue, String group, QueueContext attempt, ConsumerRecord<byte[], byte[]> record) {
		super(QueueObservationContext::header);
		setCarrier(record);
		setRemoteServiceName("Apache Kafka");
		this.queue = queue;
		this.group = group;
		this.attempt = attempt;
		this.record = record;
	}

	private static @Nullable String header(ConsumerRecord<byte[], byte[]> record, String key) {
		Header header = record.headers().lastHeader(key);
		return (header != null && header.value() != null) ? new String(header.value(), StandardCharsets.UTF_8) : null;
	}

	/**
	 * Id of the queue.
	 * @return the id
	 */
	public String queue() {
		return this.queue;
	}

	/**
	 * Consumer group of the queue.
	 * @return the group id
	 */
	public String group() {
		return this.group;
	}

	/**
	 * The attempt, with its number, lane and zone.
	 * @return the context that the handler sees
	 */
	public QueueContext attempt() {
		return this.attempt;
	}

	/**
	 * The polled record.
	 * @return the record
	 */
	public ConsumerRecord<byte[], byte[]> record() {
		return this.record;
	}

	/**
	 * Outcome of the attempt.
	 * @return {@code acked}, {@code retried}, {@code nacked}, {@code timed_out} or
	 * {@code cancelled}; {@code none} until the attempt ends
	 */
	public String outcome() {
		AttemptOutcome known = this.outcome;
		return (known != null) ? known.tag() : "none";
	}

	void concluded(AttemptOutcome attemptOutcome) {
		this.outcome = attemptOutcome;
	}

	@Override
	public Observation.Context addLowCardinalityKeyValue(KeyValue tag) {
		return addLowCardinalityKeyValues(KeyValues.of(tag));
	}

	@Override
	public synchronized Observation.Context addLowCardinalityKeyValues(KeyValues added) {
		this.tags = this.tags.and(added);
		return this;
	}

	@Override
	public synchronized Observation.Context removeLowCardinalityKeyValue(String key) {
		this.tags = KeyValues.of(this.tags.stream().filter((tag) -> !tag.getKey().equals(key)).toList());
		return this;
	}

	/**
	 * The attributes of the span. A timer needs the same tags for each attempt, but
	 * OpenTelemetry allows {@code error.type} only after an error.
	 * @return all key values except {@code error.type=none}
	 */
	@Override
	public KeyValues getAllKeyValues() {
		return KeyValues.of(super.getAllKeyValues().stream()
			.filter((tag) -> !tag.getKey().equals("error.type") || !tag.getValue().equals(KeyValue.NONE_VALUE))
			.toList());
	}

	@Override
	public KeyValues getLowCardinalityKeyValues() {
		return this.tags;
	}

	@Override
	public @Nullable KeyValue getLowCardinalityKeyValue(String key) {
		return this.tags.stream().filter((tag) -> tag.getKey().equals(key)).findFirst().orElse(null);
	}

	@Override
	public Observation.Context addHighCardinalityKeyValue(KeyValue tag) {
		return addHighCardinalityKeyValues(KeyValues.of(tag));
	}

	@Override
	public synchronized Observation.Context addHighCardinalityKeyValues(KeyValues added) {
		this.details = this.details.and(added);
		return this;
	}

	@Override
	public synchronized Observation.Context removeHighCardinalityKeyValue(String key) {
		this.details = KeyValues.of(this.details.stream().filter((tag) -> !tag.getKey().equals(key)).toList());
		return this;
	}

	@Override
	public KeyValues getHighCardinalityKeyValues() {
		return this.details;
	}

	@Override
	public @Nullable KeyValue getHighCardinalityKeyValue(String key) {
		return this.details.stream().filter((tag) -> tag.getKey().equals(key)).findFirst().orElse(null);
	}

}
