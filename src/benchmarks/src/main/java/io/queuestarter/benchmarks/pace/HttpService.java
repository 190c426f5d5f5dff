package io.queuestarter.benchmarks.pace;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.LongAdder;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;

/**
 * An HTTP server with a number of workers. It finishes a call also if the caller has
 * left.
 */
final class HttpService implements AutoCloseable {

	private final HttpServer server;

	private final ExecutorService workers;

	private final LongAdder calls = new LongAdder();

	HttpService(int workers, int millis) {
		try {
			this.server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 4096);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
		this.workers = Executors.newFixedThreadPool(workers);
		this.server.setExecutor(this.workers);
		this.server.createContext("/", (exchange) -> answer(exchange, millis));
		this.server.start();
	}

	private void answer(HttpExchange exchange, int millis) throws IOException {
		try (exchange) {
			Thread.sleep(millis);
			this.calls.increment();
			exchange.sendResponseHeaders(204, -1);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	URI uri() {
		return URI.create("http://localhost:" + this.server.getAddress().getPort() + "/");
	}

	/** Finished calls, also those whose caller has left. */
	long calls() {
		return this.calls.sum();
	}

	@Override
	public void close() {
		this.workers.shutdownNow();
		this.server.stop(0);
	}

}
