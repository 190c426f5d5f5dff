package io.queuestarter.internal.spring.listener.definition;

import java.lang.reflect.Method;

/**
 * A method that processes one lane of a queue instead of the queue's own method.
 *
 * @param queue resolved id of the queue
 * @param lane resolved name of the lane
 * @param method the method of the bean's own class
 * @param takesBatch whether the method takes several records
 */
public record LaneHandler(String queue, String lane, Method method, boolean takesBatch) {

	/** Id of the listener in Spring Kafka; never equal to the id of a queue. */
	public String id() {
		return this.queue + "#" + this.lane;
	}

	/** Class and method, for error messages. */
	public String methodName() {
		return QueueDefinition.nameOf(this.method);
	}

}
