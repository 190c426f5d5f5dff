package io.queuestarter.internal.engine.deadletter;

import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * Letters that their topic does not accept, for one reason. Other letters for the topic
 * are not affected. <em>Thread-safe.</em>
 */
final class RefusedCopies {

	private final String reason;

	/** Volatile; the fix for the last letter. */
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
	 * Describes the number of letters and the fix. Released records are not counted.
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
