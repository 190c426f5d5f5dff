package io.queuestarter.internal.view.report.status;

import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

import io.queuestarter.QueuePayloadMask;
import io.queuestarter.internal.base.log.Masks;
import io.queuestarter.internal.engine.delivery.ErrorMessage;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.setting.QueueProperties;

/**
 * Decides whether an exception message goes to the report topic, and masks it. It may
 * quote a record, and stays there for a week. The names of tenants follow the same rule.
 * <em>Thread-safe.</em>
 */
public final class MessagePolicy {

	private final boolean canBeShown;

	private final List<QueuePayloadMask> masks;

	/** Ids of the queues whose masks have failed. Only the first failure is a warning. */
	private final Set<String> failedMasks = ConcurrentHashMap.newKeySet();

	/**
	 * Creates the policy of an application.
	 * @param canBeShown whether its endpoints show messages to anybody, which is the
	 * default of {@code reports.exception-messages}
	 */
	public MessagePolicy(boolean canBeShown, List<QueuePayloadMask> masks) {
		this.canBeShown = canBeShown;
		this.masks = masks;
	}

	/** Returns the message as it may leave this instance, or null if it may not. */
	@Nullable ErrorMessage toReport(Queue queue, String lane, ErrorMessage message) {
		if (!mayLeave(queue, lane)) {
			return null;
		}
		if (message.isCut()) {
			return this.masks.isEmpty() ? message : ErrorMessage.HIDDEN;
		}
		String masked = new Masks(queue.id(), this.masks).apply("exception", message.text(),
				this.failedMasks.contains(queue.id()) ? Level.DEBUG : Level.WARN);
		if (masked == null) {
			this.failedMasks.add(queue.id());
			return ErrorMessage.HIDDEN;
		}
		// An unchanged text still passes the masks of the instance that shows it.
		return masked.equals(message.text()) ? message : new ErrorMessage(masked, false, true);
	}

	/** Returns the name of a tenant as it may leave this instance, or null. */
	@Nullable String tenantToReport(Queue queue, String header, String name) {
		return queue.engines().stream().allMatch((engine) -> mayLeave(queue, engine.lane()))
				? new Masks(queue.id(), this.masks).apply("header:" + header, name, Level.DEBUG) : null;
	}

	private boolean mayLeave(Queue queue, String lane) {
		QueueProperties ofQueue = queue.settings().properties();
		return Objects.requireNonNullElse(ofQueue.reports().exceptionMessages(), this.canBeShown)
				&& ofQueue.dlq().exceptionDetails()
				&& queue.engines()
					.stream()
					.anyMatch((engine) -> engine.lane().equals(lane)
							&& engine.settings().properties().dlq().exceptionDetails());
	}

}
