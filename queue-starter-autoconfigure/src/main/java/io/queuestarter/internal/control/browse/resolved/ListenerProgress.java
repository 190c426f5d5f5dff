package io.queuestarter.internal.control.browse.resolved;

import java.util.HashMap;
import java.util.Map;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.internal.engine.ledger.AckedSetText;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Which letters the dead-letter listener of a queue has finished. That listener consumes
 * the dead-letter topic in a group of its own, on any instance. Its commits are read for
 * the first letter that is meant for it. While they cannot be read, no letter counts as
 * finished. <em>Not thread-safe.</em>
 */
public final class ListenerProgress {

	private final LetterSource source;

	/** If this instance has no listener, the group is unknown until a letter names it. */
	private @Nullable String group;

	private final Map<TopicPartition, Resolved> finished = new HashMap<>();

	private boolean isRead;

	private @Nullable ClusterException failure;

	public ListenerProgress(Queue queue) {
		this.source = LetterSource.of(queue);
		this.group = queue.copyWriter().listenerGroup();
	}

	/** Whether the listener still needs a letter. May wait for the broker. */
	public boolean needs(DeadLetter letter) {
		if (!this.source.owns(letter)) {
			return false;
		}
		if (this.group == null) {
			this.group = LenientHeaders.text(letter.record().headers(), DeadLetterHeaders.NOTIFY);
		}
		if (!this.isRead) {
			refresh();
		}
		return this.group != null && !finishedIn(letter.partition()).contains(letter.offset());
	}

	/** Reads the commits again. Waits for the broker. */
	public void refresh() {
		if (this.group == null) {
			return;
		}
		this.isRead = true;
		try {
			Map<TopicPartition, OffsetAndMetadata> commits = this.source.cluster().groups().commits(this.group);
			Map<String, TopicState> topics = this.source.cluster().topics().states(this.source.topics());
			commits.forEach((partition, commit) -> {
				TopicState topic = topics.get(partition.topic());
				if (commit != null && topic != null && topic.exists() && !topic.isDenied()) {
					this.finished.put(partition, read(commit, topic, partition));
				}
			});
			this.failure = null;
		}
		catch (ClusterException ex) {
			this.failure = ex;
		}
	}

	/**
	 * As in the listener, a damaged or mirrored list of offsets does not count. Neither
	 * does one with backlogs, because it lists their unfinished letters, too.
	 */
	private static Resolved read(OffsetAndMetadata commit, TopicState topic, TopicPartition partition) {
		return new Resolved(commit.offset(), AckedSetText.read(commit.offset(), commit.metadata())
			.filter((text) -> !text.set().hasBacklogs() && text.stamp().fits(topic.identity(), partition.partition()))
			.map((text) -> text.set().settled())
			.orElse(OffsetRanges.EMPTY));
	}

	/** The number of offsets below these ends that the listener has not finished. */
	public long unfinishedBelow(Map<TopicPartition, Long> ends) {
		return ends.entrySet()
			.stream()
			.mapToLong((end) -> finishedIn(end.getKey()).unresolved(0, end.getValue()))
			.sum();
	}

	private Resolved finishedIn(TopicPartition partition) {
		return this.finished.getOrDefault(partition, Resolved.NOTHING);
	}

	/** Why the commits could not be read last time, or null. */
	public @Nullable ClusterException failure() {
		return this.failure;
	}

	@Override
	public String toString() {
		return "the dead-letter listener (group '" + Text.printable(String.valueOf(this.group)) + "')";
	}

}
