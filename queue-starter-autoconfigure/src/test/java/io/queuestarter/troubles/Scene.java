package io.queuestarter.troubles;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import org.springframework.boot.ApplicationRunner;
import org.springframework.util.function.ThrowingConsumer;
import org.springframework.util.function.ThrowingSupplier;

/** The servers and clients of one listener. They all use the loopback address. */
public final class Scene implements AutoCloseable {

	static final String HOST = "127.0.0.1";

	/** How long an outage lasts. */
	static final Duration WHILE = Duration.ofSeconds(5);

	private final Deque<AutoCloseable> resources = new ArrayDeque<>();

	private final ExecutorService threads = Executors.newCachedThreadPool();

	final CompletableFuture<Void> firstCall = new CompletableFuture<>();

	ApplicationRunner runner = (arguments) -> {
	};

	<T extends AutoCloseable> T closing(T resource) {
		this.resources.push(resource);
		return resource;
	}

	void inBackground(ThrowingSupplier<?> work) {
		CompletableFuture.supplyAsync(work, this.threads);
	}

	/**
	 * Counts from the listener's first call, so that a slow start cannot miss the
	 * trouble.
	 */
	CompletableFuture<Void> after(Duration time) {
		return this.firstCall.thenRunAsync(() -> work(time), this.threads);
	}

	/** Takes the time that a service needs for its work. */
	static void work(Duration time) {
		new CompletableFuture<>().completeOnTimeout(null, time.toMillis(), TimeUnit.MILLISECONDS).join();
	}

	/** Starts an HTTP server. */
	public URI http(ThrowingConsumer<HttpExchange> handler) throws IOException {
		HttpServer server = HttpServer.create(new InetSocketAddress(HOST, 0), 1000);
		server.setExecutor(this.threads);
		server.createContext("/", (exchange) -> {
			exchange.getRequestBody().readAllBytes();
			handler.accept(exchange);
		});
		server.start();
		closing(() -> server.stop(0));
		return URI.create("http://" + HOST + ":" + server.getAddress().getPort());
	}

	/** Starts an HTTP server that fails for a while. */
	URI failingHttp(ThrowingConsumer<HttpExchange> failure) throws IOException {
		CompletableFuture<Void> end = after(WHILE);
		return http((exchange) -> {
			if (end.isDone()) {
				answer(exchange, 200, "{}");
			}
			else {
				failure.accept(exchange);
			}
		});
	}

	/** A port that is bound, but where nobody listens. */
	public int refusingPort() throws IOException {
		Socket socket = closing(new Socket());
		socket.bind(new InetSocketAddress(HOST, 0));
		return socket.getLocalPort();
	}

	public static void answer(HttpExchange exchange, int status, String json) throws IOException {
		exchange.getResponseHeaders().set("Content-Type", "application/json");
		exchange.sendResponseHeaders(status, json.length());
		exchange.getResponseBody().write(json.getBytes(StandardCharsets.US_ASCII));
		exchange.close();
	}

	@Override
	public void close() throws Exception {
		for (AutoCloseable resource : this.resources) {
			resource.close();
		}
		this.threads.shutdownNow();
	}

}
