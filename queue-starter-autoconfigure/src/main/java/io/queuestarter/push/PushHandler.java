package io.queuestarter.push;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import io.queuestarter.QueueContext;
import io.queuestarter.delivery.AttemptContext;

/**
 * Handler of a queue that delivers its records to an endpoint.
 */
public final class PushHandler implements AutoCloseable {

	private static final byte[] EMPTY = {};

	private final Outgoing outgoing;

	private final Endpoint endpoint;

	private final Map<String, Endpoint> lanes;

	private final List<RequestAddition> additions;

	PushHandler(Outgoing outgoing, Endpoint endpoint, Map<String, Endpoint> lanes, List<RequestAddition> additions) {
		this.outgoing = outgoing;
		this.endpoint = endpoint;
		this.lanes = lanes;
		this.additions = additions;
	}

	/**
	 * Sends a record.
	 * @param record the record
	 * @param context its context
	 * @return completes when the endpoint has processed the record
	 */
	public CompletionStage<Void> push(ConsumerRecord<byte[], byte[]> record, QueueContext context) {
		AttemptContext attempt = (AttemptContext) context;
		Endpoint target = this.lanes.getOrDefault(context.lane(), this.endpoint);
		return new Exchange(target, attempt, this.outgoing.headersOf(record, attempt, target.protocol()),
				(record.value() != null) ? record.value() : EMPTY)
			.begin(this.additions);
	}

	@Override
	public void close() {
		this.endpoint.close();
		this.lanes.values().forEach(Endpoint::close);
	}

}
