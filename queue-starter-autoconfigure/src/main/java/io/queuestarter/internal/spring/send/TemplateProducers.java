package io.queuestarter.internal.spring.send;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.support.LoggingProducerListener;
import org.springframework.kafka.support.SendResult;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.thread.QueueThreads;

/**
 * The producer of a {@link Sender}, which is replaced when the application changes its
 * credentials. The former producer is closed only after its last send has been answered.
 * <em>Thread-safe.</em>
 */
final class TemplateProducers implements AutoCloseable {

	/**
	 * Longest time for which new sends wait for those of the former producer, so that
	 * they do not overtake them.
	 */
	private static final long ORDER_WAIT_SECONDS = 5;

	private static final String NETWORK_THREAD = "kafka-producer-network-thread";

	private final RecordSerializers serializers;

	private final ProducerLogin login;

	private final Consumer<KafkaTemplate<?, ?>> preparation;

	private final QueueThreads threads;

	private final Set<ProducerFactory<?, ?>> open = ConcurrentHashMap.newKeySet();

	@GuardedBy("this")
	private Generation current;

	TemplateProducers(ProducerFactory<?, ?> application, RecordSerializers serializers,
			Consumer<KafkaTemplate<?, ?>> preparation, QueueThreads threads) {
		ProducerFactory<String, Object> copy = ProducerCopies.of(application, "-queues", serializers);
		this.login = new ProducerLogin(application, copy, TimeSource.SYSTEM);
		this.serializers = serializers;
		this.preparation = preparation;
		this.threads = threads;
		this.current = new Generation(templateOf(copy), CompletableFuture.completedFuture(true));
	}

	private KafkaTemplate<String, Object> templateOf(ProducerFactory<String, Object> factory) {
		KafkaTemplate<String, Object> template = new KafkaTemplate<>(factory);
		LoggingProducerListener<String, Object> failures = new LoggingProducerListener<>();
		failures.setIncludeContents(false);
		template.setProducerListener(failures);
		this.preparation.accept(template);
		this.open.add(factory);
		return template;
	}

	CompletableFuture<SendResult<String, Object>> send(ProducerRecord<String, Object> record) {
		Generation generation = acquire(this.login.hasChanged());
		try {
			// In a callback, the wait would keep the former producer from finishing.
			if (!Thread.currentThread().getName().startsWith(NETWORK_THREAD)) {
				generation.ready.join();
			}
			return generation.template.send(record).whenComplete((result, error) -> generation.release());
		}
		catch (RuntimeException ex) {
			generation.release();
			throw ex;
		}
	}

	private synchronized Generation acquire(boolean hasNewLogin) {
		if (hasNewLogin) {
			this.current = successorOf(this.current);
		}
		this.current.uses.incrementAndGet();
		return this.current;
	}

	private Generation successorOf(Generation former) {
		ProducerFactory<String, Object> factory = former.template.getProducerFactory();
		ProducerFactory<String, Object> next = factory.copyWithConfigurationOverride(Map.of());
		this.login.applyTo(next);
		KafkaTemplate<String, Object> template = templateOf(next);
		// The last answer arrives on the producer's own thread, which cannot close it.
		CompletableFuture<Boolean> closed = former.unused.thenApplyAsync((same) -> {
			factory.reset();
			return this.open.remove(factory);
		}, (task) -> this.threads.create("queue-template-close", task).start());
		former.release();
		return new Generation(template, closed.copy().completeOnTimeout(false, ORDER_WAIT_SECONDS, TimeUnit.SECONDS));
	}

	/** Waits for the records that are not acknowledged yet. */
	@Override
	public void close() {
		this.open.forEach(ProducerFactory::reset);
		this.serializers.close();
	}

	/** The producer for one set of credentials. */
	private static final class Generation {

		private final KafkaTemplate<String, Object> template;

		/** Completes when sends may start. */
		private final CompletableFuture<Boolean> ready;

		/** The unanswered sends, plus one until there is a successor. */
		private final AtomicInteger uses = new AtomicInteger(1);

		private final CompletableFuture<Boolean> unused = new CompletableFuture<>();

		Generation(KafkaTemplate<String, Object> template, CompletableFuture<Boolean> ready) {
			this.template = template;
			this.ready = ready;
		}

		void release() {
			if (this.uses.decrementAndGet() == 0) {
				this.unused.complete(true);
			}
		}

	}

}
