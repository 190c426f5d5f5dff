package io.queuestarter.internal.actuate.guard;

import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.util.StringUtils;

import io.queuestarter.QueuePayloadMask;
import io.queuestarter.internal.actuate.answer.ProblemException;
import io.queuestarter.internal.actuate.content.ContentView;
import io.queuestarter.internal.control.browse.search.ContentReader;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Who may see the payloads, keys and headers of records in the endpoints, and how they
 * are masked.
 *
 * @param viewers the users to whom they are shown
 * @param keySearchers further users who may search for a whole key
 * @param masks masks in the order they apply
 */
public record PayloadAccess(Predicate<SecurityContext> viewers, Predicate<SecurityContext> keySearchers,
		List<QueuePayloadMask> masks) {

	/** Creates a view of a queue's records for one user. */
	public ContentView contents(Queue queue, @Nullable SecurityContext user, int maxLength) {
		return new ContentView(queue.id(), isShownTo(user), this.masks, maxLength, new ContentReader(queue));
	}

	public boolean isShownTo(@Nullable SecurityContext user) {
		return user != null && this.viewers.test(user);
	}

	public boolean maySearchKeys(@Nullable SecurityContext user) {
		return isShownTo(user) || (user != null && this.keySearchers.test(user));
	}

	/** Refuses to find a key by name, because that would reveal that it exists. */
	public void requireKeyLookup(@Nullable SecurityContext user) {
		if (!maySearchKeys(user)) {
			throw new ProblemException("queue/payloads-hidden", "Payloads are hidden", 403,
					"You may not see or look up keys, so you cannot find a key by 'name'.",
					"See kafka-queue.dlq.show-payloads and kafka-queue.dlq.key-lookup, and the roles for each.");
		}
	}

	/** Refuses to find a tenant by name, because that would reveal a hidden header. */
	public void requireTenantNames(@Nullable SecurityContext user) {
		if (!isShownTo(user)) {
			throw new ProblemException("queue/payloads-hidden", "Payloads are hidden", 403,
					"You may not see keys, headers and payloads, so you cannot find a tenant by 'name'.",
					"See kafka-queue.dlq.show-payloads and its roles.");
		}
	}

	/**
	 * Refuses search conditions on content that the user may not see, because the matches
	 * would reveal it. A header's name without a value is always allowed.
	 */
	public void requireAllowed(@Nullable SecurityContext user, Map<String, String> conditions) {
		boolean revealing = (StringUtils.hasText(conditions.get("key")) && !maySearchKeys(user))
				|| StringUtils.hasText(conditions.get("contains"))
				|| conditions.getOrDefault("header", "").contains("=");
		if (revealing && !isShownTo(user)) {
			throw new ProblemException("queue/payloads-hidden", "Payloads are hidden", 403,
					"You may not see keys, headers and payloads, so you cannot search them by "
							+ (maySearchKeys(user) ? "" : "'key', ") + "'header' or 'contains'.",
					"See kafka-queue.dlq.show-payloads and kafka-queue.dlq.key-lookup, and the roles for each. A header's name alone is allowed, such as header=tenant.");
		}
	}

}
