package io.queuestarter.internal.engine.copies;

import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * Tracks the records whose copies a topic does not accept for one reason, such as their
 * size, in order to describe that problem to operators. Other copies for the topic are
 * not affected. <em>Thread-safe.</em>
 */
final class RefusedCopies {

	/** The words before the topic in the description, such as "too large for". */
	private final String reason;

	/** Volatile; how to fix the last refusal. */
	private volatile String advice = "";

	/** Destination topic by delivery. */
	private final Map<Delivery, String> topics = new ConcurrentHashMap<>();

	RefusedCopies(String reason) {
		this.reason = reason;
	}

	void add(Delivery delivery, String topic, String fix) {
		this.advice = fix;
		this.topics.put(delivery, topic);
	}

	void remove(Delivery delivery) {
		this.topics.remove(delivery);
	}

	/**
	 * Describes the number of refused records and the fix. Records that were settled or
	 * released meanwhile are not counted.
	 * @return the description, or {@code null} if there are none
	 */
	@Nullable String problem() {
		int count = 0;
		Set<String> names = new TreeSet<>();
		for (Map.Entry<Delivery, String> entry : this.topics.entrySet()) {
			if (!entry.getKey().isEnded()) {
				count++;
				names.add("'" + entry.getValue() + "'");
			}
		}
		return (count == 0) ? null : count + ((count == 1) ? " record is " : " records are ") + this.reason + " "
				+ String.join(", ", names) + "; " + this.advice;
	}

}
