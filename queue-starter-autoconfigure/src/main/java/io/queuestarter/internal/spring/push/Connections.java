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

import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;

/**
 * Holds the HTTP client or gRPC channel with which a queue pushes records to a service.
 * The client is created on first use. It is replaced when its certificates change, or
 * when its connections may be dead. <em>Thread-safe.</em>
 */
final class Connections<C> {

	/**
	 * Threads for work that may block, such as a DNS lookup. They end when they are idle.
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

	/**
	 * Retires a client, so that the next request creates a new client. Does nothing if it
	 * has been replaced already.
	 */
	synchronized void drop(@Nullable C suspect) {
		if (suspect != null && suspect.equals(this.client)) {
			this.client = null;
			this.retire.accept(suspect);
		}
	}

	/**
	 * Ends a request when its answer is cancelled. After a timeout the client is also
	 * dropped, because a firewall may have forgotten its connections, and the next
	 * attempts would time out as well.
	 * <p>
	 * An ordered queue cancels no future, because the key must wait for the real end. So
	 * there the request stays open until its answer, or until {@code max-timeout}.
	 * @param hasDeadline whether the service knows the deadline, and cannot answer later
	 */
	void onCancel(CompletableFuture<?> answer, C used, Attempt attempt, boolean hasDeadline, Runnable end) {
		Future<?> unused = answer.whenComplete((done, error) -> {
			if (answer.isCancelled()) {
				dropIfTimedOut(used, attempt);
				end.run();
			}
		});
		if (attempt.isOrdered()) {
			Runnable cancel = () -> THREADS.execute(() -> answer.cancel(true));
			attempt.onCancel(hasDeadline ? cancel : () -> THREADS.execute(() -> dropIfTimedOut(used, attempt)));
		}
	}

	private void dropIfTimedOut(C used, Attempt attempt) {
		if (attempt.remaining().isZero()) {
			drop(used);
		}
	}

	synchronized void close() {
		this.isClosed = true;
		drop(this.client);
	}

}
