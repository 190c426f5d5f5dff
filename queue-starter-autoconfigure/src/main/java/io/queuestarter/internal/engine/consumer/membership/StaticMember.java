package io.queuestarter.internal.engine.consumer.membership;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Collection;
import java.util.function.Supplier;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.errors.UnreleasedInstanceIdException;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.Consumers;
import io.queuestarter.internal.engine.consumer.client.ConsumerSignal;

/**
 * Proxy for a Kafka consumer with a {@code group.instance.id}. It handles the case that
 * another instance uses the same id, which must be unique within a group. <em>Consumer
 * thread only</em>, except the consumer's {@code wakeup}.
 */
/*
 * With the classic protocol, a new member replaces the one with the same id. The old
 * member is fenced: its queue stops and does not rejoin. With the consumer protocol, the
 * group refuses a new member while another one has the id. That may also be a killed
 * instance whose session has not expired. A refused Kafka consumer never joins again, so
 * it is replaced until one is accepted.
 */
final class StaticMember implements InvocationHandler {

	private static final Duration REJOIN_DELAY = Duration.ofSeconds(5);

	private final StaticMembers members;

	private final String instanceId;

	private final Supplier<Consumer<byte[], byte[]>> consumers;

	private final ConsumerSignal signal = new ConsumerSignal();

	/** Volatile for {@code wakeup}; written by the consumer thread. */
	private volatile Consumer<byte[], byte[]> consumer;

	private @Nullable Method subscribe;

	private @Nullable Object @Nullable [] subscription;

	private boolean fenced;

	private boolean refused;

	private long refusedNanos;

	private final TimeSource time;

	StaticMember(StaticMembers members, String instanceId, Supplier<Consumer<byte[], byte[]>> consumers,
			TimeSource time) {
		this.time = time;
		this.members = members;
		this.instanceId = instanceId;
		this.consumers = consumers;
		this.consumer = consumers.get();
	}

	@Override
	public @Nullable Object invoke(Object proxy, Method method, @Nullable Object @Nullable [] args) throws Throwable {
		switch (method.getName()) {
			case "poll" -> {
				return poll((args != null && args[0] instanceof Duration timeout) ? timeout : Duration.ZERO);
			}
			case "subscribe" -> {
				this.subscribe = method;
				this.subscription = withJoinListener(args);
				return Consumers.pass(this.consumer, method, this.subscription);
			}
			case "wakeup" -> this.signal.raise();
			case "close" -> this.members.noLongerRefused(this.instanceId);
			default -> {
				// Passed on unchanged.
			}
		}
		return Consumers.pass(this.consumer, method, args);
	}

	private ConsumerRecords<byte[], byte[]> poll(Duration timeout) throws Throwable {
		if (this.refused && this.time.nanoTime() - this.refusedNanos >= REJOIN_DELAY.toNanos()) {
			replace();
		}
		if (this.fenced || this.refused) {
			this.signal.await(timeout.toNanos());
			return ConsumerRecords.empty();
		}
		try {
			return this.consumer.poll(timeout);
		}
		catch (FencedInstanceIdException ex) {
			this.fenced = true;
			this.members.fenced(this.instanceId, ex);
		}
		catch (UnreleasedInstanceIdException ex) {
			this.refused = true;
			this.refusedNanos = this.time.nanoTime();
			this.members.refused(this.instanceId, ex);
		}
		return ConsumerRecords.empty();
	}

	private void replace() throws Throwable {
		Consumer<byte[], byte[]> next = this.consumers.get();
		this.consumer.close();
		this.consumer = next;
		this.refused = false;
		if (this.subscribe != null) {
			Consumers.pass(this.consumer, this.subscribe, this.subscription);
		}
	}

	/**
	 * Wraps the rebalance listener, so that an assignment, even an empty one, reports
	 * that the group has accepted the member.
	 */
	private @Nullable Object @Nullable [] withJoinListener(@Nullable Object @Nullable [] args) {
		if (args == null) {
			return null;
		}
		@Nullable Object[] observed = args.clone();
		for (int i = 0; i < observed.length; i++) {
			if (observed[i] instanceof ConsumerRebalanceListener listener) {
				observed[i] = new JoinListener(listener, () -> this.members.noLongerRefused(this.instanceId));
			}
		}
		return observed;
	}

	private record JoinListener(ConsumerRebalanceListener delegate,
			Runnable joined) implements ConsumerRebalanceListener {

		@Override
		public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
			this.joined.run();
			this.delegate.onPartitionsAssigned(partitions);
		}

		@Override
		public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
			this.delegate.onPartitionsRevoked(partitions);
		}

		@Override
		public void onPartitionsLost(Collection<TopicPartition> partitions) {
			this.delegate.onPartitionsLost(partitions);
		}

	}

}
