package io.queuestarter.internal.engine.handler;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;

/**
 * Keeps the order of each key in a batch that has partly failed. If record 1 of a key
 * fails and record 2 counts as processed, the retry of record 1 runs last. So record 2
 * runs again after it. <em>Thread-safe.</em>
 *
 * @param order the lane's order, or {@code null} if it is unordered
 */
public record BatchOrder(@Nullable DeliveryOrder order) {

	/**
	 * Finds the records that must run again because of an earlier record of their key.
	 * @param hasFailed whether the record at an index has failed. A record whose attempt
	 * was cut off runs again, too, unless it has been dead-lettered or skipped since
	 */
	Set<Attempt> followersOfFailures(List<Attempt> records, IntPredicate hasFailed) {
		if (this.order == null) {
			return Set.of();
		}
		Set<Object> failedKeys = new HashSet<>();
		Set<Attempt> followers = new HashSet<>();
		for (int index = 0; index < records.size(); index++) {
			Attempt attempt = records.get(index);
			Object key = this.order.keyOf(attempt.delivery());
			if (failedKeys.contains(key)) {
				followers.add(attempt);
			}
			else if (hasFailed.test(index) || (attempt.isCutOff() && !isFinished(attempt))) {
				failedKeys.add(key);
			}
		}
		return followers;
	}

	private static boolean isFinished(Attempt attempt) {
		DeliveryState state = attempt.delivery().state();
		return state == DeliveryState.SETTLED || state == DeliveryState.COPIED;
	}

}
