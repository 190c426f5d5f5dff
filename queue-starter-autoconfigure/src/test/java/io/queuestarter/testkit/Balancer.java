package io.queuestarter.testkit;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import org.jspecify.annotations.Nullable;

/**
 * Passes HTTP requests to instances in turn. An instance that refuses one is answered for
 * with 502, and gets no more.
 */
public final class Balancer implements AutoCloseable {

	private final HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final AtomicInteger turn = new AtomicInteger();

	private final List<String> ports;

	private final String contextPath;

	private final HttpServer server;

	public Balancer(List<String> ports) throws IOException {
		this(ports, "");
	}

	/**
	 * Creates a gateway that hides the context path of the instances from its clients.
	 */
	public Balancer(List<String> ports, String contextPath) throws IOException {
		this.contextPath = contextPath;
		this.ports = new CopyOnWriteArrayList<>(ports);
		this.server = HttpServer.create(new InetSocketAddress("localhost", 0), 0);
		this.server.setExecutor(this.threads);
		this.server.createContext("/", this::pass);
		this.server.start();
	}

	public String address() {
		return "http://localhost:" + this.server.getAddress().getPort();
	}

	private void pass(HttpExchange exchange) throws IOException {
		List<String> alive = List.copyOf(this.ports);
		String port = alive.get(this.turn.getAndIncrement() % alive.size());
		HttpRequest.Builder request = HttpRequest
			.newBuilder(URI.create("http://localhost:" + port + this.contextPath + exchange.getRequestURI()))
			.method(exchange.getRequestMethod(),
					HttpRequest.BodyPublishers.ofByteArray(exchange.getRequestBody().readAllBytes()));
		for (String name : List.of("Accept", "Content-Type", "Authorization", "Cookie", "X-XSRF-TOKEN",
				"X-Requested-With", "Origin")) {
			exchange.getRequestHeaders().getOrDefault(name, List.of()).forEach((value) -> request.header(name, value));
		}
		try (exchange) {
			HttpResponse<byte[]> response = send(request.build(), port);
			if (response == null) {
				exchange.sendResponseHeaders(502, -1);
				return;
			}
			for (String name : List.of("Content-Type", "WWW-Authenticate", "Set-Cookie")) {
				response.headers().allValues(name).forEach((value) -> exchange.getResponseHeaders().add(name, value));
			}
			exchange.sendResponseHeaders(response.statusCode(), (response.body().length > 0) ? 0 : -1);
			exchange.getResponseBody().write(response.body());
		}
	}

	private @Nullable HttpResponse<byte[]> send(HttpRequest request, String port) {
		try {
			return this.client.send(request, HttpResponse.BodyHandlers.ofByteArray());
		}
		catch (IOException ex) {
			this.ports.remove(port);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		return null;
	}

	@Override
	public void close() {
		this.server.stop(0);
		this.threads.shutdownNow();
	}

}
