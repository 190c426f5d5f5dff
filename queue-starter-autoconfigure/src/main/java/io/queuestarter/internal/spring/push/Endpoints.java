package io.queuestarter.internal.spring.push;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;

/**
 * Creates the handler of a push queue, which sends each record to an HTTP or gRPC
 * service. The scheme of the URL chooses the protocol.
 */
public final class Endpoints {

	private Endpoints() {
	}

	/**
	 * Creates the handler, which connects with its first record.
	 * @param service where records go, unless their lane has a service
	 * @param lanes services of single lanes
	 * @param certificates returns the current SSL bundle, or {@code null} for the
	 * certificates of the JVM
	 * @param timeout longest timeout of the queue and its lanes
	 */
	public static PushHandler handler(RequestHeaders requestHeaders, Service service, Map<String, Service> lanes,
			Supplier<@Nullable SslBundle> certificates, Duration timeout) {
		Function<Service, PushHandler.Route> route = (to) -> new PushHandler.Route(
				(Protocol.of(to.url().uri()) == Protocol.GRPC) ? GrpcEndpoint.of(to.url(), certificates, timeout)
						: new HttpEndpoint(to.url(), certificates),
				to.additions());
		return new PushHandler(requestHeaders, route.apply(service),
				lanes.entrySet()
					.stream()
					.collect(Collectors.toMap(Map.Entry::getKey, (lane) -> route.apply(lane.getValue()))));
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

}
