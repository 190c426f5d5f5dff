package io.queuestarter.internal.view.report.status;

import java.util.LinkedHashMap;
import java.util.Map;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.engine.consumer.snapshot.OpenRecord;
import io.queuestarter.internal.engine.delivery.ErrorMessage;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.setting.QueueProperties;

/**
 * Chooses the exception messages for a report. They are the only part of it that may
 * quote a record, so they leave the instance only with
 * {@code reports.exception-messages}. <em>Not thread-safe.</em>
 */
public final class ReportedMessages {

	private static final int MAX_MESSAGES = 60;

	private final Queue queue;

	private final boolean staysHere;

	private final Map<String, ErrorMessage> byPosition = new LinkedHashMap<>();

	/**
	 * Creates an empty choice.
	 * @param staysHere whether the report is for this instance only
	 */
	public ReportedMessages(Queue queue, boolean staysHere) {
		this.queue = queue;
		this.staysHere = staysHere;
	}

	public void add(TopicPartition partition, OpenRecord record) {
		ErrorMessage message = record.message();
		if (message != null && this.byPosition.size() < MAX_MESSAGES && (this.staysHere || mayLeave(record.lane()))) {
			this.byPosition.put(partition + "@" + record.offset(), message);
		}
	}

	private boolean mayLeave(String lane) {
		QueueProperties ofQueue = this.queue.settings().properties();
		return ofQueue.reports().exceptionMessages() && ofQueue.dlq().exceptionDetails() && this.queue.engines()
			.stream()
			.anyMatch(
					(engine) -> engine.lane().equals(lane) && engine.settings().properties().dlq().exceptionDetails());
	}

	public Map<String, ErrorMessage> byPosition() {
		return this.byPosition;
	}

}
