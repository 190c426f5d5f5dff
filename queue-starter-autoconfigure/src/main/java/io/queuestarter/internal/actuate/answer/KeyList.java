package io.queuestarter.internal.actuate.answer;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.actuate.content.Excerpt;
import io.queuestarter.internal.actuate.content.GroupContents;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.commands.ActionReport;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.commands.Commands;
import io.queuestarter.internal.control.commands.FailingKeysCommand;
import io.queuestarter.internal.control.commands.KeyCommand;
import io.queuestarter.internal.control.commands.KeyCommands;
import io.queuestarter.internal.engine.admission.KeyOutcome;
import io.queuestarter.internal.engine.consumer.snapshot.KeyFigures;
import io.queuestarter.internal.engine.consumer.snapshot.KeyQuestion;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.EndedCount;
import io.queuestarter.internal.view.report.status.KeyStatus;
import io.queuestarter.internal.view.report.status.Keys;
import io.queuestarter.internal.view.report.status.RecordDetail;
import io.queuestarter.internal.view.report.verdict.Group;

/**
 * The keys of a queue that wait, on all instances.
 *
 * @param keys the ten that have failed longest, the ten deepest and the ten oldest; or
 * those that were asked for. None unless the queue has {@code ordering: key}
 * @param failing number of all keys whose first record has failed
 * @param behindFailing number of their unfinished records
 * @param deferred number of all deferred keys
 * @param complete whether the reports cover all source partitions, and each instance has
 * answered
 * @param actions the actions on keys that are in force, or were done within the last
 * minute
 * @param next the cursor for the next page of failing keys, or {@code null}
 */
