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
 * of calling application code. A lane may have its own endpoint and token.
 */
public final class PushHandler implements AutoCloseable {

	private static final byte[] EMPTY = {};

	private final RequestHeaders requestHeaders;

	private final Route route;

	private final Map<String, Route> laneRoutes;

	/**
	 * Sends the requests that had to wait for a token. It has at most one thread, which
	 * ends when it is idle. The number of slots bounds its waiting tasks.
	 */
	private final Executor sendExecutor = new ThreadPoolExecutor(0, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(),
			Connections::newThread);

	PushHandler(RequestHeaders requestHeaders, Route route, Map<String, Route> laneRoutes) {
		this.requestHeaders = requestHeaders;
		this.route = route;
		this.laneRoutes = laneRoutes;
	}

	/** Sends a record. The result completes when the service has processed it. */
	public CompletionStage<Void> push(ConsumerRecord<byte[], byte[]> record, QueueContext context) {
		AttemptContext attempt = (AttemptContext) context;
		Route chosen = this.laneRoutes.getOrDefault(context.lane(), this.route);
		Endpoint target = chosen.endpoint();
		return new Exchange(target, attempt, this.requestHeaders.headersOf(record, attempt, target.protocol()),
				(record.value() != null) ? record.value() : EMPTY)
			.begin(chosen.additions(), this.sendExecutor);
	}

	@Override
	public void close() {
		this.route.endpoint().close();
		this.laneRoutes.values().forEach((ofLane) -> ofLane.endpoint().close());
	}

	/** An endpoint with what is added to its requests, such as its access token. */
	record Route(Endpoint endpoint, List<RequestAddition> additions) {
	}

}
