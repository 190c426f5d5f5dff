package io.queuestarter.internal.spring.listener;

import java.util.Map;

import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;

/**
 * Container of a {@link LaneHandler} for Spring Kafka. It consumes nothing, since the
 * queue does.
 */
final class LaneHandlerContainer extends ConcurrentMessageListenerContainer<byte[], byte[]> {

	private final Runnable check;

	/**
	 * Creates a container.
	 * @param check fails if the lane does not exist
	 */
	LaneHandlerContainer(ContainerProperties properties, Runnable check) {
		super(new DefaultKafkaConsumerFactory<>(Map.of()), properties);
		this.check = check;
	}

	@Override
	protected void doStart() {
		this.check.run();
		setRunning(true);
	}

	@Override
	protected void doStop(Runnable callback, boolean normal) {
		setRunning(false);
		callback.run();
	}

}
