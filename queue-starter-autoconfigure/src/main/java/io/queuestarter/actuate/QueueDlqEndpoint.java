package io.queuestarter.actuate;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;

import org.apache.kafka.common.TopicPartition;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.FilteredEndpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.lang.Nullable;

import io.queuestarter.internal.actuate.answer.LetterDetail;
import io.queuestarter.internal.actuate.answer.LetterRenderer;
import io.queuestarter.internal.actuate.answer.Problem;
import io.queuestarter.internal.actuate.answer.ProblemException;
import io.queuestarter.internal.actuate.answer.SearchProgress;
import io.queuestarter.internal.actuate.command.ActionParameters;
import io.queuestarter.internal.actuate.command.DeadLetterActions;
import io.queuestarter.internal.actuate.content.ContentView;
import io.queuestarter.internal.actuate.guard.NotOnCloudFoundry;
import io.queuestarter.internal.actuate.guard.PayloadAccess;
import io.queuestarter.internal.base.context.ContextRules;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.control.browse.count.CountedNames;
import io.queuestarter.internal.control.browse.count.SourceOverview;
import io.queuestarter.internal.control.browse.count.TopicOverview;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.browse.search.InvalidParameterException;
import io.queuestarter.internal.control.browse.search.LetterFilter;
import io.queuestarter.internal.control.browse.search.LetterPage;
import io.queuestarter.internal.control.browse.search.LetterSearch;
import io.queuestarter.internal.control.browse.search.SearchSettings;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.search.RecordOutcomes;
import io.queuestarter.internal.view.search.RecordStatus;

/**
 * Endpoint {@code queuedlq}: the dead letters of this instance's queues. Reading commits
 * no offsets and joins no consumer group.
 */
@Endpoint(id = "queuedlq", defaultAccess = Access.READ_ONLY)
@FilteredEndpoint(NotOnCloudFoundry.class)
public class QueueDlqEndpoint {

	/** Maximum length of a key, payload or header in the results of a search. */
	private static final int MAX_LENGTH_IN_LIST = 1024;

	/** Maximum length of a key, payload or header when a single letter is shown. */
	private static final int MAX_LENGTH_IN_DETAIL = 64 * 1024;

	private final Queues queues;

	private final DeadLetterBrowser browser;

	private final PayloadAccess access;

	private final RecordOutcomes outcomes;

	private final DeadLetterActions actions;

	/**
	 * Creates the endpoint.
	 * @param queues the queues
	 * @param browser reads the dead letters
	 * @param access who may see payloads
	 * @param actions merges, purges and replays the dead letters
	 * @param outcomes tells what has become of their records
	 */
	public QueueDlqEndpoint(Queues queues, DeadLetterBrowser browser, PayloadAccess access, DeadLetterActions actions,
			RecordOutcomes outcomes) {
		this.outcomes = outcomes;
		this.queues = queues;
		this.browser = browser;
		this.access = access;
		this.actions = actions;
	}

	/**
	 * Dead-letter topics of all queues.
	 * @return one overview per queue
	 */
	@ReadOperation
	public WebEndpointResponse<Overview> overview() {
		List<Queue> all = List.copyOf(this.queues.all());
		List<SourceOverview> found = this.browser.overview(all.stream().map(LetterSource::of).toList(), false);
		List<QueueOverview> overviews = new ArrayList<>();
		for (int i = 0; i < all.size(); i++) {
			SourceOverview overview = found.get(i);
			overviews
				.add(new QueueOverview(all.get(i).id(), all.get(i).group(), overview.topics(), overview.problem()));
		}
		return new WebEndpointResponse<>(new Overview(overviews));
	}

