package io.queuestarter.actuate;

import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.FilteredEndpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.lang.Nullable;
import org.springframework.util.StringUtils;

import io.queuestarter.internal.actuate.answer.CommandResult;
import io.queuestarter.internal.actuate.answer.KeyList;
import io.queuestarter.internal.actuate.answer.PartitionRecords;
import io.queuestarter.internal.actuate.answer.Problem;
import io.queuestarter.internal.actuate.answer.ProblemException;
import io.queuestarter.internal.actuate.answer.QueueDetail;
import io.queuestarter.internal.actuate.answer.QueueSummary;
import io.queuestarter.internal.actuate.answer.RecordActions;
import io.queuestarter.internal.actuate.answer.TenantList;
import io.queuestarter.internal.actuate.command.DeadLetterActions;
import io.queuestarter.internal.actuate.command.GroupCommands;
import io.queuestarter.internal.actuate.command.KeyActions;
import io.queuestarter.internal.actuate.command.QueueAudit;
import io.queuestarter.internal.actuate.command.QueueCommands;
import io.queuestarter.internal.actuate.command.TenantActions;
import io.queuestarter.internal.actuate.content.ContentView;
import io.queuestarter.internal.actuate.content.GroupContents;
import io.queuestarter.internal.actuate.content.TenantNames;
import io.queuestarter.internal.actuate.content.TypedKey;
import io.queuestarter.internal.actuate.content.UnseenTenant;
import io.queuestarter.internal.actuate.guard.NotOnCloudFoundry;
import io.queuestarter.internal.actuate.guard.OperationGuard;
import io.queuestarter.internal.actuate.guard.PayloadAccess;
import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.control.browse.scan.RecordLookup;
import io.queuestarter.internal.control.browse.search.ContentReader;
import io.queuestarter.internal.control.browse.search.InvalidParameterException;
import io.queuestarter.internal.control.commands.TenantCommand;
import io.queuestarter.internal.control.topics.GroupPartition;
import io.queuestarter.internal.engine.consumer.snapshot.KeyPlace;
import io.queuestarter.internal.engine.consumer.snapshot.KeyQuestion;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.spring.outbox.OutboxStatus;
import io.queuestarter.internal.spring.outbox.OutboxWatch;
import io.queuestarter.internal.view.observe.DeadLetterWatch;
import io.queuestarter.internal.view.observe.Doctor;
import io.queuestarter.internal.view.report.Reports;
import io.queuestarter.internal.view.report.status.Keys;
import io.queuestarter.internal.view.report.status.TenantStatus;
import io.queuestarter.internal.view.report.verdict.Group;
import io.queuestarter.internal.view.report.verdict.GroupSummary;
import io.queuestarter.internal.view.report.verdict.GroupTenants;
import io.queuestarter.internal.view.report.verdict.KeyVerdict;
import io.queuestarter.internal.view.report.verdict.TenantVerdict;

/**
 * Endpoint {@code queues}: shows the queues, their partitions and their unfinished
 * records, and takes commands such as a pause or a new limit. Fields called {@code all}
 * cover all instances; for them, a request waits up to two seconds for the broker.
 */
@Endpoint(id = "queues", defaultAccess = Access.READ_ONLY)
@FilteredEndpoint(NotOnCloudFoundry.class)
public class QueuesEndpoint {

	private static final String INSTANCE = ManagementFactory.getRuntimeMXBean().getName();

	/** Maximum length of a key or payload, in characters. */
	private static final int MAX_CONTENT_LENGTH = 200;

	private final Queues queues;

	private final Doctor doctor;

	private final DeadLetterWatch deadLetters;

	private final QueueCommands commands;

	private final KeyActions keyActions;

	private final TenantActions tenantActions;

	private final RecordLookup lookup;

	private final TenantNames tenantNames = new TenantNames();

	private final PayloadAccess access;

	private final Reports reports;

	private final @Nullable OutboxWatch outbox;

	/**
	 * Creates the endpoint.
	 * @param queues the queues
	 * @param doctor provides the findings
	 * @param deadLetters provides the counts of unresolved dead letters
	 * @param audit publishes audit events
	 * @param access who may see keys and payloads
	 * @param reports the reports of all instances
	 * @param browser reads the records of other instances
	 * @param outbox has the state of the outbox, or {@code null} without one
	 */
	public QueuesEndpoint(Queues queues, Doctor doctor, DeadLetterWatch deadLetters, QueueAudit audit,
			PayloadAccess access, Reports reports, DeadLetterBrowser browser, @Nullable OutboxWatch outbox) {
		this.outbox = outbox;
		this.reports = reports;
		this.queues = queues;
		this.doctor = doctor;
		this.deadLetters = deadLetters;
		this.commands = new QueueCommands(audit, new GroupCommands(reports));
		this.access = access;
		this.keyActions = new KeyActions(audit, reports, browser);
		this.tenantActions = new TenantActions(audit, reports);
		this.lookup = browser.records();
	}

