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
 * The handler of a push queue, which sends each record to an HTTP or gRPC service instead
 * of calling application code. A lane may have its own endpoint.
 */
public final class PushHandler implements AutoCloseable {

	private static final byte[] EMPTY = {};

	private final RequestHeaders requestHeaders;

	private final Endpoint endpoint;

	private final Map<String, Endpoint> laneEndpoints;

	private final List<RequestAddition> additions;

	/**
	 * Sends the requests that had to wait for a token. It has at most one thread, which
	 * ends when it is idle. The number of slots bounds its waiting tasks.
	 */
	private final Executor sendExecutor = new ThreadPoolExecutor(0, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(),
			Connections::newThread);

	PushHandler(RequestHeaders requestHeaders, Endpoint endpoint, Map<String, Endpoint> laneEndpoints,
			List<RequestAddition> additions) {
		this.requestHeaders = requestHeaders;
		this.endpoint = endpoint;
		this.laneEndpoints = laneEndpoints;
		this.additions = additions;
	}

	/** Sends a record. The result completes when the service has processed it. */
	public CompletionStage<Void> push(ConsumerRecord<byte[], byte[]> record, QueueContext context) {
		AttemptContext attempt = (AttemptContext) context;
		Endpoint target = this.laneEndpoints.getOrDefault(context.lane(), this.endpoint);
		return new Exchange(target, attempt, this.requestHeaders.headersOf(record, attempt, target.protocol()),
				(record.value() != null) ? record.value() : EMPTY)
			.begin(this.additions, this.sendExecutor);
	}

	@Override
	public void close() {
		this.endpoint.close();
		this.laneEndpoints.values().forEach(Endpoint::close);
	}

}
