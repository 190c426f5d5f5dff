package io.queuestarter.internal.spring.push;

import java.net.URISyntaxException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.security.oauth2.client.endpoint.OAuth2ClientCredentialsGrantRequest;
import org.springframework.security.oauth2.client.endpoint.RestClientClientCredentialsTokenResponseClient;
import org.springframework.security.oauth2.client.registration.ClientRegistration;
import org.springframework.security.oauth2.client.registration.ClientRegistrationRepository;
import org.springframework.security.oauth2.core.OAuth2AccessToken;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.push.EndpointException;
import io.queuestarter.push.UnauthorizedException;

/**
 * Adds an OAuth 2 access token (client credentials) to the requests with which queues
 * push records to a service. All requests share one token. It is renewed in the
 * background before it expires, with one token request at a time. <em>Thread-safe.</em>
 */
public final class OAuth2Token implements RequestAddition {

	private static final Logger LOGGER = LoggerFactory.getLogger(OAuth2Token.class);

	private static final long TIMEOUT_SECONDS = 10;

	/**
	 * The shortest time between two token requests. It protects the token server if that
	 * fails, or if a service refuses each token.
	 */
	private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

	/**
	 * A token is renewed this long before it expires, but not before three quarters of
	 * its life: after 59 minutes if it lasts an hour, and after 45 seconds if it lasts a
	 * minute.
	 */
	private static final Duration RENEW_AHEAD = Duration.ofMinutes(1);

	/**
	 * The assumed life of a token that does not say when it expires. An answer of 401
	 * ends it earlier.
	 */
	private static final Duration UNKNOWN_LIFE = Duration.ofMinutes(5);

	private final RestClientClientCredentialsTokenResponseClient server = new RestClientClientCredentialsTokenResponseClient();

	private final LogLimit failures = new LogLimit(TimeSource.SYSTEM::nanoTime);

	private final ClientRegistrationRepository repository;

	private final String registration;

	@GuardedBy("this")
	private @Nullable Token token;

	@GuardedBy("this")
	private @Nullable CompletableFuture<Token> pendingRequest;

	@GuardedBy("this")
	private long lastRequestEndNanos = TimeSource.SYSTEM.nanoTime() - PAUSE_NANOS;

	public OAuth2Token(ClientRegistrationRepository repository, String registration) {
		this.repository = repository;
		this.registration = registration;
	}

	@Override
	public CompletableFuture<Consumer<@Nullable Throwable>> begin(Map<String, String> headers) {
		return current(identityOf(this.repository.findByRegistrationId(this.registration))).thenApply((used) -> {
			headers.put("authorization", "Bearer " + used.value());
			return (failure) -> {
				if (failure instanceof UnauthorizedException) {
					forget(used);
				}
			};
		});
	}

	/**
	 * The values by which a changed registration is detected. A registration has no
	 * {@code equals}, and a repository may build a new instance each time.
	 */
	private static List<?> identityOf(@Nullable ClientRegistration client) {
		return (client != null) ? Arrays.asList(client.getClientId(), client.getClientSecret(), client.getScopes(),
				client.getProviderDetails().getTokenUri()) : List.of();
	}

	/**
	 * Returns the token to use, and starts its renewal if that is due. The result waits
	 * for the new token only if there is no valid token for this registration.
	 */
	private synchronized CompletableFuture<Token> current(List<?> client) {
		long now = TimeSource.SYSTEM.nanoTime();
		Token known = this.token;
		if (known != null && !known.client().equals(client)) {
			known = null;
		}
		if (known != null && now - known.renewalNanos() < 0) {
			return CompletableFuture.completedFuture(known);
		}
		CompletableFuture<Token> requested = this.pendingRequest;
		if (requested == null) {
			CompletableFuture<Token> created = new CompletableFuture<>();
			CompletableFuture
				.delayedExecutor(this.lastRequestEndNanos + PAUSE_NANOS - now, TimeUnit.NANOSECONDS,
						Connections.THREADS)
				.execute(() -> obtain(created));
			requested = created;
			this.pendingRequest = created;
		}
		return (known != null && now - known.endNanos() < 0) ? CompletableFuture.completedFuture(known) : requested;
	}

	/**
	 * Requests a token with a timeout. The request runs on another thread, because its
	 * HTTP client may wait without a limit.
	 */
	private void obtain(CompletableFuture<Token> result) {
		FutureTask<Token> request = new FutureTask<>(this::request);
		try {
			Connections.THREADS.execute(request);
			Token obtained = request.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
			ended(obtained);
			result.complete(obtained);
		}
		catch (ExecutionException | TimeoutException | InterruptedException | OutOfMemoryError ex) {
			request.cancel(true);
			ended(null);
			String reason = (ex instanceof TimeoutException) ? "no answer within " + TIMEOUT_SECONDS + " s"
					: String.valueOf(Objects.requireNonNullElse(ex.getCause(), ex).getMessage());
			this.failures.warn(LOGGER,
					"Client registration '{}' got no access token: {}. Records wait when the last one has expired",
					this.registration, Text.printable(reason));
			result.completeExceptionally(
					new EndpointException("No access token for '" + this.registration + "': " + reason, null));
		}
	}

	private Token request() {
		ClientRegistration client = Objects.requireNonNull(this.repository.findByRegistrationId(this.registration),
				"The registration was removed");
		OAuth2AccessToken issued = issue(client);
		long now = TimeSource.SYSTEM.nanoTime();
		Duration stated = Duration.between(Objects.requireNonNull(issued.getIssuedAt()),
				Objects.requireNonNull(issued.getExpiresAt()));
		// Spring Security reports a missing 'expires_in' as one second.
		long life = Math.min((stated.toSeconds() > 1) ? stated.toSeconds() : UNKNOWN_LIFE.toSeconds(),
				Integer.MAX_VALUE) * TimeUnit.SECONDS.toNanos(1);
		long ahead = Math.min(RENEW_AHEAD.toNanos(), life / 4);
		// Stop using the token a little early, so that it is still valid when it reaches
		// the service.
		return new Token(issued.getTokenValue(), identityOf(client), now + life - ahead, now + life - ahead / 4);
	}

	/**
	 * Whether a host may have an underscore depends on the HTTP client that Spring finds.
	 * Its address is no substitute here, because a token names the host that issued it.
	 */
	private OAuth2AccessToken issue(ClientRegistration client) {
		try {
			return this.server.getTokenResponse(new OAuth2ClientCredentialsGrantRequest(client)).getAccessToken();
		}
		catch (RuntimeException ex) {
			Throwable root = Errors.rootCauseOf(ex);
			if ((root instanceof IllegalArgumentException || root instanceof URISyntaxException)
					&& client.getProviderDetails().getTokenUri().matches("\\w+://[^/?#@]*_[^@]*")) {
				throw new QueueException("the host of its token-uri has an underscore, which the HTTP client refuses; "
						+ "give that host a name or alias without one", ex);
			}
			throw ex;
		}
	}

	private synchronized void ended(@Nullable Token obtained) {
		this.token = (obtained != null) ? obtained : this.token;
		this.pendingRequest = null;
		this.lastRequestEndNanos = TimeSource.SYSTEM.nanoTime();
	}

	/**
	 * Discards a token that a service has refused, unless it has been replaced already.
	 */
	private synchronized void forget(Token refused) {
		if (refused.equals(this.token)) {
			this.token = null;
		}
	}

	/**
	 * A token, which is renewed from {@code renewalNanos} on and used until {@code
	 * endNanos}.
	 */
	private record Token(String value, List<?> client, long renewalNanos, long endNanos) {
	}

}