	/**
	 * Lists the queues of this instance.
	 * @return one summary per queue
	 */
	@ReadOperation
	public QueueList list() {
		List<Queue> all = List.copyOf(this.queues.all());
		List<Group> groups = this.reports.of(all);
		Deadline deadline = this.lookup.deadline();
		return new QueueList(INSTANCE, "instance",
				IntStream.range(0, all.size())
					.mapToObj((index) -> summary(all.get(index), groups.get(index), deadline))
					.toList(),
				(this.outbox != null) ? this.outbox.status() : null);
	}

	/**
	 * Shows one queue in detail.
	 * @param id id of the queue
	 * @param group {@code true} to ask the broker for all partitions of the consumer
	 * group
	 * @return the queue, or {@code null} if it does not exist
	 */
	@ReadOperation
	public @Nullable QueueDetail detail(@Selector String id, @Nullable Boolean group) {
		return this.queues.find(id)
			.map((queue) -> detail(queue, Boolean.TRUE.equals(group)
					? GroupPartition.all(queue.cluster(), queue.group(), queue.topics().sidePartitions()) : null, null))
			.orElse(null);
	}

	/**
	 * Shows the polled and unsettled records of a partition. Four other names select
	 * other views of the queue.
	 * @param id id of the queue
	 * @param partition name of the partition, such as {@code trips-0}; or {@code keys}
	 * for the keys that wait, {@code tenants} for the worst tenants, {@code history} for
	 * the last hour, or {@code access} for what the user may see
	 * @param securityContext the user
	 * @param name with {@code tenants}, the one tenant to show; empty for the records
	 * without a tenant. With {@code keys}, the one key to show
	 * @param after with {@code keys}, shows a page of all failing keys: {@code start}, or
	 * the {@code next} of the page before
	 * @return the {@link PartitionRecords} or the other view; {@code null} if the queue
	 * does not exist, or no instance reports on the partition
	 */
	@ReadOperation
	public @Nullable Object records(@Selector String id, @Selector String partition,
			@Nullable SecurityContext securityContext, @Nullable String name, @Nullable String after) {
		Queue queue = this.queues.find(id).orElse(null);
		if (queue == null) {
			return null;
		}
		ContentView contents = this.access.contents(queue, securityContext, MAX_CONTENT_LENGTH);
		if (StringUtils.hasLength(name) && !partition.equals("tenants") && !partition.equals("keys")) {
			throw new InvalidParameterException("name", name,
					List.of("omit it unless the path ends in /tenants or /keys"));
		}
		if (StringUtils.hasLength(after) && (!partition.equals("keys") || StringUtils.hasLength(name))) {
			throw new InvalidParameterException("after", after,
					List.of("omit it unless the path ends in /keys, and there is no name"));
		}
		return switch (partition) {
			case "access" ->
				new ContentRights(this.access.isShownTo(securityContext), this.access.maySearchKeys(securityContext),
						securityContext == null || securityContext.getPrincipal() == null);
			case "history" -> this.reports.history(queue);
			case "tenants" -> (name != null) ? tenant(queue, name, contents, securityContext)
					: TenantList.worst(contentsOnAll(queue, contents), this.tenantNames);
			case "keys" ->
				StringUtils.hasLength(name) ? key(queue, name, contents, securityContext) : StringUtils.hasLength(after)
						? failingKeys(queue, after, contents) : KeyList.of(queue, contentsOnAll(queue, contents));
			default -> PartitionRecords.of(queue, partition, contentsOnAll(queue, contents));
		};
	}

	private KeyList failingKeys(Queue queue, String after, ContentView contents) {
		KeyPlace place = KeyPlace.parse(after);
		if (place == null) {
			throw new InvalidParameterException("after", after, List.of("start", "the 'next' of the page before"));
		}
		return keys(queue, new KeyQuestion.FailingAfter(place), contents);
	}

