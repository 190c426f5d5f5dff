package io.queuestarter.internal.spring.push;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.SenderContext;
import org.jspecify.annotations.Nullable;

/**
 * Observes each request that pushes a record to an HTTP or gRPC service, and adds the
 * tracing headers, so that the service joins the record's trace.
 */
public record PushTracing(String queue, ObservationRegistry registry) implements RequestAddition {

	@Override
	public CompletableFuture<Consumer<@Nullable Throwable>> begin(Map<String, String> headers) {
		SenderContext<Map<String, String>> context = new SenderContext<>(
				(carrier, name, value) -> headers.put(name, value), Kind.CLIENT);
		context.setCarrier(headers);
		Observation observation = Observation.createNotStarted("kafka.queue.push", () -> context, this.registry)
			.lowCardinalityKeyValue("queue", this.queue)
			.start();
		return CompletableFuture.completedFuture((failure) -> {
			if (failure != null) {
				observation.error(failure);
			}
			observation.stop();
		});
	}

}
