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
 * </ul>
 */
public final class QueueAudit implements JobListener {

	private final ApplicationEventPublisher publisher;

	/**
	 * Creates an audit trail.
	 * @param publisher publishes the events
	 */
	public QueueAudit(ApplicationEventPublisher publisher) {
		this.publisher = publisher;
	}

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
		Map<String, @Nullable Object> data = new LinkedHashMap<>();
		data.put("queue", queue);
		data.put("records", records);
		putIfKnown(data, "reason", reason);
		this.publisher.publishEvent(new AuditApplicationEvent(new AuditEvent(by, "QUEUE_GIVEN_UP", data)));
	}

	void publishCommand(String type, String queue, String target, String by, @Nullable String reason,
			@Nullable String duration) {
		Map<String, @Nullable Object> data = new LinkedHashMap<>();
		data.put("queue", queue);
		putIfKnown(data, "target", target.isEmpty() ? null : target);
		putIfKnown(data, "reason", reason);
		putIfKnown(data, "duration", duration);
		this.publisher.publishEvent(new AuditApplicationEvent(new AuditEvent(by, type, data)));
	}

	/** Leaves out the key, because audit events have other readers than payloads. */
	void publishKeyAction(String type, String queue, KeyPlan plan, Command command) {
		Map<String, @Nullable Object> data = new LinkedHashMap<>();
		data.put("queue", queue);
		data.put("target",
				(plan.partition() != null) ? plan.partition() + "@" + plan.firstOffset() + "-" + plan.lastOffset()
						: KeyList.KeyAction.FAILING_KEYS);
		data.put("keys", plan.keys());
		data.put("records", plan.records());
		data.put("estimated", plan.estimated());
		data.put("reason", command.reason());
		publish(type, command.by(), data);
	}

	/**
	 * Publishes the change of a limit. A null value means that the configured limit
	 * applies again.
	 */
	void publishLimitChange(String queue, String setting, @Nullable String value, QueueCommands.Request request) {
		Map<String, @Nullable Object> data = new LinkedHashMap<>();
		data.put("queue", queue);
		data.put("setting", setting);
		putIfKnown(data, "value", value);
		putIfKnown(data, "target", request.target());
		putIfKnown(data, "reason", request.reason());
		putIfKnown(data, "duration", request.duration());
		this.publisher.publishEvent(new AuditApplicationEvent(
				new AuditEvent(request.by(), (value != null) ? "QUEUE_LIMIT_SET" : "QUEUE_LIMIT_RESET", data)));
	}

	private static Map<String, @Nullable Object> dataOf(JobView job) {
		Map<String, @Nullable Object> data = new LinkedHashMap<>();
		data.put("job", job.id());
		data.put("queue", job.queue());
		data.put("action", job.action().name());
		// Applications log these events, and a filter may have any text.
		Map<String, Object> filter = new LinkedHashMap<>(job.filter());
		filter.replaceAll((name, value) -> (value instanceof String text)
				? Text.oneLine(Text.shortened(text, JobView.MAX_CONDITION_LENGTH)) : value);
		data.put("filter", filter);
		data.put("status", job.status().name());
		data.put("moved", job.moved());
		data.put("failedAgain", job.failedAgain());
		data.put("skipped", job.skipped());
		data.put("failed", job.failed());
		putIfKnown(data, "target", job.target());
		putIfKnown(data, "reason", job.reason());
		putIfKnown(data, "edited", job.edited());
		putIfKnown(data, "lastError", job.lastError());
		return data;
	}

	private void publish(String type, @Nullable String by, Map<String, @Nullable Object> data) {
		this.publisher.publishEvent(new AuditApplicationEvent(new AuditEvent((by != null) ? by : "", type, data)));
	}

	private static void putIfKnown(Map<String, @Nullable Object> data, String name, @Nullable Object value) {
		if (value != null) {
			data.put(name, value);
		}
	}

}