	/**
	 * Searches the dead letters of a queue. All filters are optional. Those for keys,
	 * payloads and values of headers require access to payloads.
	 * @param id id of the queue
	 * @param exception class of the exception or its cause, with or without package
	 * @param reason why they were dead-lettered
	 * @param header {@code name=value}, or {@code name} for any value
	 * @param key text of the key
	 * @param contains text in the value
	 * @param topic dead-letter topic
	 * @param partition partition of that topic
	 * @param offsets partitions with offsets or ranges, such as {@code 0@88,0@90-120}
	 * @param from earliest time of dead-lettering, inclusive
	 * @param to latest time of dead-lettering, exclusive
	 * @param lane lane of the record
	 * @param resolved {@code include} to show merged and purged ones, too
	 * @param limit maximum number of dead letters in the response
	 * @param cursor {@code nextCursor} of the previous response, or {@code newest} to go
	 * back from the newest dead letter
	 * @param securityContext the user
	 * @param kind the exception class under which they are counted. Unlike
	 * {@code exception}, it matches each letter by one class only
	 * @param count {@code true} to count the matches by kind, instead of listing them
	 * @return the dead letters, or a problem
	 */
	@ReadOperation
	public WebEndpointResponse<?> search(@Selector String id, @Nullable String exception, @Nullable String reason,
			@Nullable String header, @Nullable String key, @Nullable String contains, @Nullable String topic,
			@Nullable String partition, @Nullable String offsets, @Nullable String from, @Nullable String to,
			@Nullable String lane, @Nullable String resolved, @Nullable String limit, @Nullable String cursor,
			SecurityContext securityContext, @Nullable String kind, @Nullable String count) {
		Queue queue = queueWithLetters(id);
		Map<String, String> conditions = parameterMap("exception", exception, "reason", reason, "header", header, "key",
				key, "contains", contains, "topic", checkedTopic(queue, topic), "partition", partition, "offsets",
				offsets, "from", from, "to", to, "lane", lane, "kind", kind);
		this.access.requireAllowed(securityContext, conditions);
		ContentView contents = this.access.contents(queue, securityContext, MAX_LENGTH_IN_LIST);
		LetterFilter filter = LetterFilter.parse(conditions, rulesOf(queue), contents.newSearch());
		boolean counts = new ActionParameters(parameterMap("count", trimToNull(count))).flag("count", false);
		LetterSearch search = new LetterSearch(filter, includesResolved(resolved),
				(counts && trimToNull(limit) == null) ? Integer.MAX_VALUE : pageSize(limit),
				SearchProgress.withoutMark(trimToNull(cursor)));
		LetterSource source = LetterSource.of(queue);
		if (counts) {
			CountedNames names = new CountedNames();
			LetterPage<String> kinds = this.browser.search(source, search,
					(letter, isResolved) -> names.of(letter.kind()));
			return Found.of(filter, cursor, kinds, List.of(),
					kinds.records()
						.stream()
						.collect(Collectors.groupingBy(Function.identity(), TreeMap::new, Collectors.counting())));
		}
		LetterPage<LetterDetail> page = this.browser.search(source, search,
				new LetterRenderer(contents, rulesOf(queue)));
		return Found.of(filter, cursor, page, page.records(), null);
	}

	/**
	 * Shows one dead letter.
	 * @param id id of the queue
	 * @param partition partition of the dead-letter topic
	 * @param offset offset in that partition
	 * @param topic dead-letter topic; required if the queue has several
	 * @param securityContext the user
	 * @return the dead letter, or a problem
	 */
	@ReadOperation
	public WebEndpointResponse<?> find(@Selector String id, @Selector String partition, @Selector String offset,
			@Nullable String topic, SecurityContext securityContext) {
		Queue queue = queueWithLetters(id);
		String chosen = checkedTopic(queue, topic);
		Set<String> topics = new TreeSet<>(queue.topics().deadLetters());
		if (chosen == null && topics.size() != 1) {
			throw new ProblemException(new Problem("queue/ambiguous-topic", "Topic is ambiguous", 400,
					"Queue '" + id + "' has " + topics.size() + " dead-letter topics.",
					"Choose one with parameter 'topic'.", List.copyOf(topics)));
		}
		TopicPartition topicPartition = new TopicPartition((chosen != null) ? chosen : topics.iterator().next(),
				(int) number("partition", partition, 9));
		LetterDetail letter = this.browser
			.find(LetterSource.of(queue), topicPartition, number("offset", offset, 18), Map::entry)
			.map((found) -> withOutcome(queue, found.getKey(), found.getValue(), securityContext))
			.orElseThrow(() -> new ProblemException("queue/no-record", "No such dead letter", 404,
					"There is no dead letter at " + topicPartition + "@" + offset
							+ ". It may have expired, or belong to another queue.",
					null));
		return new WebEndpointResponse<>(letter);
	}

