package io.queuestarter.testkit;

import java.lang.reflect.Proxy;

import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.MessageListenerContainer;

/**
 * The listener container of a simulation. A mock would walk the stack at each call.
 */
public final class RunningContainer {

	private RunningContainer() {
	}

	public static MessageListenerContainer of(String topic) {
		ContainerProperties properties = new ContainerProperties(topic);
		return (MessageListenerContainer) Proxy.newProxyInstance(RunningContainer.class.getClassLoader(),
				new Class<?>[] { MessageListenerContainer.class }, (proxy, method, args) -> switch (method.getName()) {
					case "getContainerProperties" -> properties;
					case "isInExpectedState", "isRunning" -> true;
					case "isPauseRequested" -> false;
					default -> null;
				});
	}

}
