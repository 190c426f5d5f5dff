package io.queuestarter.internal.actuate.guard;

import java.util.List;
import java.util.Map;
import java.util.Set;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.Show;
import org.springframework.util.StringUtils;

import io.queuestarter.QueuePayloadMask;
import io.queuestarter.internal.actuate.answer.Problem;
import io.queuestarter.internal.actuate.content.ContentView;
import io.queuestarter.internal.control.browse.search.ContentReader;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Who may see the payloads, keys and headers of records in the endpoints, and how they
 * are masked.
 *
 * @param show when they are shown
 * @param roles roles of which an authorized user needs one; any user if empty
 * @param masks masks in the order they apply
 * @param keyLookup when users who may not see keys may still search for a whole key
 * @param keyLookupRoles roles of which a user needs one for that search; any user if
 * empty
 * @param restriction excludes users whom these settings admit
 */
public record PayloadAccess(Show show, Set<String> roles, List<QueuePayloadMask> masks, Show keyLookup,
		Set<String> keyLookupRoles, Restriction restriction) {

	/**
	 * Creates the access without a further restriction.
	 * @param show when payloads are shown
	 * @param roles roles for that
	 * @param masks masks in the order they apply
	 * @param keyLookup when users may search for a whole key
	 * @param keyLookupRoles roles for that
	 */
	public PayloadAccess(Show show, Set<String> roles, List<QueuePayloadMask> masks, Show keyLookup,
			Set<String> keyLookupRoles) {
		this(show, roles, masks, keyLookup, keyLookupRoles, (user, isKeyLookup) -> null);
	}

	/** Creates a view of a queue's records for one user. */
	public ContentView contents(Queue queue, @Nullable SecurityContext user, int maxLength) {
		return new ContentView(queue.id(), isShownTo(user), this.masks, maxLength, new ContentReader(queue));
	}

	public boolean isShownTo(@Nullable SecurityContext user) {
		return user != null && this.show.isShown(user, this.roles) && this.restriction.cure(user, false) == null;
	}

	public boolean maySearchKeys(@Nullable SecurityContext user) {
		return isShownTo(user) || (user != null && this.keyLookup.isShown(user, this.keyLookupRoles)
				&& this.restriction.cure(user, true) == null);
	}

	/**
	 * Refuses search conditions on content that the user may not see, because the matches
	 * would reveal it. A header's name without a value is always allowed. Returns null if
	 * all conditions are allowed.
	 */
	public @Nullable Problem refusal(@Nullable SecurityContext user, Map<String, String> conditions) {
		boolean revealing = (StringUtils.hasText(conditions.get("key")) && !maySearchKeys(user))
				|| StringUtils.hasText(conditions.get("contains"))
				|| conditions.getOrDefault("header", "").contains("=");
		if (!revealing || isShownTo(user)) {
			return null;
		}
		String cure = (user != null) ? this.restriction.cure(user, false) : null;
		return (cure != null) ? Problem.ignoredRoles(cure) : Problem.of("queue/payloads-hidden", "Payloads are hidden",
				403,
				"You may not see keys, headers and payloads, so you cannot search them by "
						+ (maySearchKeys(user) ? "" : "'key', ") + "'header' or 'contains'.",
				"See kafka-queue.dlq.show-payloads and kafka-queue.dlq.key-lookup. A header's name alone is allowed, such as header=tenant.");
	}

	/** Excludes users because of a mistake in the configuration. */
	public interface Restriction {

		/**
		 * Checks a user.
		 * @param user the caller
		 * @param isKeyLookup whether the user only wants to search for a whole key
		 * @return how to correct the mistake, or {@code null} if the user is not excluded
		 */
		@Nullable String cure(SecurityContext user, boolean isKeyLookup);

	}

}
