package io.queuestarter.internal.spring.push;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsExchange;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;

/**
 * An HTTP server that keeps its requests.
 */
public final class HttpService implements AutoCloseable {

	private final List<Request> requests = new CopyOnWriteArrayList<>();

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final HttpServer server;

	private volatile HttpHandler answer = status(204);

	public HttpService() {
		this(null);
	}

	/** With TLS, it asks for the client's certificate. */
	public HttpService(SSLContext tls) {
		try {
			InetSocketAddress address = new InetSocketAddress("localhost", 0);
			this.server = (tls != null) ? HttpsServer.create(address, 1000) : HttpServer.create(address, 1000);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
		if (this.server instanceof HttpsServer secure) {
			secure.setHttpsConfigurator(new HttpsConfigurator(tls) {
				@Override
				public void configure(HttpsParameters parameters) {
					SSLParameters wanted = tls.getDefaultSSLParameters();
					wanted.setWantClientAuth(true);
					parameters.setSSLParameters(wanted);
				}
			});
		}
		this.server.createContext("/", (exchange) -> {
			this.requests.add(new Request(exchange.getRequestURI().getPath(), exchange.getRequestHeaders(),
					new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8),
					(exchange instanceof HttpsExchange secure) ? secure.getSSLSession() : null, Instant.now()));
			this.answer.handle(exchange);
		});
		this.server.setExecutor(this.threads);
		this.server.start();
	}

	/** Answers with a status, and with headers as names and values. */
	public static HttpHandler status(int status, String... headers) {
		return (exchange) -> {
			for (int index = 0; index < headers.length; index += 2) {
				exchange.getResponseHeaders().set(headers[index], headers[index + 1]);
			}
			exchange.sendResponseHeaders(status, -1);
			exchange.close();
		};
	}

	/** Answers as a token server does. */
	public static HttpHandler token(String value, int seconds) {
		return (exchange) -> {
			byte[] json = ("{\"access_token\":\"" + value + "\",\"token_type\":\"Bearer\""
					+ ((seconds > 0) ? ",\"expires_in\":" + seconds : "") + "}")
				.getBytes(StandardCharsets.UTF_8);
			exchange.getResponseHeaders().set("Content-Type", "application/json");
			exchange.sendResponseHeaders(200, json.length);
			exchange.getResponseBody().write(json);
			exchange.close();
		};
	}

	public HttpService answering(HttpHandler handler) {
		this.answer = handler;
		return this;
	}

	/** Leaves further requests unanswered. */
	public HttpService hanging() {
		return answering((exchange) -> {
		});
	}

	public int port() {
		return this.server.getAddress().getPort();
	}

	public String url() {
		return ((this.server instanceof HttpsServer) ? "https" : "http") + "://localhost:" + port();
	}

	public List<Request> requests() {
		return this.requests;
	}

	/** Bodies of the requests for a path. */
	public List<String> bodies(String path) {
		return this.requests.stream().filter((request) -> request.path().equals(path)).map(Request::body).toList();
	}

	@Override
	public void close() {
		this.server.stop(0);
		this.threads.shutdownNow();
	}

	public record Request(String path, Headers headers, String body, SSLSession tls, Instant time) {

		public String header(String name) {
			return this.headers.getFirst(name);
		}

	}

}
