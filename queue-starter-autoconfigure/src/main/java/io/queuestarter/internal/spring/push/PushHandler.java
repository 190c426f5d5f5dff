package io.queuestarter.internal.spring.push;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;

import io.queuestarter.QueueContext;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;

/**
 * The handler of a push queue, which sends each record to an HTTP or gRPC service instead
 * of calling application code. A lane may have its own endpoint and token.
 */
public final class PushHandler implements AutoCloseable {

	private static final byte[] EMPTY = {};

	private final RequestHeaders requestHeaders;

	private final Route route;

	private final Map<String, Route> laneRoutes = new HashMap<>();

	/**
	 * Sends the requests that had to wait for a token. It has at most one thread, which
	 * ends when it is idle. The number of slots bounds its waiting tasks.
	 */
	private final Executor sendExecutor = new ThreadPoolExecutor(0, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(),
			Connections::newThread);

	/**
	 * Creates the handler, which connects with its first record.
	 * @param service where records go, unless their lane has a service
	 * @param lanes services of single lanes
	 * @param certificates returns the current SSL bundle, or {@code null} for the
	 * certificates of the JVM
	 * @param timeout longest timeout of the queue and its lanes
	 */
	public PushHandler(RequestHeaders requestHeaders, Service service, Map<String, Service> lanes,
			Supplier<@Nullable SslBundle> certificates, Duration timeout) {
		this.requestHeaders = requestHeaders;
		this.route = routeTo(service, certificates, timeout);
		lanes.forEach((lane, ofLane) -> this.laneRoutes.put(lane, routeTo(ofLane, certificates, timeout)));
	}

	private static Route routeTo(Service service, Supplier<@Nullable SslBundle> certificates, Duration timeout) {
		PushUrl url = service.url();
		return new Route((Protocol.of(url.uri()) == Protocol.GRPC) ? GrpcEndpoint.of(url, certificates, timeout)
				: new HttpEndpoint(url, certificates), service.additions());
	}

	/** Sends a record. The result completes when the service has processed it. */
	public CompletionStage<Void> push(ConsumerRecord<byte[], byte[]> record, QueueContext context) {
		Attempt attempt = (Attempt) context;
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

	/**
	 * A service that gets records.
	 *
	 * @param url its address, with scheme {@code http}, {@code https}, {@code grpc} or
	 * {@code grpcs}
	 * @param additions add further headers to its requests
	 */
	public record Service(PushUrl url, List<RequestAddition> additions) {
	}

	/** An endpoint with what is added to its requests, such as its access token. */
	private record Route(Endpoint endpoint, List<RequestAddition> additions) {
	}

}
