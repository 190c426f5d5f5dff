package io.queuestarter.internal.view.report.status;

import java.util.LinkedHashMap;
import java.util.Map;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.consumer.snapshot.OpenRecord;
import io.queuestarter.internal.engine.delivery.ErrorMessage;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Chooses the exception messages for a report. They are the only part of it that may
 * quote a record, so they leave the instance only as the {@link MessagePolicy} allows.
 * <em>Not thread-safe.</em>
 */
public final class ReportedMessages {

	private static final int MAX_MESSAGES = 60;

	private final Queue queue;

	private final boolean staysHere;

	private final @Nullable MessagePolicy policy;

	private final Map<String, ErrorMessage> byPosition = new LinkedHashMap<>();

	/**
	 * Creates an empty choice.
	 * @param staysHere whether the report is for this instance only
	 * @param policy {@code null} while it is unknown; no message leaves then
	 */
	public ReportedMessages(Queue queue, boolean staysHere, @Nullable MessagePolicy policy) {
		this.policy = policy;
		this.queue = queue;
		this.staysHere = staysHere;
	}

	public void add(TopicPartition partition, OpenRecord record) {
		ErrorMessage message = record.message();
		if (message == null || this.byPosition.size() >= MAX_MESSAGES) {
			return;
		}
		ErrorMessage reported = this.staysHere ? message
				: (this.policy != null) ? this.policy.toReport(this.queue, record.lane(), message) : null;
		if (reported != null) {
			this.byPosition.put(partition + "@" + record.offset(), reported);
		}
	}

	public Map<String, ErrorMessage> byPosition() {
		return this.byPosition;
	}

}
