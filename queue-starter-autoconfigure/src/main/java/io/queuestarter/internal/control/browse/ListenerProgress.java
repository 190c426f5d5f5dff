package io.queuestarter.internal.control.browse;

import java.util.HashMap;
import java.util.Map;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;

/**
 * Which letters the dead-letter listener of a queue has finished, by its commits of one
 * moment. <em>Not thread-safe.</em>
 */
public final class ListenerProgress {

	private final Map<TopicPartition, Resolved> finished = new HashMap<>();

	/** Waits for the broker. */
	public ListenerProgress(LetterSource source) {
		source.cluster()
			.groups()
			.commits(groupOf(source.group()))
			.forEach((partition, commit) -> this.finished.put(partition, new Resolved(commit.offset(),
					AckedSetCodec.decode(commit.offset(), commit.metadata()).orElse(AckedSet.EMPTY).settled())));
	}

	/** The listener's group, for that of its queue. */
	public static String groupOf(String group) {
		return group + ".letters";
	}

	public boolean hasFinished(DeadLetter letter) {
		return this.finished.getOrDefault(letter.partition(), Resolved.NOTHING).contains(letter.offset());
	}

}
