package io.queuestarter.internal.control.commands;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * A note that the copies in a side or schedule topic are missing. It is stored among the
 * commands, so that all instances report it, also after a restart. It looks like a
 * command for an unknown job, which all versions keep and ignore.
 *
 * @param source source topic of the copies
 * @param topic the topic in which they waited
 * @param since when they were missed
 */
public record MissingTopic(String source, String topic, Instant since) {

	private static final Pattern TARGET = Pattern.compile("/missing/([^/]+)/([^/]+)/");

	static Stream<MissingTopic> in(Command command) {
		Matcher target = TARGET.matcher(command.target());
		return target.matches() ? Stream.of(new MissingTopic(target.group(1), target.group(2), command.since()))
				: Stream.empty();
	}

	/**
	 * The partition that stores a note, or nothing for another target. Operators delete
	 * that commit, so it is not on the side topic, which stores their pauses.
	 */
	static Optional<TopicPartition> partitionOf(String target) {
		return Optional.of(TARGET.matcher(target))
			.filter(Matcher::matches)
			.map((note) -> new TopicPartition(note.group(1), 0));
	}

	public Command command() {
		return new Command(Command.Action.CANCEL_JOB, "/missing/" + this.source + "/" + this.topic + "/", this.since,
				null, "queue", "");
	}

	public Finding finding(Queue queue) {
		return Finding.of(Finding.Kind.COPIES_MISSING, this.topic, this.since,
				"records that waited in this topic are missing, because it was deleted or not mirrored. "
						+ "Those that had not finished do not run. If another cluster has them, copy them to this topic with their partitions, timestamps and headers. "
						+ "Otherwise stop all instances, and reset the offsets of group '" + queue.group() + "' in '"
						+ this.source + "' to before their originals, which also repeats finished records. "
						+ "The finding ends by itself only with copies from another cluster. Otherwise, or to accept the loss, end it:\n"
						+ queue.cluster()
							.scripts()
							.deleteOffsets(CommandStore.groupOf(queue.group()), this.source, List.of(0)));
	}

}