	/**
	 * Merges, purges or replays dead letters, or dead-letters records that wait during a
	 * pause. By default it only returns a plan.
	 * @param id id of the queue
	 * @param action {@code merge}, {@code purge}, {@code replay} or {@code give-up}
	 * @param dryRun {@code false} to execute the action; {@code true} by default
	 * @param planId id of the plan to execute
	 * @param target target of a merge: {@code handler} (default), {@code source} or a
	 * topic
	 * @param rate maximum number merged per second, 0 for no limit
	 * @param max maximum number of dead letters
	 * @param value new value for a replay
	 * @param headers new headers for a replay, one per line: {@code name=value} sets a
	 * header, {@code name} removes it
	 * @param reason reason for the audit trail
	 * @param confirm confirmation for a purge or an action on all dead letters
	 * @param exception as in a search
	 * @param deadLetterReason as {@code reason} in a search
	 * @param header as in a search
	 * @param key as in a search
	 * @param contains as in a search
	 * @param topic as in a search
	 * @param partition as in a search
	 * @param offsets as in a search
	 * @param from as in a search
	 * @param to as in a search
	 * @param lane as in a search
	 * @param securityContext the user
	 * @param ignoreListener {@code true} to let a purge of all delete letters that the
	 * dead-letter listener has not finished. Newer parameters come last, because JMX
	 * clients pass arguments by position
	 * @param ignoreMaxMerges {@code true} to run letters that have reached
	 * {@code kafka-queue.dlq.max-merges}
	 * @param tryFirst number of letters that a merge runs first; it pauses unless one of
	 * them succeeds
	 * @param beforeWaiting {@code false} to let the letters of an ordered queue wait for
	 * the end of a pause, and for the waiting records of their keys
	 * @param includeSuperseded {@code true} to run letters of an ordered queue although
	 * they may overwrite later records of their keys
	 * @param kind as in a search
	 * @return a plan, a job, or a problem
	 */
	@WriteOperation
	public WebEndpointResponse<?> act(@Selector String id, @Nullable String action, @Nullable String dryRun,
			@Nullable String planId, @Nullable String target, @Nullable String rate, @Nullable String max,
			@Nullable String value, @Nullable String headers, @Nullable String reason, @Nullable String confirm,
			@Nullable String exception, @Nullable String deadLetterReason, @Nullable String header,
			@Nullable String key, @Nullable String contains, @Nullable String topic, @Nullable String partition,
			@Nullable String offsets, @Nullable String from, @Nullable String to, @Nullable String lane,
			@Nullable SecurityContext securityContext, @Nullable String ignoreListener,
			@Nullable String ignoreMaxMerges, @Nullable String tryFirst, @Nullable String beforeWaiting,
			@Nullable String includeSuperseded, @Nullable String kind) {
		Map<String, String> parameters = parameterMap("action", action, "dryRun", dryRun, "planId", planId, "target",
				target, "rate", rate, "max", max, "value", value, "headers", headers, "reason", reason, "confirm",
				confirm, "ignoreListener", ignoreListener, "ignoreMaxMerges", ignoreMaxMerges, "tryFirst", tryFirst,
				"beforeWaiting", beforeWaiting, "includeSuperseded", includeSuperseded, "exception", exception,
				"deadLetterReason", deadLetterReason, "header", header, "key", key, "contains", contains, "topic",
				topic, "partition", partition, "offsets", offsets, "from", from, "to", to, "lane", lane, "kind", kind);
		return this.actions.act(queueWithLetters(id), parameters, securityContext);
	}

	/** Map of alternating names and values, without null values. */
	static Map<String, String> parameterMap(@Nullable String... parts) {
		Map<String, String> named = new HashMap<>();
		for (int i = 0; i < parts.length; i += 2) {
			String value = parts[i + 1];
			if (value != null) {
				named.put(String.valueOf(parts[i]), value);
			}
		}
		return named;
	}

	private Queue queueWithLetters(String id) {
		Queue queue = Problem.requireQueue(id, this.queues);
		if (!queue.topics().writesDeadLetters()) {
			throw new ProblemException("queue/no-dead-letters", "No dead letters", 404,
					"Queue '" + id + "' writes no dead letters: " + (queue.settings().readsLetters()
							? "it runs a dead-letter listener. Repair that method, or skip single letters with the endpoint queues."
							: "dlq.enabled is false."),
					null);
		}
		return queue;
	}

