package io.queuestarter.internal.view.report.status;

import java.util.LinkedHashMap;
import java.util.Map;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.consumer.snapshot.KeyView;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecord;
import io.queuestarter.internal.engine.delivery.ErrorMessage;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.settle.TenantFailures;

/**
 * Chooses the exception messages for a report. Beside the names of tenants, they are the
 * only part of it that may quote a record, so they leave the instance only as the
 * {@link MessagePolicy} allows. <em>Not thread-safe.</em>
 */
public final class ReportedMessages {

	private static final int MAX_MESSAGES = 60;

	/** Tenants have further room, and those that an operator looks for need none. */
	private static final int MAX_OF_TENANTS = 20;

	private final Queue queue;

	private final boolean staysHere;

	private final @Nullable MessagePolicy policy;

	private final Map<String, ErrorMessage> byPosition = new LinkedHashMap<>();

	private int ofTenants;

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
		if (message != null && this.byPosition.size() < MAX_MESSAGES) {
			put(partition + "@" + record.offset(), record.lane(), message);
		}
	}

	/**
	 * Adds the message of a key that an operator looks for. Call it after the other
	 * records were added, which would otherwise have less room.
	 */
	public void addWanted(KeyView key) {
		ErrorMessage message = key.first().message();
		if (message != null) {
			put(key.partition() + "@" + key.first().offset(), key.first().lane(), message);
		}
	}

	/** Call it after the records were added, which would otherwise have less room. */
	void addOfTenant(TenantFailures.Last failure, String lane, boolean isWanted) {
		if (isWanted || this.ofTenants++ < MAX_OF_TENANTS) {
			put(failure.position(), lane, failure.message());
		}
	}

	private void put(String position, String lane, ErrorMessage message) {
		ErrorMessage reported = this.staysHere ? message
				: (this.policy != null) ? this.policy.toReport(this.queue, lane, message) : null;
		if (reported != null) {
			this.byPosition.put(position, reported);
		}
	}

	/** The name of a tenant as the report may have it. */
	public String tenant(String header, String name) {
		String reported = this.staysHere ? name
				: (this.policy != null) ? this.policy.tenantToReport(this.queue, header, name) : null;
		return (reported != null) ? reported : "***";
	}

	public Map<String, ErrorMessage> byPosition() {
		return this.byPosition;
	}

}
