package io.queuestarter.internal.control.commands;

import java.time.Duration;
import java.util.List;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.engine.admission.EndedRecords;
import io.queuestarter.internal.engine.admission.KeyDirective;
import io.queuestarter.internal.engine.admission.KeyOutcome;
import io.queuestarter.internal.engine.queue.Queue;

/** A stored command to skip or dead-letter the records of keys in one partition. */
sealed interface KeysCommand permits KeyCommand, FailingKeysCommand {

	/** Longest wait for each answer of the broker. */
	Duration READ_TIMEOUT = Duration.ofSeconds(10);

	KeyOutcome outcome();

	TopicPartition partition();

	/** The text for the log and for dead letters. */
	String describe(Command stored);

	/**
	 * Finds the keys that its samples have, and returns a directive for each. A sample
	 * that is deleted has none. Waits for the broker.
	 * @param topicId the short id of the topic for which it is stored
	 */
	List<KeyDirective> directives(Queue queue, Command stored, String topicId, EndedRecords ended,
			LetterScanner scanner);

	/** The partition in the target of such a command, or null for another target. */
	static @Nullable TopicPartition partitionOf(String target) {
		return target.matches("/(key|failing-keys)/[^/@]+@[^/]+/") ? Command.partitionOf(target.split("[/@]", -1)[2])
				: null;
	}

}
