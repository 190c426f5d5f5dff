package io.queuestarter.benchmarks.compare;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;

import com.sun.net.httpserver.HttpServer;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.HandlerRegistry;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import org.jspecify.annotations.Nullable;

/**
 * A service in this process that accepts each record at once.
 *
 * @param client sends a record as a bare client would, and runs the argument after the
 * answer
 */
record EmptyService(String url, Consumer<Runnable> client, Runnable stop) implements AutoCloseable {

	private static final InetSocketAddress ANY_PORT = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

	private static final int WAITING_CONNECTIONS = 4096;

	static EmptyService http(Runnable onRecord) throws IOException {
		// By default, the server closes all but 200 connections after their answers.
		System.setProperty("sun.net.httpserver.maxIdleConnections", "100000");
		HttpServer server = HttpServer.create(ANY_PORT, WAITING_CONNECTIONS, "/", (exchange) -> {
			try (exchange) {
				exchange.getRequestBody().readAllBytes();
				onRecord.run();
				exchange.sendResponseHeaders(204, -1);
			}
		});
		server.start();
		String url = "http://localhost:" + server.getAddress().getPort() + "/";
		HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
		HttpRequest request = HttpRequest.newBuilder(URI.create(url))
			.POST(HttpRequest.BodyPublishers.ofByteArray(FeatureRun.VALUE))
			.build();
		return new EmptyService(url, (answered) -> {
			CompletableFuture<?> answer = client.sendAsync(request, HttpResponse.BodyHandlers.discarding());
			Future<?> unused = answer.thenRun(answered);
		}, () -> {
			client.shutdownNow();
			server.stop(0);
		});
	}

	static EmptyService grpc(Runnable onRecord) throws IOException {
		Server server = NettyServerBuilder.forAddress(ANY_PORT)
			.directExecutor()
			.fallbackHandlerRegistry(new AnyMethod(onRecord))
			.build()
			.start();
		String address = "localhost:" + server.getPort();
		ManagedChannel channel = Grpc.newChannelBuilder(address, InsecureChannelCredentials.create()).build();
		MethodDescriptor<byte[], byte[]> method = method("bare/send");
		return new EmptyService("grpc://" + address, (answered) -> {
			ClientCall<byte[], byte[]> call = channel.newCall(method, CallOptions.DEFAULT);
			call.start(new ClientCall.Listener<>() {
				@Override
				public void onClose(Status status, Metadata trailers) {
					answered.run();
				}
			}, new Metadata());
			call.request(1);
			call.sendMessage(FeatureRun.VALUE);
			call.halfClose();
		}, () -> {
			channel.shutdownNow();
			server.shutdownNow();
		});
	}

	private static MethodDescriptor<byte[], byte[]> method(String name) {
		return MethodDescriptor.newBuilder(new Bytes(), new Bytes())
			.setType(MethodDescriptor.MethodType.UNARY)
			.setFullMethodName(name)
			.build();
	}

	@Override
	public void close() {
		this.stop.run();
	}

	private static final class AnyMethod extends HandlerRegistry {

		private final Runnable onRecord;

		AnyMethod(Runnable onRecord) {
			this.onRecord = onRecord;
		}

		@Override
		public ServerMethodDefinition<?, ?> lookupMethod(String name, @Nullable String authority) {
			return ServerMethodDefinition.create(method(name), (call, headers) -> {
				call.request(1);
				return new ServerCall.Listener<>() {
					@Override
					public void onHalfClose() {
						AnyMethod.this.onRecord.run();
						call.sendHeaders(new Metadata());
						call.sendMessage(new byte[0]);
						call.close(Status.OK, new Metadata());
					}
				};
			});
		}

	}

	private static final class Bytes implements MethodDescriptor.Marshaller<byte[]> {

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

	}

}