public record KeyList(List<KeyDetail> keys, int failing, long behindFailing, int deferred, boolean complete,
		List<KeyAction> actions, @Nullable String next) {

	/** The keys that the instances list by themselves. */
	public static KeyList of(Queue queue, GroupContents contents) {
		Group group = contents.group();
		return of(KeyFigures.select(group.keys(), Group.OwnedKey::failingFor, (key) -> key.status().records(),
				(key) -> key.status().sent()), group.isComplete(), null, queue, contents);
	}

	/** The keys that the instances have answered with. */
	public static KeyList answering(KeyQuestion question, GroupContents contents) {
		Group group = contents.group();
		List<Group.OwnedKey> found = group.keys((keys) -> keys.answer(question))
			.stream()
			.sorted(Comparator.comparing((key) -> key.status().place()))
			.toList();
		List<Group.OwnedKey> page = found.stream().limit(KeyQuestion.PAGE_SIZE).toList();
		boolean hasMore = found.size() > page.size();
		boolean hasPages = question instanceof KeyQuestion.FailingAfter;
		boolean isAnswered = group.fresh().stream().allMatch((report) -> report.status().keys().covers(question));
		return of(page, group.isComplete() && isAnswered && (hasPages || !hasMore),
				(hasPages && hasMore) ? page.getLast().status().place().text() : null, contents.queue(), contents);
	}

	private static KeyList of(List<Group.OwnedKey> keys, boolean isComplete, @Nullable String next, Queue queue,
			GroupContents contents) {
		Group group = contents.group();
		Instant now = queue.time().brokerNow();
		List<Keys> reported = group.fresh().stream().map((report) -> report.status().keys()).toList();
		return new KeyList(keys.stream().map((key) -> KeyDetail.of(queue, key, contents, now)).toList(),
				reported.stream().mapToInt(Keys::failing).sum(), reported.stream().mapToLong(Keys::behindFailing).sum(),
				group.partitions().values().stream().mapToInt((owned) -> owned.status().deferredKeys()).sum(),
				isComplete, actionsOf(queue, group), next);
	}

	private static List<KeyAction> actionsOf(Queue queue, Group group) {
		Commands commands = QueueControl.of(queue).commands();
		KeyCommands onKeys = commands.keyCommands();
		if (group.problem() == null) {
			KeyAction known = KeyAction.ofFailingKeys(onKeys.onFailingKeys(), group);
			if (known != null && known.done()) {
				// Another instance may just have stored the next action, which is not
				// done.
				commands.refresh();
			}
			else {
				commands.refreshIfBehind(group.resultIds());
			}
		}
		Map<String, Command> single = new LinkedHashMap<>();
		Stream.concat(onKeys.inForce().stream(), doneIn(group))
			.sorted(Comparator.comparing(Command::since))
			.forEach((stored) -> single.putIfAbsent(stored.id(), stored));
		return Stream
			.concat(Stream.ofNullable(KeyAction.ofFailingKeys(onKeys.onFailingKeys(), group)),
					single.values().stream().map((stored) -> KeyAction.of(stored, group)))
			.toList();
	}

	/** The actions on single keys that are done, even if they have left the store. */
	private static Stream<Command> doneIn(Group group) {
		return group.fresh()
			.stream()
			.flatMap((report) -> report.status().commands().actions().done().stream())
			.flatMap(ActionReport.Done::command);
	}

	/**
	 * The unfinished records of one key.
	 *
	 * @param key the key, hidden and masked as usual; {@code null} if it cannot be read,
	 * and for the null key
	 * @param nullKey whether these are the records without a key; {@code false} if the
	 * key is hidden
	 * @param keyEncoding {@code base64}, or {@code null} for text
	 * @param partition name of the partition that has its first record
	 * @param instance the instance that reads that partition
	 * @param records number of its unfinished records, including the first
	 * @param estimated whether that number is rough, or leaves out unread records
	 * @param sent timestamp of the first record
	 * @param failingSince since when that record has failed on this owner, or
	 * {@code null}
	 * @param busy whether its records succeed, but need over ten seconds
	 * @param perSecond number of its records that have finished per second, lately
	 * @param first the record for which the others wait
	 * @param message message of its last failure, hidden and masked; {@code null} without
	 * a failure, or if only the owner knows it
	 * @param actions the actions that would have an effect, with that record as the
	 * target. Those for the whole key take {@code target} instead
	 * @param target its first record in the source partition, or {@code null} if it has
	 * none there
	 */
	public record KeyDetail(@Nullable String key, boolean nullKey, @Nullable String keyEncoding, String partition,
			String instance, long records, boolean estimated, Instant sent, @Nullable Instant failingSince,
			boolean busy, double perSecond, RecordDetail first, @Nullable String message, List<String> actions,
			@Nullable String target) {

		static KeyDetail of(Queue queue, Group.OwnedKey owned, GroupContents contents, Instant now) {
			KeyStatus status = owned.status();
			Excerpt key = contents.key(status);
			Duration failingFor = owned.failingFor();
			return new KeyDetail(key.withEllipsis(), key.text() == null && contents.isNullKey(owned), key.encoding(),
					status.partition(), contents.group().nameOf(owned.report()), status.records(), status.isEstimate(),
					status.sent(), (failingFor != null) ? now.minus(failingFor).truncatedTo(ChronoUnit.SECONDS) : null,
					status.isBusy(), status.perSecond(), status.first(),
					contents.message(owned.report(), status.position()).withEllipsis(), RecordActions.of(queue, status),
					status.sourcePosition());
		}

	}

	/**
	 * An action that skips or dead-letters the records of a key, or of all failing keys.
	 *
	 * @param id identifies this action
	 * @param target partition and offsets, such as {@code entries-1@15-44}; or
	 * {@link #FAILING_KEYS}
	 * @param skips whether the records are skipped, and not dead-lettered
	 * @param by who has started it
	 * @param reason the reason that was given
	 * @param done whether all its records have ended; it is then listed for about a
	 * minute
	 * @param running whether it continues; if it is neither running nor done, it was only
	 * partly carried out
	 * @param keys number of keys in its plan
	 * @param finishedKeys how many of them have no covered record left
	 * @param ended number of records that it has skipped or dead-lettered so far, or
	 * {@code null} if that is unknown
	 * @param atLeast whether that number may be too low
	 * @param advice why it waits or was only partly carried out, and what to do; or
	 * {@code null}
	 */
	public record KeyAction(String id, String target, boolean skips, String by, String reason, boolean done,
			boolean running, int keys, int finishedKeys, @Nullable Long ended, boolean atLeast,
			@Nullable String advice) {

		/** The target of the action on all failing keys. */
		public static final String FAILING_KEYS = "failing-keys";

		private static final String UNREAD = "Some of its records are not read yet, and it stays in force until they are. "
				+ "If other failing keys stop the partition, fix their cause, or use the action dead-letter-failing-keys or skip-failing-keys.";

		private static final String MORE_KEYS = "If it makes no progress, keys that have failed since the plan may stop a partition. "
				+ "Repeat the action with a new plan, which includes the unfinished keys.";

		private static final String PARTLY_DONE = "The offsets of the other keys were reset, or their failing records were deleted from the topic, "
				+ "so their remaining records run. If they fail again, repeat the action with a new plan. "
				+ "The action cancel-key removes this notice.";

		/** The id of the action that a command for one key, or a part, belongs to. */
		public static String idOf(Command stored) {
			KeyCommand command = KeyCommand.of(stored);
			return stored.since().toEpochMilli() + "-" + ((command != null) ? command.range() : FAILING_KEYS);
		}

		public static KeyAction of(Command stored, Group group) {
			KeyCommand command = KeyCommand.required(stored);
			boolean isDone = group.results(stored).contains(KeyCommands.DONE)
					|| group.fresh().stream().anyMatch((report) -> report.status().commands().actions().isDone(stored));
			EndedCount ended = EndedCount.of(List.of(stored), group);
			Group.Owned owner = group.partitions().get(command.partition().toString());
			boolean isUnread = !isDone && owner != null && !owner.status().isPolled(command.lastOffset());
			return new KeyAction(idOf(stored), command.range(), command.outcome() == KeyOutcome.SKIP, stored.by(),
					stored.reason(), isDone, !isDone, 1, isDone ? 1 : 0, ended.records(), ended.atLeast(),
					isUnread ? UNREAD : null);
		}

		/**
		 * The owner reports on a part while it works, and stores the result at the end.
		 * @return {@code null} if there is no part
		 */
		public static @Nullable KeyAction ofFailingKeys(List<Command> parts, Group group) {
			if (parts.isEmpty()) {
				return null;
			}
			int keys = 0;
			int finished = 0;
			boolean isRunning = false;
			for (Command stored : parts) {
				FailingKeysCommand part = FailingKeysCommand.required(stored);
				int ofPart = part.hasEnded() ? part.finished()
						: group.results(stored).stream().reduce(part.finished(), Math::max);
				keys += part.keys();
				finished += ofPart;
				isRunning |= !part.hasEnded() && ofPart < part.keys();
			}
			boolean isDone = finished >= keys;
			boolean othersFail = group.fresh().stream().anyMatch((report) -> report.status().keys().failing() > 0);
			String advice = isDone ? null : !isRunning ? PARTLY_DONE : othersFail ? MORE_KEYS : null;
			Command last = parts.get(parts.size() - 1);
			EndedCount ended = EndedCount.of(parts, group);
			return new KeyAction(idOf(last), FAILING_KEYS, last.action() == Command.Action.SKIP_KEY, last.by(),
					last.reason(), isDone, isRunning, keys, finished, ended.records(), ended.atLeast(), advice);
		}

	}

}
