package io.queuestarter.internal.spring.push;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;

import io.queuestarter.QueueContext;
import io.queuestarter.internal.base.thread.QueueThreads;

/**
 * The client of an endpoint, created on first use. A new one replaces it when its
 * certificates change or its connections are in doubt. <em>Thread-safe.</em>
 *
 * @param <C> type of the client
 */
final class Connections<C> {

	/**
	 * For work that may block, such as a DNS lookup. Its threads end when they are idle.
	 */
	static final Executor THREADS = Executors.newCachedThreadPool(Connections::newThread);

	private final Supplier<@Nullable SslBundle> certificates;

	private final Function<@Nullable SslBundle, C> open;

	private final Consumer<C> retire;

	@GuardedBy("this")
	private @Nullable C client;

	@GuardedBy("this")
	private @Nullable SslBundle bundle;

	@GuardedBy("this")
	private boolean isClosed;

	/**
	 * Creates no client yet.
	 * @param certificates returns the current bundle, or {@code null} for the
	 * certificates of the JVM
	 * @param open creates a client
	 * @param retire closes a client after its requests have ended
	 */
	Connections(Supplier<@Nullable SslBundle> certificates, Function<@Nullable SslBundle, C> open, Consumer<C> retire) {
		this.certificates = certificates;
		this.open = open;
		this.retire = retire;
	}

	static Thread newThread(Runnable task) {
		return QueueThreads.SHARED.create("queue-push", task);
	}

	synchronized C current() {
		if (this.isClosed) {
			throw new IllegalStateException("The queue has stopped");
		}
		SslBundle wanted = this.certificates.get();
		if (!Objects.equals(wanted, this.bundle)) {
			drop(this.client);
		}
		C current = (this.client != null) ? this.client : this.open.apply(wanted);
		this.client = current;
		this.bundle = wanted;
		return current;
	}

	/** Lets further requests use new connections, unless that has happened already. */
	synchronized void drop(@Nullable C doubted) {
		if (doubted != null && doubted.equals(this.client)) {
			this.client = null;
			this.retire.accept(doubted);
		}
	}

	/**
	 * Ends a request that is cancelled. After a timeout the client is dropped: a firewall
	 * may have forgotten its connections, and the next attempts would time out as well.
	 */
	void onCancel(CompletableFuture<?> answer, C used, QueueContext attempt, Runnable end) {
		Future<?> unused = answer.whenComplete((done, error) -> {
			if (answer.isCancelled()) {
				if (attempt.remaining().isZero()) {
					drop(used);
				}
				end.run();
			}
		});
	}

	synchronized void close() {
		this.isClosed = true;
		drop(this.client);
	}

}
