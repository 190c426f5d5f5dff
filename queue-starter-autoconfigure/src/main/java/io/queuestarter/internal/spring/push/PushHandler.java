package io.queuestarter.internal.spring.push;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import io.queuestarter.QueueContext;
import io.queuestarter.internal.engine.delivery.attempt.AttemptContext;

/**
 * Handler of a queue that delivers its records to an endpoint.
 */
public final class PushHandler implements AutoCloseable {

	private static final byte[] EMPTY = {};

	private final Outgoing outgoing;

	private final Endpoint endpoint;

	private final Map<String, Endpoint> lanes;

	private final List<RequestAddition> additions;

	/** At most one thread, which ends when it is idle. The slots bound its queue. */
	private final Executor later = new ThreadPoolExecutor(0, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(),
			Connections::newThread);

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
			.begin(this.additions, this.later);
	}

	@Override
	public void close() {
		this.endpoint.close();
		this.lanes.values().forEach(Endpoint::close);
	}

}
