package io.queuestarter.internal.actuate.answer;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.status.KeyStatus;
import io.queuestarter.internal.view.report.status.RecordDetail;

/** Tells which actions would have an effect on an unfinished record. */
public final class RecordActions {

	/** The action that skips all records of a key. */
	public static final String SKIP_KEY = "skip-key";

	/** The action that dead-letters all records of a key. */
	public static final String DEAD_LETTER_KEY = "dead-letter-key";

	private RecordActions() {
	}

	/**
	 * The names of the actions.
	 * @param partition name of the partition that has the record
	 */
	static List<String> of(Queue queue, String partition, RecordDetail record) {
		return of(queue, partition, record, !record.follower() && record.waitsFor() != WaitReason.SCHEDULE);
	}

	private static List<String> of(Queue queue, String partition, RecordDetail record, boolean offersKeyActions) {
		if (record.waitsBehindDeferred()) {
			return List.of();
		}
		boolean isServed = queue.engines().stream().anyMatch((engine) -> engine.lane().equals(record.lane()));
		boolean hasDeadLetters = isServed ? hasDeadLetters(queue, record.lane())
				: queue.topics().writesDeadLetters() && queue.settings().properties().dlq().enabled();
		List<String> actions = new ArrayList<>();
		if (isServed && !isPaused(queue, partition, record.lane())
				&& (record.waitsFor() == null || !record.waitsFor().outlastsRetry())) {
			actions.add(Command.Action.RETRY.id());
		}
		if (hasDeadLetters) {
			actions.add(Command.Action.DEAD_LETTER.id());
		}
		actions.add(Command.Action.SKIP.id());
		if (isServed && offersKeyActions) {
			keyActions(queue, partition, hasDeadLetters).forEach(actions::add);
		}
		return actions;
	}

	/** The actions on the first record of a key, and on the whole key. */
	static List<String> of(Queue queue, KeyStatus key) {
		Stream<String> onKey = (key.sourcePosition() != null)
				? keyActions(queue, key.source(), hasDeadLetters(queue, key.first().lane())) : Stream.empty();
		return Stream.concat(of(queue, key.partition(), key.first(), false).stream(), onKey).toList();
	}

	private static boolean isPaused(Queue queue, String partition, String lane) {
		return QueueControl.of(queue)
			.commands()
			.pauses()
			.stream()
			.map(Command::target)
			.anyMatch(List.of("", partition, lane)::contains);
	}

	public static boolean hasDeadLetters(Queue queue, String lane) {
		return queue.engines()
			.stream()
			.anyMatch((engine) -> engine.lane().equals(lane) && engine.settings().properties().dlq().enabled());
	}

	/**
	 * The actions on a key that an operator can start at a record, if it is the first of
	 * its key.
	 */
	private static Stream<String> keyActions(Queue queue, String partition, boolean hasDeadLetters) {
		TopicPartition source = Command.partitionOf(partition);
		return (isByKey(queue) && !queue.consumers().hasByteInterceptors() && source != null
				&& queue.topics().consumes(source.topic()))
						? Stream.of(DEAD_LETTER_KEY, SKIP_KEY).filter((name) -> hasDeadLetters || name.equals(SKIP_KEY))
						: Stream.empty();
	}

	public static boolean isByKey(Queue queue) {
		return queue.settings().properties().isOrderedByKey();
	}

}
