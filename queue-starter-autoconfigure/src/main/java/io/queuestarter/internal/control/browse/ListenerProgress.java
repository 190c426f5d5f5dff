package io.queuestarter.internal.control.browse;

import java.util.HashMap;
import java.util.Map;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;

/**
 * A snapshot of which letters the dead-letter listener of a queue has finished. That
 * listener consumes the dead-letter topic in a group of its own, whose commits are read
 * once. A purge uses this to warn before it deletes letters that the listener still
 * needs. <em>Not thread-safe.</em>
 */
public final class ListenerProgress {

	private final Map<TopicPartition, Resolved> finished = new HashMap<>();

	/** Reads the commits of the listener's group. Waits for the broker. */
	public ListenerProgress(KafkaCluster cluster, String group) {
		cluster.groups()
			.commits(group)
			.forEach((partition, commit) -> this.finished.put(partition, new Resolved(commit.offset(),
					AckedSetCodec.decode(commit.offset(), commit.metadata()).orElse(AckedSet.EMPTY).settled())));
	}

	public boolean hasFinished(DeadLetter letter) {
		return this.finished.getOrDefault(letter.partition(), Resolved.NOTHING).contains(letter.offset());
	}

	/**
	 * An upper bound for the number of letters in a span that the listener has not
	 * finished.
	 */
	public long unfinished(TopicPartition partition, long begin, long end) {
		return Math.max(0, end - Math.max(begin, this.finished.getOrDefault(partition, Resolved.NOTHING).watermark()));
	}

}
