package io.queuestarter.internal.actuate.command;

import java.util.LinkedHashMap;
import java.util.Map;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.audit.AuditEvent;
import org.springframework.boot.actuate.audit.listener.AuditApplicationEvent;
import org.springframework.context.ApplicationEventPublisher;

import io.queuestarter.internal.actuate.answer.KeyList;
import io.queuestarter.internal.actuate.answer.KeyPlan;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.jobs.JobListener;
import io.queuestarter.internal.control.jobs.model.JobOptions;
import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.JobView;

/**
 * Publishes Spring Boot audit events for the actions of operators. <em>Thread-safe.</em>
 * <ul>
 * <li>Jobs on dead letters: {@code QUEUE_JOB_STARTED}, {@code QUEUE_JOB_CANCELLED} and
 * {@code QUEUE_JOB_ENDED}.</li>
 * <li>Commands for a queue: {@code QUEUE_PAUSED}, {@code QUEUE_RESUMED}, {@code
 * QUEUE_LIMIT_SET}, {@code QUEUE_LIMIT_RESET}, {@code QUEUE_ALL_RETRIED}, {@code
 * QUEUE_SEARCH_ENDED}, and {@code QUEUE_GIVEN_UP} when paused records are
 * dead-lettered.</li>
 * <li>Commands for a record: {@code QUEUE_RETRIED}, {@code QUEUE_DEAD_LETTERED} and
 * {@code QUEUE_SKIPPED}.</li>
 * <li>Commands for a key: {@code QUEUE_KEY_SKIPPED}, {@code QUEUE_KEY_DEAD_LETTERED} and
 * {@code QUEUE_KEY_CANCELLED}.</li>
 * <li>Commands for a tenant: {@code QUEUE_TENANT_}, followed by {@code PAUSED}, {@code
 * RESUMED}, {@code LIMIT_SET}, {@code LIMIT_RESET}, {@code SKIPPED}, {@code
 * DEAD_LETTERED} or {@code CANCELLED}.</li>
 * </ul>
 *
 * @param publisher publishes the events
 */
public record QueueAudit(ApplicationEventPublisher publisher) implements JobListener {

	@Override
	public void started(JobView job, JobRequest request) {
		Map<String, @Nullable Object> data = dataOf(job);
		if (request.options().ignoresListener()) {
			data.put(JobOptions.IGNORE_LISTENER, true);
		}
		if (request.options().ignoresMaxMerges()) {
			data.put(JobOptions.IGNORE_MAX_MERGES, true);
		}
		if (request.options().beforeWaiting()) {
			data.put(JobOptions.BEFORE_WAITING, true);
		}
		if (request.options().includesSuperseded()) {
			data.put(JobOptions.INCLUDE_SUPERSEDED, true);
		}
		publish("QUEUE_JOB_STARTED", job.by(), data);
	}

	@Override
	public void cancelled(JobView job, String by) {
		publish("QUEUE_JOB_CANCELLED", by, dataOf(job));
	}

	@Override
	public void ended(JobView job) {
		publish("QUEUE_JOB_ENDED", job.by(), dataOf(job));
	}

	void publishGiveUp(String queue, int records, String by, @Nullable String reason) {
		publish("QUEUE_GIVEN_UP", by, dataOf("queue", queue, "records", records, "reason", reason));
	}

	void publishCommand(String type, String queue, String target, String by, @Nullable String reason,
			@Nullable String duration) {
		publish(type, by, dataOf("queue", queue, "target", target.isEmpty() ? null : target, "reason", reason,
				"duration", duration));
	}

	/**
	 * Has the tenant, because the operator has typed it, and the event is void without.
	 */
	void publishTenantCommand(String type, String queue, String tenant, @Nullable String rate,
			QueueCommands.Request request) {
		publish(type, request.by(), dataOf("queue", queue, "tenant", Text.oneLine(tenant), "value", rate, "reason",
				request.reason(), "duration", request.duration()));
	}

	/** If the count of the plan has timed out, its records are only a lower bound. */
	void publishTenantAction(String type, String queue, String tenant, KeyPlan plan, boolean isLowerBound,
			QueueCommands.Request request) {
		publish(type, request.by(), dataOf("queue", queue, "tenant", Text.oneLine(tenant), "records", plan.records(),
				"estimated", plan.estimated(), "atLeast", isLowerBound, "reason", request.reason()));
	}

	/** Leaves out the key, because audit events have other readers than payloads. */
	void publishKeyAction(String type, String queue, KeyPlan plan, Command command) {
		String target = (plan.partition() != null)
				? plan.partition() + "@" + plan.firstOffset() + "-" + plan.lastOffset()
				: KeyList.KeyAction.FAILING_KEYS;
		publish(type, command.by(), dataOf("queue", queue, "target", target, "keys", plan.keys(), "records",
				plan.records(), "estimated", plan.estimated(), "reason", command.reason()));
	}

	/**
	 * Publishes the change of a limit. A null value means that the configured limit
	 * applies again.
	 */
	void publishLimitChange(String queue, String setting, @Nullable String value, QueueCommands.Request request) {
		publish((value != null) ? "QUEUE_LIMIT_SET" : "QUEUE_LIMIT_RESET", request.by(),
				dataOf("queue", queue, "setting", setting, "value", value, "target", request.target(), "reason",
						request.reason(), "duration", request.duration()));
	}

	private static Map<String, @Nullable Object> dataOf(JobView job) {
		// Applications log these events, and a filter may have any text.
		Map<String, Object> filter = new LinkedHashMap<>(job.filter());
		filter.replaceAll((name, value) -> (value instanceof String text)
				? Text.oneLine(Text.shortened(text, JobView.MAX_CONDITION_LENGTH)) : value);
		return dataOf("job", job.id(), "queue", job.queue(), "action", job.action().name(), "filter", filter, "status",
				job.status().name(), "moved", job.moved(), "failedAgain", job.failedAgain(), "skipped", job.skipped(),
				"failed", job.failed(), "target", job.target(), "reason", job.reason(), "edited", job.edited(),
				"lastError", job.lastError());
	}

	private void publish(String type, @Nullable String by, Map<String, @Nullable Object> data) {
		this.publisher.publishEvent(new AuditApplicationEvent(new AuditEvent((by != null) ? by : "", type, data)));
	}

	/** Takes alternating names and values, and leaves out null values. */
	private static Map<String, @Nullable Object> dataOf(@Nullable Object... parts) {
		Map<String, @Nullable Object> data = new LinkedHashMap<>();
		for (int index = 0; index < parts.length; index += 2) {
			if (parts[index + 1] != null) {
				data.put(String.valueOf(parts[index]), parts[index + 1]);
			}
		}
		return data;
	}

}