	private LetterDetail withOutcome(Queue queue, DeadLetter letter, boolean isResolved, SecurityContext user) {
		Origin origin = Origin.ofCopy(letter.record());
		RecordStatus.State state = isResolved ? RecordStatus.State.RESOLVED : RecordStatus.State.DEAD_LETTERED;
		return new LetterRenderer(this.access.contents(queue, user, MAX_LENGTH_IN_DETAIL), rulesOf(queue)).of(letter,
				isResolved, this.outcomes.of(queue, Map.of(origin, state)).get(origin));
	}

	private static ContextRules rulesOf(Queue queue) {
		return queue.settings().lanes().rules();
	}

	private static @Nullable String checkedTopic(Queue queue, @Nullable String topic) {
		String chosen = trimToNull(topic);
		if (chosen != null && !queue.topics().deadLetters().contains(chosen)) {
			throw new InvalidParameterException("topic", chosen,
					List.copyOf(new TreeSet<>(queue.topics().deadLetters())));
		}
		return chosen;
	}

	private static @Nullable String trimToNull(@Nullable String text) {
		return (text != null && !text.isBlank()) ? text.trim() : null;
	}

	private static boolean includesResolved(@Nullable String resolved) {
		String text = trimToNull(resolved);
		if (text != null && !text.equals("include") && !text.equals("exclude")) {
			throw new InvalidParameterException("resolved", text, List.of("include", "exclude"));
		}
		return "include".equals(text);
	}

	private int pageSize(@Nullable String limit) {
		String text = trimToNull(limit);
		if (text == null) {
			return this.browser.settings().pageSize();
		}
		int size = text.matches("[0-9]{1,9}") ? Integer.parseInt(text) : 0;
		if (size < 1 || size > SearchSettings.MAX_PAGE) {
			throw new InvalidParameterException("limit", text,
					List.of("a whole number from 1 to " + SearchSettings.MAX_PAGE));
		}
		return size;
	}

	private static long number(String name, String text, int digits) {
		if (!text.matches("[0-9]{1," + digits + "}")) {
			throw new InvalidParameterException(name, text, List.of("a whole number of at least 0"));
		}
		return Long.parseLong(text);
	}

	/**
	 * Response of the overview.
	 *
	 * @param queues the queues
	 */
	public record Overview(List<QueueOverview> queues) {

	}

	/**
	 * Dead-letter topics of a queue.
	 *
	 * @param id id of the queue
	 * @param group consumer group of the queue
	 * @param topics the dead-letter topics
	 * @param problem why the overview is incomplete, or {@code null}
	 */
	public record QueueOverview(String id, String group, List<TopicOverview> topics, @Nullable String problem) {

	}

	/**
	 * Response of a search.
	 *
	 * @param filter the filter as parsed
	 * @param records the dead letters found
	 * @param scanned number of records read
	 * @param matched number of dead letters found
	 * @param complete whether the search reached the end of the topics, and could compare
	 * all letters
	 * @param nextCursor cursor for the next request, or {@code null} at the end
	 * @param stoppedBy why the search ended: {@code limit}, {@code timeout},
	 * {@code max-scan} or {@code end}
	 * @param gaps why letters could not be compared
	 * @param byException number of the matches by their kind; {@code null} unless they
	 * were counted
	 */
	public record Found(Map<String, Object> filter, List<LetterDetail> records, long scanned, int matched,
			boolean complete, @Nullable String nextCursor, String stoppedBy, List<String> gaps,
			@Nullable Map<String, Long> byException) {

		private static WebEndpointResponse<Found> of(LetterFilter filter, @Nullable String cursor, LetterPage<?> page,
				List<LetterDetail> records, @Nullable Map<String, Long> byException) {
			SearchProgress progress = SearchProgress.of(trimToNull(cursor), page.nextCursor(), filter.content());
			return new WebEndpointResponse<>(new Found(filter.parsedValues(), records, page.scanned(),
					page.records().size(), progress.isComplete(), progress.nextCursor(), page.stoppedBy().tag(),
					progress.gaps(), byException));
		}

	}

}
