package io.queuestarter.internal.view.observe;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.QueueState;

/**
 * Provides the status and details of each queue for the health endpoint, without requests
 * to the broker. A queue is down only if a failure has stopped it, or its group refuses a
 * static member. Findings appear in the details.
 */
public record QueuesHealth(Queues queues, Doctor doctor) {

	/**
	 * The id of each queue, by its name in the health endpoint. A slash in an id becomes
	 * an underscore, because it would separate components in the endpoint's path.
	 */
	public Map<String, String> components() {
		Map<String, String> ids = new TreeMap<>();
		this.queues.all().forEach((queue) -> ids.put(queue.id().replace('/', '_'), queue.id()));
		return ids;
	}

	/** Health of the queue with this id. */
	public QueueHealth of(String id) {
		// A queue may have been removed since it was listed.
		return this.queues.find(id)
			.map(this::health)
			.orElseGet(() -> new QueueHealth(QueueHealth.UP, Map.of("state", QueueState.STOPPED)));
	}

	private QueueHealth health(Queue queue) {
		Map<String, Object> details = new LinkedHashMap<>();
		details.put("state", queue.state());
		details.put("partitions", queue.partitions().size());
		details.put("inFlight", queue.figures().inFlight());
		details.put("headAge", queue.figures().headAge().toString());
		details.put("deadLettersWaiting", queue.copyWriter().counts().waiting());
		// Health does not know who asks.
		BreakerNames names = new BreakerNames(queue, (header, tenant) -> "***");
		details.put("circuits", names.inCircuits(queue.figures().circuitStates()));
		put(details, "failure", failure(queue));
		put(details, "deadLetterProblem", queue.copyWriter().problem());
		put(details, "commitProblem", queue.consumers().commitProblem());
		put(details, "pollProblem", queue.consumers().pollProblem());
		put(details, "lastPoll", queue.consumers().lastPoll());
		List<Finding> findings = names.inFindings(this.doctor.findings(queue));
		if (!findings.isEmpty()) {
			details.put("findings", findings);
		}
		return new QueueHealth((queue.state() == QueueState.FAILED) ? QueueHealth.DOWN : QueueHealth.UP, details);
	}

	/**
	 * Why a queue stopped. Messages of other libraries may contain payloads and are left
	 * out.
	 * @return the cause, or {@code null} if the queue has not failed
	 */
	public static @Nullable String failure(Queue queue) {
		Throwable failure = queue.failure();
		String ours = (failure instanceof QueueException) ? failure.getMessage() : null;
		return (failure == null || ours != null) ? ours : failure.getClass().getName();
	}

	private static void put(Map<String, Object> details, String name, @Nullable Object value) {
		if (value != null) {
			details.put(name, value.toString());
		}
	}

}
