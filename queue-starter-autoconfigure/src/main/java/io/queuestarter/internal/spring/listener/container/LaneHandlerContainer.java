package io.queuestarter.internal.spring.listener.container;

import java.util.Map;

import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;

/**
 * A placeholder container for a method that handles one lane of a queue. Spring Kafka
 * needs a container for each listener method, but the queue's own container consumes the
 * records. Starting the placeholder only checks that the lane exists.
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
