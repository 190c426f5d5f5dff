package io.queuestarter.actuate;

import java.time.Instant;
import java.util.List;
import java.util.Map;

import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.FilteredEndpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.lang.Nullable;

import io.queuestarter.internal.actuate.answer.LastPage;
import io.queuestarter.internal.actuate.answer.Problem;
import io.queuestarter.internal.actuate.answer.SearchProgress;
import io.queuestarter.internal.actuate.command.ActionParameters;
import io.queuestarter.internal.actuate.content.ContentView;
import io.queuestarter.internal.actuate.content.ShownRecord;
import io.queuestarter.internal.actuate.guard.NotOnCloudFoundry;
import io.queuestarter.internal.actuate.guard.PayloadAccess;
import io.queuestarter.internal.base.context.ContextRules;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.control.browse.search.ContentSearch;
import io.queuestarter.internal.control.browse.search.InvalidParameterException;
import io.queuestarter.internal.control.browse.search.LetterFilter;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.IdentityRule;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.Reports;
import io.queuestarter.internal.view.search.DecodedContent;
import io.queuestarter.internal.view.search.Hit;
import io.queuestarter.internal.view.search.Query;
import io.queuestarter.internal.view.search.RecordOutcome;
import io.queuestarter.internal.view.search.RecordOutcomes;
import io.queuestarter.internal.view.search.RecordSearch;
import io.queuestarter.internal.view.search.RecordStatus;

/**
 * Endpoint {@code queuesearch}: finds records in the topics of a queue and shows their
 * state. It also lists the records that are scheduled or wait for a retry. Each request
 * runs one step, which reads a part of the topics and returns a cursor for the next step.
 */
@Endpoint(id = "queuesearch", defaultAccess = Access.READ_ONLY)
@FilteredEndpoint(NotOnCloudFoundry.class)
public class QueueSearchEndpoint {

	/** Maximum length of a key or payload, in characters. */
	private static final int MAX_CONTENT_LENGTH = 200;

	private final Queues queues;

	private final Reports reports;

	private final DeadLetterBrowser browser;

	private final PayloadAccess access;

	/**
	 * Creates the endpoint.
	 * @param queues the queues
	 * @param reports tells what the instances do
	 * @param browser provides consumers
	 * @param access who may see keys and payloads
	 */
	public QueueSearchEndpoint(Queues queues, Reports reports, DeadLetterBrowser browser, PayloadAccess access) {
		this.queues = queues;
		this.reports = reports;
		this.browser = browser;
		this.access = access;
	}

	/**
	 * Runs one step of a search. All given conditions must hold.
	 * @param id id of the queue
	 * @param key the whole key
	 * @param contains a part of the payload
	 * @param header name of a header, optionally with {@code =} and its value
	 * @param record id of the record, or its position such as {@code trips-0@1042}
	 * @param scheduled {@code true} for records that are not due
	 * @param cursor the {@code nextCursor} of the last step
	 * @param securityContext the user
	 * @return what this step has found, or a problem
	 */
	@ReadOperation
	public WebEndpointResponse<?> search(@Selector String id, @Nullable String key, @Nullable String contains,
			@Nullable String header, @Nullable String record, @Nullable String scheduled, @Nullable String cursor,
			@Nullable SecurityContext securityContext) {
		Queue queue = Problem.requireQueue(id, this.queues);
		Map<String, String> content = QueueDlqEndpoint.parameterMap("key", key, "contains", contains, "header", header);
		ActionParameters given = new ActionParameters(QueueDlqEndpoint.parameterMap("key", key, "contains", contains,
				"header", header, "record", record, "scheduled", scheduled, "cursor", cursor));
		ContentView contents = this.access.contents(queue, securityContext, MAX_CONTENT_LENGTH);
		ContentSearch search = contents.newSearch();
		Query query = new Query(LetterFilter.parse(content, ContextRules.NONE, search),
				(record != null) ? record.trim() : null, given.flag("scheduled", false), false);
		if (content.isEmpty() && record == null && !query.isScheduled()) {
			throw new InvalidParameterException("key", "",
					List.of("one of key, contains, header, record and scheduled"));
		}
		// If ids are derived from a key or header, anybody can compute them. A search by
		// id would then reveal content, so it needs the same permission as 'contains'.
		boolean isIdSecret = queue.settings().inbox() != null && !IdentityRule.RECORD.equals(queue.settings().inbox());
		this.access.requireAllowed(securityContext,
				(isIdSecret && query.hasIdentity()) ? Map.of("contains", "id") : content);
		return step(queue, query, cursor, contents, search);
	}