	private KeyList key(Queue queue, String name, ContentView contents, @Nullable SecurityContext user) {
		this.access.requireKeyLookup(user);
		if (!RecordActions.isByKey(queue)) {
			throw new InvalidParameterException("name", name,
					List.of("omit it, because the queue has no order by key; endpoint queuesearch finds any key"));
		}
		TypedKey typed = new TypedKey(queue, new ContentReader(queue), name);
		KeyList found = keys(queue, KeyQuestion.Named.of(Keys.saltOf(queue), typed.candidates()), contents);
		if (found.keys().isEmpty() && !typed.isCertain()) {
			throw new ProblemException("queue/key-not-text", "Key cannot be looked up", 400,
					"The keys of queue '" + queue.id() + "' are no text, and this name is no whole number that"
							+ " their deserializer reads. So it is unknown whether that key has unfinished records.",
					"List the failing keys with after=start, or search for the key at endpoint queuesearch.");
		}
		return found;
	}

	private KeyList keys(Queue queue, KeyQuestion question, ContentView contents) {
		Group group = this.reports.withKeys(queue, question);
		return KeyList.answering(question,
				new GroupContents(queue, group, contents, this.lookup, this.lookup.deadline()));
	}

	private TenantList tenant(Queue queue, String given, ContentView contents, @Nullable SecurityContext user) {
		this.access.requireTenantNames(user);
		if (queue.engines().stream().allMatch((lane) -> lane.settings().properties().sharingHeader() == null)) {
			throw new InvalidParameterException("name", given,
					List.of("omit it, or set dispatch.tenant-header, without which the queue has no tenants"));
		}
		String name = LenientHeaders.unquoted(given);
		Group group = this.reports.withTenant(queue, TenantStatus.idOf(queue, name));
		return TenantList.named(name, new GroupContents(queue, group, contents, this.lookup, this.lookup.deadline()));
	}

	/**
	 * Shows how a new limit would be understood, and changes nothing.
	 * @param id id of the queue
	 * @param setting name of the limit
	 * @param view {@code preview}
	 * @param value the value as it was typed
	 * @return the value as it would be stored, or a problem
	 */
	@ReadOperation
	public WebEndpointResponse<?> preview(@Selector String id, @Selector String setting, @Selector String view,
			@Nullable String value) {
		if (!view.equals("preview")) {
			throw new InvalidParameterException("view", view, List.of("preview"));
		}
		Queue queue = Problem.requireQueue(id, this.queues);
		return new WebEndpointResponse<>(new Preview(QueueCommands.previewValue(queue, setting, value)));
	}

	/**
	 * Sends a command to a queue, on all instances of its consumer group.
	 * @param id id of the queue
	 * @param action {@code pause}, {@code resume}, {@code retry}, {@code dead-letter} or
	 * {@code skip}; {@code retry-all} or {@code end-search}; or {@code skip-key},
	 * {@code dead-letter-key}, {@code skip-failing-keys},
	 * {@code dead-letter-failing-keys} or {@code cancel-key}; or {@code skip-tenant},
	 * {@code dead-letter-tenant} or {@code cancel-tenant}
	 * @param target the lane or partition to pause or resume, or the record to retry,
	 * dead-letter or skip, or the first record of a key; none for the whole queue
	 * @param duration after this time a pause ends by itself, such as {@code 15m}
	 * @param reason reason for the audit trail; required except for {@code resume} and
	 * plans
	 * @param securityContext the user
	 * @param planId id of the plan that an action on a key or tenant executes
	 * @param tenant the tenant to pause, resume, skip or dead-letter, in place of a
	 * target; empty for the records without a tenant
	 * @return the queue, or a problem
	 */
	@WriteOperation
	public WebEndpointResponse<?> act(@Selector String id, @Nullable String action, @Nullable String target,
			@Nullable String duration, @Nullable String reason, @Nullable SecurityContext securityContext,
			@Nullable String planId, @Nullable String tenant) {

		Queue queue = Problem.requireQueue(id, this.queues);
		QueueCommands.Request request = new QueueCommands.Request(target, duration, reason,
				DeadLetterActions.nameOf(securityContext));

		if (tenant != null || (action != null && TenantActions.NAMES.contains(action))) {
			WebEndpointResponse<CommandResult> result = this.tenantActions.execute(queue, action, tenant, planId,
					request);
			boolean begins = !StringUtils.hasText(planId) && TenantActions.beginsSomething(action);
			return withDetail(queue, (tenant != null && begins)
					? new WebEndpointResponse<>(checked(queue, tenant, Objects.requireNonNull(result.getBody())))
					: result);
		}
		if (action != null && KeyActions.NAMES.contains(action)) {
			return withDetail(queue, this.keyActions.execute(queue, action, planId, request,
					this.access.contents(queue, securityContext, MAX_CONTENT_LENGTH)));
		}
		if (StringUtils.hasText(planId)) {
			throw new InvalidParameterException("planId", planId,
					List.of("omit it unless the action skips or dead-letters keys or a tenant"));
		}
		return withDetail(queue, this.commands.execute(queue, action, request));
	}

