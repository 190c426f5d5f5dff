package io.queuestarter;

import java.util.List;
import java.util.Optional;

/**
 * Shows what the queues of this instance are doing. Inject it. The endpoint
 * {@code queues} shows more. <em>Thread-safe.</em>
 *
 * @since 0.1.0
 */
public interface QueueMonitor {

	/**
	 * Takes a snapshot of each queue.
	 * @return one snapshot each, by id
	 */
	List<QueueSnapshot> all();

	/**
	 * Takes a snapshot of one queue.
	 * @param id id of the queue
	 * @return the snapshot, empty if there is no such queue
	 */
	Optional<QueueSnapshot> find(String id);

}