	/**
	 * Runs one step of a search for the records that wait for another attempt.
	 * @param id id of the queue
	 * @param list {@code retries}
	 * @param cursor the {@code nextCursor} of the last step
	 * @param securityContext the user
	 * @return the records of this step, or a problem
	 */
	@ReadOperation
	public WebEndpointResponse<?> list(@Selector String id, @Selector String list, @Nullable String cursor,
			@Nullable SecurityContext securityContext) {
		if (!list.equals("retries")) {
			throw new InvalidParameterException("list", list, List.of("retries"));
		}
		Queue queue = Problem.requireQueue(id, this.queues);
		ContentView contents = this.access.contents(queue, securityContext, MAX_CONTENT_LENGTH);
		return step(queue, new Query(LetterFilter.NONE, null, false, true), cursor, contents, contents.newSearch());
	}

	private WebEndpointResponse<Found> step(Queue queue, Query query, @Nullable String cursor, ContentView contents,
			ContentSearch search) {
		LastPage last = LastPage.in(cursor);
		if (last != null) {
			return new WebEndpointResponse<>(
					new Found(List.of(), 0, last.scanned(), last.scanned(), true, null, last.gaps()));
		}
		RecordSearch.Step step = RecordSearch.step(queue, query, SearchProgress.withoutMark(cursor), this.reports,
				this.browser, contents.reader(), (found) -> {
					ShownRecord shown = ShownRecord.of(found, contents);
					return new Hit.Excerpts(shown.key().text(), shown.payload().text(), shown.decoded());
				});
		SearchProgress progress = SearchProgress.of(cursor, step, search);
		Map<Origin, RecordOutcome> outcomes = new RecordOutcomes(this.reports, this.browser).of(queue, step.hits());
		return new WebEndpointResponse<>(new Found(
				step.hits()
					.stream()
					.map((hit) -> FoundRecord.of(hit, contents,
							outcomes.getOrDefault(hit.origin(), RecordOutcome.UNFINISHED), progress))
					.toList(),
				step.matched(), step.scanned(), step.toScan(), progress.isComplete(), progress.nextCursor(),
				progress.gaps()));
	}

	/**
	 * Result of one step.
	 *
	 * @param records at most 50 records of this step: the latest, or those that are due
	 * first
	 * @param matched number of records that this step has found and no earlier step has
	 * counted
	 * @param scanned offsets searched since the start
	 * @param toScan offsets to search in total
	 * @param complete whether the search is over; if it could not compare some records,
	 * only an empty last step says so
	 * @param nextCursor continues it, or {@code null}
	 * @param gaps what cannot be searched, and why
	 */
	public record Found(List<FoundRecord> records, long matched, long scanned, long toScan, boolean complete,
			@Nullable String nextCursor, List<String> gaps) {
	}

	/**
	 * A record that was found, and what has become of it.
	 *
	 * @param position where the queue first read it
	 * @param place where it or its copy is now
	 * @param id its id as its handler sees it, or {@code null} if contents are hidden
	 * @param timestamp its timestamp
	 * @param state its state
	 * @param waitsFor what it waits for, or {@code null}
	 * @param until when that wait ends, or {@code null} if unknown
	 * @param instance the instance that reads its partition, or {@code null}
	 * @param error error of its last attempt, or {@code null}
	 * @param key its key, or {@code null}
	 * @param payload its payload, or {@code null}
	 * @param outcome whether its work was done
	 * @param decoded key and payload as the deserializers read them, or {@code null}
	 * @param fromOtherTopic whether its position is in a deleted topic with that name, or
	 * on another cluster
	 */
	public record FoundRecord(String position, String place, @Nullable String id, Instant timestamp,
			RecordStatus.State state, @Nullable WaitReason waitsFor, @Nullable Instant until, @Nullable String instance,
			@Nullable String error, @Nullable String key, @Nullable String payload, RecordOutcome outcome,
			@Nullable DecodedContent decoded, boolean fromOtherTopic) {

		static FoundRecord of(Hit hit, ContentView contents, RecordOutcome outcome, SearchProgress progress) {
			RecordStatus status = hit.status();
			Hit.Excerpts excerpts = hit.excerpts().get();
			// The search could not read some records, and one of them may be a copy of
			// this record. So it can only say that the record is settled, not that it
			// was processed.
			boolean isInDoubt = status.state() == RecordStatus.State.PROCESSED && progress.hasUnreadable()
					&& outcome.kind() == RecordOutcome.Kind.UNKNOWN;
			return new FoundRecord(hit.position(), hit.foundAt(), contents.shown() ? hit.id() : null, hit.timestamp(),
					isInDoubt ? RecordStatus.State.SETTLED : status.state(), status.waitsFor(), status.until(),
					status.instance(), status.error(), excerpts.key(), excerpts.payload(), outcome, excerpts.decoded(),
					hit.isFromOtherTopic());
		}

	}

}
