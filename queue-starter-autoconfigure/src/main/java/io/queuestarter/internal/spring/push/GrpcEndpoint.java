package io.queuestarter.internal.spring.push;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.time.Duration;
import java.util.Base64;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;

import io.queuestarter.internal.spring.push.Answer.Verdict;

/**
 * Pushes each record to a gRPC service, by calling the method {@code
 * kafka.consumerproxy.<group>/<topic>}. That is the protocol of uForwarder, Uber's Kafka
 * consumer proxy. Only the status and metadata count; the response message is ignored.
 */
record GrpcEndpoint(Connections<ManagedChannel> connections) implements Endpoint {

	/**
	 * A failure this close to the deadline counts as a timeout, because a server may
	 * round the deadline down.
	 */
	private static final Duration ROUNDING = Duration.ofMillis(20);

	private static final MethodDescriptor.Marshaller<byte[]> BYTES = new MethodDescriptor.Marshaller<>() {

		@Override
		public InputStream stream(byte[] value) {
			return new ByteArrayInputStream(value);
		}

		@Override
		public byte[] parse(InputStream stream) {
			return new byte[0];
		}

	};

	/** Keeps gRPC's classes out of the caller, which must load without them. */
	static Endpoint of(PushUrl url, Supplier<@Nullable SslBundle> certificates, Duration timeout) {
		return new GrpcEndpoint(new GrpcChannels(url, certificates, timeout).connections());
	}

	@Override
	public Protocol protocol() {
		return Protocol.GRPC;
	}

	@Override
	public CompletableFuture<Answer> send(Request request) {
		String name = "kafka.consumerproxy." + request.headers().get(RequestHeaders.GROUP) + "/"
				+ request.headers().get(RequestHeaders.TOPIC);
		ManagedChannel channel = this.connections.current();
		ClientCall<byte[], byte[]> call = channel.newCall(MethodDescriptor.newBuilder(BYTES, BYTES)
			.setType(MethodDescriptor.MethodType.UNARY)
			.setFullMethodName(name)
			.build(), optionsOf(request));
		CompletableFuture<Answer> answer = new CompletableFuture<>();
		call.start(new ClientCall.Listener<>() {
			private @Nullable Metadata responseHeaders;

			@Override
			public void onHeaders(Metadata headers) {
				this.responseHeaders = headers;
			}

			@Override
			public void onClose(Status status, Metadata trailers) {
				Answer given = GrpcAnswers.of(name + " on " + channel.authority(), status, this.responseHeaders,
						trailers);
				boolean isLate = request.attempt().remaining().compareTo(ROUNDING) < 0;
				if (isLate && (given.verdict() == Verdict.RETRY || given.verdict() == Verdict.FAILED)) {
					// Give no answer, so that the attempt times out by itself. The
					// status cannot be trusted, because proxies report a deadline as
					// UNAVAILABLE.
					GrpcEndpoint.this.connections.drop(channel);
				}
				else {
					answer.complete(given);
				}
			}
		}, metadataOf(request.headers()));
		call.request(2);
		call.sendMessage(request.body());
		call.halfClose();
		this.connections.onCancel(answer, channel, request.attempt(), true,
				() -> call.cancel("The attempt was cancelled", null));
		return answer;
	}

	private static CallOptions optionsOf(Request request) {
		ClientStreamTracer tracer = new ClientStreamTracer() {
			@Override
			public void outboundHeaders() {
				request.sent().run();
			}
		};
		return CallOptions.DEFAULT.withDeadlineAfter(request.attempt().remaining().toNanos(), TimeUnit.NANOSECONDS)
			.withStreamTracerFactory(new ClientStreamTracer.Factory() {
				@Override
				public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
					return tracer;
				}
			});
	}

	private static Metadata metadataOf(Map<String, String> headers) {
		Metadata metadata = new Metadata();
		headers.forEach((name, value) -> {
			if (Protocol.GRPC.isBinary(name)) {
				metadata.put(Metadata.Key.of(name.toLowerCase(Locale.ROOT), Metadata.BINARY_BYTE_MARSHALLER),
						Base64.getDecoder().decode(value));
			}
			else {
				metadata.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
			}
		});
		return metadata;
	}

	@Override
	public void close() {
		this.connections.close();
	}

}