	private WebEndpointResponse<QueueDetail> withDetail(Queue queue, WebEndpointResponse<CommandResult> result) {
		return new WebEndpointResponse<>(detail(queue, null, result.getBody()), result.getStatus());
	}

	/**
	 * Changes a limit of a queue, on all instances of its consumer group.
	 * @param id id of the queue
	 * @param setting {@code max-in-flight}, {@code rate}, {@code timeout} or {@code
	 * fresh-first}
	 * @param value the new value, or {@code configured} to end the change
	 * @param target a lane, if the change is not for the whole queue
	 * @param duration after this time the change ends by itself, such as {@code 1h}
	 * @param reason reason for the audit trail; required for a new value
	 * @param securityContext the user
	 * @param tenant the tenant whose rate changes, in place of a target
	 * @return the queue, or a problem
	 */
	@WriteOperation
	public WebEndpointResponse<?> limit(@Selector String id, @Selector String setting, @Nullable String value,
			@Nullable String target, @Nullable String duration, @Nullable String reason,
			@Nullable SecurityContext securityContext, @Nullable String tenant) {
		Queue queue = Problem.requireQueue(id, this.queues);
		QueueCommands.checkFreshFirst(queue, setting);
		QueueCommands.Request request = new QueueCommands.Request(target, duration, reason,
				DeadLetterActions.nameOf(securityContext));
		CommandResult result = (tenant != null) ? this.tenantActions.changeRate(queue, setting, tenant, value, request)
				: this.commands.changeLimit(queue, setting, value, request);
		boolean begins = !QueueCommands.CONFIGURED.equalsIgnoreCase(Objects.toString(value, "").trim());
		return new WebEndpointResponse<>(
				detail(queue, null, (tenant != null && begins) ? checked(queue, tenant, result) : result));
	}

	/** A command may name a tenant in advance, but more often the name is wrong. */
	private CommandResult checked(Queue queue, String tenant, CommandResult result) {
		GroupContents contents = contentsOnAll(queue,
				this.access.contents(queue, OperationGuard.currentUser(), MAX_CONTENT_LENGTH));
		return new CommandResult(result.carriedOut(),
				UnseenTenant.warning(TenantCommand.nameOf(tenant), contents) + result.detail(), result.plan());
	}

	private QueueDetail detail(Queue queue, @Nullable List<GroupPartition> partitions,
			@Nullable CommandResult command) {
		Group group = this.reports.of(queue);
		return QueueDetail.of(queue, summary(queue, group, this.lookup.deadline()), this.doctor.findings(queue),
				partitions, group, command,
				this.access.contents(queue, OperationGuard.currentUser(), MAX_CONTENT_LENGTH));
	}

	private QueueSummary summary(Queue queue, Group group, Deadline deadline) {
		SecurityContext user = OperationGuard.currentUser();
		GroupContents contents = new GroupContents(queue, group, this.access.contents(queue, user, MAX_CONTENT_LENGTH),
				this.lookup, deadline);
		GroupSummary all = GroupSummary.of(queue, new TenantVerdict(GroupTenants.of(group, queue),
				(tenant) -> this.tenantNames.inVerdict(tenant, contents)));
		if (queue.settings().properties().isOrdered() && this.access.isShownTo(user)) {
			all = all.with(new KeyVerdict(group, contents).addTo(all.verdict(), all.load().backlog()));
		}
		return QueueSummary.of(queue, this.deadLetters.depth(queue), all);
	}

	private GroupContents contentsOnAll(Queue queue, ContentView contents) {
		return new GroupContents(queue, this.reports.of(queue), contents, this.lookup, this.lookup.deadline());
	}

	/**
	 * Response of the list.
	 *
	 * @param instance name of this instance
	 * @param scope always {@code instance}: except for {@code all}, the data covers this
	 * instance only
	 * @param queues the queues
	 * @param outbox the outbox of the service, or {@code null} without one
	 */
	public record QueueList(String instance, String scope, List<QueueSummary> queues, @Nullable OutboxStatus outbox) {

	}

	/**
	 * What the user may learn about the content of records.
	 *
	 * @param payloads whether keys, headers and payloads are shown
	 * @param keyLookup whether records can be found by their whole key
	 * @param anonymous whether the request has no login
	 */
	public record ContentRights(boolean payloads, boolean keyLookup, boolean anonymous) {
	}

	/**
	 * A limit as it was understood.
	 *
	 * @param value a number, a duration in the format of ISO 8601, {@code off} or
	 * {@code configured}
	 */
	public record Preview(String value) {
	}

}
