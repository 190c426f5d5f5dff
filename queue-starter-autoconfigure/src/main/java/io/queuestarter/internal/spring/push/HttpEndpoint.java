package io.queuestarter.internal.spring.push;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.ResponseInfo;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

import javax.net.ssl.SSLParameters;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;

import io.queuestarter.QueueContext;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.spring.push.Answer.Verdict;
import io.queuestarter.push.EndpointException;

/**
 * Pushes each record of a queue to a URL with an HTTP POST, and maps the response's
 * status to what it means for the record.
 */
final class HttpEndpoint implements Endpoint {

	private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);

	/**
	 * Runs a task after the connect timeout. A request that has not failed by then has a
	 * connection.
	 */
	private static final Executor WHEN_CONNECTED = CompletableFuture
		.delayedExecutor(CONNECT_TIMEOUT.plusSeconds(1).toMillis(), TimeUnit.MILLISECONDS, Runnable::run);

	private final Connections<HttpClient> connections;

	private final PushUrl url;

	/** Names the request in messages. It omits the query, which may contain a secret. */
	private final String text;

	HttpEndpoint(PushUrl url, Supplier<@Nullable SslBundle> certificates) {
		this.connections = new Connections<>(certificates, (ssl) -> open(url, ssl), HttpClient::shutdown);
		this.url = url;
		this.text = "POST " + Text.server(url.uri());
	}

	/**
	 * Creates a client. It uses HTTP/1.1, because HTTP/2 would send all records to one
	 * instance behind a load balancer. It follows no redirect, which could send them
	 * elsewhere. Nothing blocks after an answer, so the client needs no thread besides
	 * its selector.
	 */
	private static HttpClient open(PushUrl url, @Nullable SslBundle ssl) {
		HttpClient.Builder builder = HttpClient.newBuilder()
			.version(HttpClient.Version.HTTP_1_1)
			.followRedirects(HttpClient.Redirect.NEVER)
			.connectTimeout(CONNECT_TIMEOUT)
			.executor(Runnable::run);
		if (url.hasUnderscore()) {
			// The JVM's exceptions for its proxy name the host, and not its address.
			builder.proxy(HttpClient.Builder.NO_PROXY);
		}
		if (ssl != null) {
			builder.sslContext(Tls.contextOf(ssl));
			if (ssl.getOptions().isSpecified()) {
				builder.sslParameters(
						new SSLParameters(ssl.getOptions().getCiphers(), ssl.getOptions().getEnabledProtocols()));
			}
		}
		return builder.build();
	}

	@Override
	public Protocol protocol() {
		return Protocol.HTTP;
	}

	@Override
	public CompletableFuture<Answer> send(Request request) {
		URI target = this.url.hasUnderscore() ? this.url.at(this.url.addresses().get(0)) : this.url.uri();
		HttpRequest.Builder post = HttpRequest.newBuilder(target).POST(bodyOf(request));
		request.headers().forEach(post::setHeader);
		HttpClient client = this.connections.current();
		CompletableFuture<Answer> answer = new CompletableFuture<>();
		AtomicBoolean hasStatus = new AtomicBoolean();
		CompletableFuture<HttpResponse<String>> response = client.sendAsync(post.build(), (head) -> {
			hasStatus.set(true);
			return read(head, request.attempt(), answer);
		});
		Future<?> unused = response.whenComplete((done, error) -> {
			if (error != null && !hasStatus.get()) {
				answer.completeExceptionally(new EndpointException(this.text + " failed",
						(error.getCause() != null) ? error.getCause() : error));
			}
		});
		// Otherwise the client would complete the response in the common pool.
		unused = answer.thenRun(() -> response.complete(null));
		this.connections.onCancel(answer, client, request.attempt(), false, () -> response.cancel(true));
		return answer;
	}

	/**
	 * A body that reports when the request has a connection, which is when the client
	 * subscribes to it. The client never subscribes to an empty body, so that case uses a
	 * timer.
	 */
	private static BodyPublisher bodyOf(Request request) {
		BodyPublisher bytes = BodyPublishers.ofByteArray(request.body());
		if (request.body().length == 0) {
			WHEN_CONNECTED.execute(request.sent());
			return bytes;
		}
		return BodyPublishers.fromPublisher((subscriber) -> {
			request.sent().run();
			bytes.subscribe(subscriber);
		}, request.body().length);
	}

	/**
	 * Completes the answer from the status. The body only explains a failure, so a
	 * success does not wait for it, and a failure waits only briefly.
	 */
	private ResponsePrefix read(ResponseInfo head, QueueContext attempt, CompletableFuture<Answer> answer) {
		ResponsePrefix body = new ResponsePrefix();
		Answer known = answerOf(head, "");
		if (known.verdict() == Verdict.DONE) {
			answer.complete(known);
			return body;
		}
		Future<?> unused = body.getBody()
			.toCompletableFuture()
			.copy()
			.completeOnTimeout("", Math.min(ResponsePrefix.READ_TIMEOUT_MILLIS * 2, attempt.remaining().toMillis() / 2),
					TimeUnit.MILLISECONDS)
			.thenAccept((reason) -> answer.complete(answerOf(head, reason)));
		return body;
	}

	private Answer answerOf(ResponseInfo head, String body) {
		int status = head.statusCode();
		String wait = head.headers().firstValue("Retry-After").orElse(null);
		Verdict verdict = switch (status) {
			case 401 -> Verdict.UNAUTHORIZED;
			case 429 -> Verdict.BUSY;
			case 503 -> (wait != null) ? Verdict.BUSY : Verdict.FAILED;
			case 400, 413, 415, 422, 431 -> Verdict.BAD_RECORD;
			default -> (status >= 200 && status < 300) ? Verdict.DONE : Verdict.FAILED;
		};
		Answer answer = new Answer(verdict,
				this.text + " answered " + status + (body.isBlank() ? "" : ": " + this.url.hiddenIn(body)),
				(wait != null) ? RetryAfter.of(wait, TimeSource.SYSTEM.now()) : null);
		// The client does not pass trailers on, and this one may ask for a retry.
		if (Answer.wordsIn(head.headers().allValues("Trailer")).contains(Answer.ACTION)) {
			return answer.with(Verdict.FAILED, "a trailer " + Answer.ACTION + ", which it must send as a header");
		}
		return answer.withAction(head.headers().allValues(Answer.ACTION));
	}

	@Override
	public void close() {
		this.connections.close();
	}

}
