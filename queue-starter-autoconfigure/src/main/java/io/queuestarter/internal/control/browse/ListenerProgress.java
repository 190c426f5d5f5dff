package io.queuestarter.internal.control.browse;

import java.util.HashMap;
import java.util.Map;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;

/**
 * Which letters the dead-letter listener of a queue has finished, by its commits of one
 * moment. <em>Not thread-safe.</em>
 */
public final class ListenerProgress {

	private final Map<TopicPartition, Resolved> finished = new HashMap<>();

	/** Waits for the broker. */
	public ListenerProgress(KafkaCluster cluster, String group) {
		cluster.groups()
			.commits(group)
			.forEach((partition, commit) -> this.finished.put(partition, new Resolved(commit.offset(),
					AckedSetCodec.decode(commit.offset(), commit.metadata()).orElse(AckedSet.EMPTY).settled())));
	}

	public boolean hasFinished(DeadLetter letter) {
		return this.finished.getOrDefault(letter.partition(), Resolved.NOTHING).contains(letter.offset());
	}

	/** The number of offsets between two bounds that it may not have finished. */
	public long unfinished(TopicPartition partition, long begin, long end) {
		return Math.max(0, end - Math.max(begin, this.finished.getOrDefault(partition, Resolved.NOTHING).watermark()));
	}

}
