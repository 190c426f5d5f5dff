package io.queuestarter.soak;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;

import io.queuestarter.soak.service.HistoryFile;
import io.queuestarter.soak.service.Workload;

/**
 * The service of the push queue. It records its calls as the handlers do, and never
 * fails.
 */
final class PushReceiver implements AutoCloseable {

	private final AtomicLong callIds = new AtomicLong();

	private final HistoryFile calls;

	private final HttpServer server;

	PushReceiver(Path folder) throws IOException {
		this.calls = new HistoryFile(folder.resolve("calls-receiver.txt"));
		this.server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 1_000);
		this.server.createContext("/", this::receive);
		this.server.start();
	}

	/** The path tells which instance has called. */
	String urlFor(String instance) {
		return "http://localhost:" + this.server.getAddress().getPort() + "/" + instance;
	}

	private void receive(HttpExchange exchange) throws IOException {
		try (exchange) {
			long number = Long.parseLong(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
			long id = this.callIds.incrementAndGet();
			this.calls.write(System.currentTimeMillis(), id, "STARTED", exchange.getRequestURI().getPath().substring(1),
					Workload.PUSHED, number, 0);
			this.calls.write(System.currentTimeMillis(), id, "SUCCEEDED");
			exchange.sendResponseHeaders(204, -1);
		}
	}

	@Override
	public void close() throws IOException {
		this.server.stop(0);
		this.calls.close();
	}

}
