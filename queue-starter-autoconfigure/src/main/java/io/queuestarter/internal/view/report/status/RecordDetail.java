package io.queuestarter.internal.view.report.status;

import java.time.Instant;
import java.util.List;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.consumer.snapshot.OpenRecord;
import io.queuestarter.internal.engine.delivery.WaitReason;

/**
 * A record that was polled and is not settled.
 *
 * @param lane lane of the record, served here or not
 * @param age time since the record was polled
 * @param running time since the record's handler was called, or {@code null} if none runs
 * @param attempt number of the attempt
 * @param error error of the last attempt, or {@code null}
 * @param nextAttempt time of the next attempt, or {@code null} if none is scheduled
 * @param stack what its handler is doing, the innermost call first
 * @param waitsFor what it waits for, or {@code null} while it runs
 * @param decision why the record is retried or dead-lettered, or {@code null}
 * @param follower whether an earlier record of its key or partition is unfinished
 * @param deferred whether it belongs to a deferred key
 */
public record RecordDetail(long offset, String lane, String age, String state, @Nullable String running, int attempt,
		@Nullable String error, @Nullable Instant nextAttempt, List<String> stack, @Nullable WaitReason waitsFor,
		@Nullable String decision, boolean follower, boolean deferred) {

	/**
	 * Describes a record, without its key and payload.
	 * @param frames maximum length of its stack
	 */
	public static RecordDetail of(OpenRecord open, int frames) {
		return new RecordDetail(open.offset(), open.lane(), open.age().toString(), open.state(),
				(open.running() != null) ? open.running().toString() : null, open.attempt(), open.error(),
				open.nextAttempt(), (frames > 0) ? open.stack().get().stream().limit(frames).toList() : List.of(),
				open.waitsFor(), open.decision(), open.isFollower(), open.isDeferred());
	}

	/** Whether its last attempt has failed, and was not its first. */
	public boolean hasFailedAgain() {
		boolean isInAttempt = this.waitsFor == null || this.waitsFor == WaitReason.CONNECTION;
		return this.error != null && this.attempt > (isInAttempt ? 2 : 1);
	}

	/**
	 * Whether it waits for the first record of a deferred key, and so takes no command.
	 */
	public boolean waitsBehindDeferred() {
		return this.deferred && this.follower;
	}

}
