package io.queuestarter.internal.spring.push;

import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2SecurityUtil;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.JdkSslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SupportedCipherSuiteFilter;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.ssl.SslBundle;

/**
 * Opens the channel to a gRPC service to which a queue pushes records, and replaces it
 * when the host's addresses change. <em>Thread-safe.</em>
 */
final class GrpcChannels {

	private static final Logger LOGGER = LoggerFactory.getLogger(GrpcChannels.class);

	/**
	 * Runs the next DNS check. The JVM caches addresses for 30 seconds, so a new address
	 * is used within 40.
	 */
	private static final Executor NEXT_DNS_CHECK = CompletableFuture.delayedExecutor(10, TimeUnit.SECONDS,
			Connections.THREADS);

	/** The shortest ping interval that gRPC's client allows. */
	private static final long MIN_PING_SECONDS = 10;

	private static final long PING_TIMEOUT_SECONDS = 5;

	/** Large, because services put stack traces into their trailers. */
	private static final int MAX_TRAILER_BYTES = 256 * 1024;

	/** The response is ignored, but must be accepted, because the status follows it. */
	private static final int MAX_RESPONSE_BYTES = 32 * 1024 * 1024;

	private final PushUrl url;

	private final Duration timeout;

	private final Connections<ManagedChannel> connections;

	/**
	 * Opens no channel yet.
	 * @param timeout longest usual duration of a call
	 */
	GrpcChannels(PushUrl url, Supplier<@Nullable SslBundle> certificates, Duration timeout) {
		this.url = url;
		this.timeout = timeout;
		this.connections = new Connections<>(certificates, this::open, ManagedChannel::shutdown);
	}

	Connections<ManagedChannel> connections() {
		return this.connections;
	}

	/**
	 * Opens a channel whose calls go to all addresses of the host in turn. A ping finds a
	 * dead connection before its calls time out. By default, servers close a connection
	 * after three pings without an answered call, so the interval allows at most two
	 * pings during a call.
	 */
	private ManagedChannel open(@Nullable SslBundle ssl) {
		List<InetAddress> resolved = this.url.hasUnderscore() ? this.url.addresses() : List.of();
		URI target = resolved.isEmpty() ? this.url.uri() : this.url.at(resolved.get(0));
		NettyChannelBuilder builder = NettyChannelBuilder.forTarget("dns:///" + target.getAuthority())
			.defaultLoadBalancingPolicy("round_robin")
			.directExecutor()
			.maxInboundMetadataSize(MAX_TRAILER_BYTES)
			.maxInboundMessageSize(MAX_RESPONSE_BYTES)
			.keepAliveTime(Math.max(MIN_PING_SECONDS, this.timeout.toSeconds() / 2), TimeUnit.SECONDS)
			.keepAliveTimeout(PING_TIMEOUT_SECONDS, TimeUnit.SECONDS);
		if (this.url.hasUnderscore()) {
			// The JVM's exceptions for its proxy name the host, and not its address.
			builder.proxyDetector((address) -> null);
		}
		if (!this.url.usesTls()) {
			builder.usePlaintext();
		}
		else if (ssl != null) {
			builder.sslContext(contextOf(ssl));
		}
		ManagedChannel channel = builder.build();
		Connections.THREADS.execute(() -> watch(channel, Set.copyOf(resolved)));
		return channel;
	}

	private static SslContext contextOf(SslBundle ssl) {
		String[] ciphers = ssl.getOptions().getCiphers();
		return new JdkSslContext(Tls.contextOf(ssl), true,
				(ciphers != null) ? List.of(ciphers) : Http2SecurityUtil.CIPHERS, SupportedCipherSuiteFilter.INSTANCE,
				new ApplicationProtocolConfig(ApplicationProtocolConfig.Protocol.ALPN,
						SelectorFailureBehavior.NO_ADVERTISE, SelectedListenerFailureBehavior.ACCEPT, "h2"),
				ClientAuth.NONE, ssl.getOptions().getEnabledProtocols(), false);
	}

	/**
	 * Checks the host's addresses and resets the connect back-off, every ten seconds. By
	 * itself, a channel looks up its host again only after a connection has failed, and
	 * waits up to two minutes before it reconnects.
	 */
	private void watch(ManagedChannel channel, Set<InetAddress> known) {
		if (channel.isShutdown()) {
			return;
		}
		Set<InetAddress> found = addresses(known);
		if (!known.isEmpty() && !found.equals(known)) {
			this.connections.drop(channel);
			return;
		}
		channel.resetConnectBackoff();
		NEXT_DNS_CHECK.execute(() -> watch(channel, found));
	}

	private Set<InetAddress> addresses(Set<InetAddress> known) {
		try {
			return Set.copyOf(this.url.addresses());
		}
		catch (UncheckedIOException ex) {
			LOGGER.debug("No address for {}; existing connections stay, and failed calls are reported", this.url.host(),
					ex);
			return known;
		}
	}

}
