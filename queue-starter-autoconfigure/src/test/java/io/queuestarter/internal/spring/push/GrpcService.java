package io.queuestarter.internal.spring.push;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;

import javax.net.ssl.SSLSession;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Grpc;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;

/**
 * A gRPC server with the library's default limits, which accepts every method.
 */
public final class GrpcService implements AutoCloseable {

	private static final MethodDescriptor.Marshaller<byte[]> BYTES = new MethodDescriptor.Marshaller<>() {
		@Override
		public InputStream stream(byte[] value) {
			return new ByteArrayInputStream(value);
		}

		@Override
		public byte[] parse(InputStream stream) {
			try {
				return stream.readAllBytes();
			}
			catch (IOException ex) {
				throw new UncheckedIOException(ex);
			}
		}
	};

	private final List<Call> calls = Collections.synchronizedList(new ArrayList<>());

	private final Server server;

	private volatile Function<Call, Status> answer = (call) -> Status.OK;

	public GrpcService() {
		this("127.0.0.1", 0, null);
	}

	public GrpcService(String host, int port, SslContext tls) {
		NettyServerBuilder builder = NettyServerBuilder.forAddress(new InetSocketAddress(host, port))
			.sslContext(tls)
			.fallbackHandlerRegistry(new HandlerRegistry() {
				@Override
				public ServerMethodDefinition<?, ?> lookupMethod(String name, String authority) {
					return ServerMethodDefinition.create(MethodDescriptor.newBuilder(BYTES, BYTES)
						.setType(MethodDescriptor.MethodType.UNARY)
						.setFullMethodName(name)
						.build(), GrpcService.this::start);
				}
			});
		try {
			this.server = builder.build().start();
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	private ServerCall.Listener<byte[]> start(ServerCall<byte[], byte[]> call, Metadata headers) {
		call.request(1);
		return new ServerCall.Listener<>() {
			@Override
			public void onMessage(byte[] value) {
				Call received = new Call(call.getMethodDescriptor().getFullMethodName(), headers,
						new String(value, StandardCharsets.UTF_8), Context.current().getDeadline(),
						call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION), new Metadata(), new Metadata(),
						Instant.now());
				GrpcService.this.calls.add(received);
				Status status = GrpcService.this.answer.apply(received);
				if (status != null && status.isOk()) {
					call.sendHeaders(received.responseHeaders());
					call.sendMessage(new byte[0]);
				}
				if (status != null) {
					call.close(status, received.trailers());
				}
			}
		};
	}

	/** Sets the status of each call; {@code null} leaves it unanswered. */
	public GrpcService answering(Function<Call, Status> status) {
		this.answer = status;
		return this;
	}

	public int port() {
		return this.server.getPort();
	}

	public String url() {
		return "grpc://127.0.0.1:" + port();
	}

	public List<Call> calls() {
		return List.copyOf(this.calls);
	}

	/** A header of each call. */
	public List<String> headers(String name) {
		return calls().stream().map((call) -> call.header(name)).toList();
	}

	@Override
	public void close() {
		this.server.shutdownNow();
	}

	public record Call(String method, Metadata headers, String value, Deadline deadline, SSLSession tls,
			Metadata responseHeaders, Metadata trailers, Instant time) {

		public String header(String name) {
			return this.headers.get(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER));
		}

		public int attempts() {
			return Integer.parseInt(header("kafka-attemptcount"));
		}

		public int retries() {
			return Integer.parseInt(header("kafka-retrycount"));
		}

		public Status withHeader(String name, String text, Status status) {
			this.responseHeaders.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), text);
			return status;
		}

		public Status with(String trailer, String text, Status status) {
			this.trailers.put(Metadata.Key.of(trailer, Metadata.ASCII_STRING_MARSHALLER), text);
			return status;
		}

	}

}
