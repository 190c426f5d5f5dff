package io.queuestarter.internal.spring.push;

import java.net.URI;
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
	 * @param url address of the service, with scheme {@code http}, {@code https}, {@code
	 * grpc} or {@code grpcs}
	 * @param lanes addresses for single lanes
	 * @param certificates returns the current SSL bundle, or {@code null} for the
	 * certificates of the JVM
	 * @param timeout longest timeout of the queue and its lanes
	 * @param additions add further headers
	 */
	public static PushHandler handler(RequestHeaders requestHeaders, URI url, Map<String, URI> lanes,
			Supplier<@Nullable SslBundle> certificates, Duration timeout, List<RequestAddition> additions) {
		Function<URI, Endpoint> endpoint = (address) -> (Protocol.of(address) == Protocol.GRPC)
				? GrpcEndpoint.of(address, certificates, timeout) : new HttpEndpoint(address, certificates);
		return new PushHandler(requestHeaders, endpoint.apply(url),
				lanes.entrySet()
					.stream()
					.collect(Collectors.toMap(Map.Entry::getKey, (lane) -> endpoint.apply(lane.getValue()))),
				additions);
	}

}
