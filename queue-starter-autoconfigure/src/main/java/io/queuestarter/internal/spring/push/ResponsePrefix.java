package io.queuestarter.internal.spring.push;

import java.io.ByteArrayOutputStream;
import java.net.http.HttpResponse.BodySubscriber;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow.Subscription;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Reads the first kilobyte of an HTTP response for an error message, and drops the rest.
 * The status has already decided the outcome of the pushed record, so a body that is cut
 * off, stalls or never ends is no failure.
 */
final class ResponsePrefix implements BodySubscriber<String> {

	private static final int LIMIT = 1024;

	/**
	 * After this time the response is cancelled, because a new connection costs less than
	 * reading on.
	 */
	static final long READ_TIMEOUT_MILLIS = 1000;

	private final CompletableFuture<String> body = new CompletableFuture<>();

	private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

	/** Completes when the body has ended, or took too long. */
	private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

	@Override
	public void onSubscribe(Subscription subscription) {
		Future<?> unused = this.ended.completeOnTimeout(false, READ_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
			.thenAccept((hasEnded) -> {
				this.body.complete(this.bytes.toString(StandardCharsets.UTF_8));
				if (!hasEnded) {
					subscription.cancel();
				}
			});
		subscription.request(Long.MAX_VALUE);
	}

	@Override
	public void onNext(List<ByteBuffer> buffers) {
		for (ByteBuffer buffer : buffers) {
			while (buffer.hasRemaining() && this.bytes.size() < LIMIT) {
				this.bytes.write(buffer.get());
			}
		}
	}

	@Override
	public void onError(Throwable error) {
		onComplete();
	}

	@Override
	public void onComplete() {
		this.ended.complete(true);
		this.body.complete(this.bytes.toString(StandardCharsets.UTF_8));
	}

	@Override
	public CompletionStage<String> getBody() {
		return this.body;
	}

}
