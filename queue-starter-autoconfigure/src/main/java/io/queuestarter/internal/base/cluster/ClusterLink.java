package io.queuestarter.internal.base.cluster;

import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/**
 * Refers to the cluster that one queue currently uses. An application may switch to other
 * bootstrap servers at run time. The link follows only when the queue creates new
 * consumers, so that copies are written to the cluster from which their records were
 * read. <em>Thread-safe.</em>
 */
public final class ClusterLink implements Supplier<KafkaCluster> {

	private final Supplier<KafkaCluster> configured;

	private final AtomicReference<KafkaCluster> current;

	/**
	 * Creates a link.
	 * @param configured the cluster to which new consumers of the queue would connect
	 */
	public ClusterLink(Supplier<KafkaCluster> configured) {
		this.configured = configured;
		this.current = new AtomicReference<>(configured.get());
	}

	/**
	 * Switches to the cluster that the application's properties name now. Call it before
	 * the queue creates its consumers.
	 */
	public void update() {
		KafkaCluster next = this.configured.get();
		KafkaCluster before = this.current.getAndSet(next);
		if (!before.equals(next)) {
			before.disconnect();
		}
	}

	@Override
	public KafkaCluster get() {
		return Objects.requireNonNull(this.current.get());
	}

}
