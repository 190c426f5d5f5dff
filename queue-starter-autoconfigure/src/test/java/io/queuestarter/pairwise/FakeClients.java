package io.queuestarter.pairwise;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.WakeupException;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.ClientFactory;
import io.queuestarter.internal.base.repeatable.Randomness;
import io.queuestarter.internal.base.thread.QueueThreads;

/**
 * The clients of one instance for a {@link FakeKafka}.
 */
final class FakeClients extends ClientFactory {

	/** Hears of each stored copy, and returns what follows from its answer. */
	Function<byte[], Runnable> onCopy = (value) -> () -> {
	};

	/** Whether a report of the instance was acknowledged. */
	boolean hasReported;

	Randomness randomness = Randomness.SYSTEM;

	/** The number of consumers without a group that were created. */
	int readers;

	private final FakeKafka kafka;

	final BooleanSupplier isCutOff;

	FakeClients(FakeKafka kafka, TimeSource time, BooleanSupplier isCutOff) {
		super(QueueThreads.SHARED, time);
		this.kafka = kafka;
		this.isCutOff = isCutOff;
	}

	@Override
	public Randomness randomness() {
		return this.randomness;
	}

	@Override
	protected Admin admin(Map<String, Object> properties) {
		return proxy(Admin.class, new FakeAdmin(this.kafka, this.isCutOff));
	}

	@Override
	@SuppressWarnings("unchecked")
	protected Consumer<byte[], byte[]> consumer(Map<String, Object> properties) {
		this.readers++;
		FakeConsumer reader = new FakeConsumer(this.kafka, properties);
		AtomicBoolean isWoken = new AtomicBoolean();
		return proxy(Consumer.class, (proxy, method, args) -> {
			isWoken.compareAndSet(false, method.getName().equals("wakeup"));
			if (method.getName().contains("Offsets") && isWoken.getAndSet(false)) {
				throw new WakeupException();
			}
			if (method.getName().contains("Offsets") && this.isCutOff.getAsBoolean()) {
				throw new TimeoutException("No answer");
			}
			return method.getName().equals("close") ? null : reader.invoke(proxy, method, args);
		});
	}

	@Override
	@SuppressWarnings("unchecked")
	protected Producer<byte[], byte[]> producer(Map<String, Object> properties) {
		return proxy(Producer.class, new FakeProducer(this, this.kafka, properties));
	}

	private static <T> T proxy(Class<T> type, InvocationHandler handler) {
		return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] { type }, handler));
	}

}
