package io.queuestarter.autoconfigure;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.NestedConfigurationProperty;
import org.springframework.boot.context.properties.bind.DefaultValue;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.control.browse.search.SearchSettings;
import io.queuestarter.internal.control.jobs.model.MergeRules;
import io.queuestarter.internal.view.observe.DoctorSettings;
import io.queuestarter.setting.QueueProperties;

/**
 * Properties of all queues. Unknown keys fail startup.
 *
 * @param enabled Whether QueueListener methods run. With 'false', startup fails while any
 * such method remains.
 * @param adopt Ids of the KafkaListener methods that run as queues, or "*" for all that
 * can.
 * @param defaults Default settings of all queues. The annotation and
 * 'kafka-queue.listeners' override them.
 * @param listeners Settings by queue id. They override the annotation and the defaults.
 * An id with other characters than letters, digits and '-' needs brackets: "[orders.v1]".
 * @param doctor Health checks of queues.
 * @param dlq Access to dead letters, and limits for searching and merging them.
 * @param inbox Table of processed records, for queues with an inbox.
 * @param outbox Table of records that are sent with a transaction.
 * @param send Records that QueueTemplate and QueueOutbox send.
 * @param metrics Sampling of meters.
 * @param mdc Logging context of handlers.
 * @param propagation Headers of records sent by handlers.
 * @param security Roles that may use the endpoints and the page.
 * @param compatibility Behaviour of plain listeners that queues can give up.
 */
@ConfigurationProperties(prefix = "kafka-queue", ignoreUnknownFields = false)
public record KafkaQueueProperties(@DefaultValue("true") boolean enabled, @DefaultValue List<String> adopt,
		@NestedConfigurationProperty @Nullable QueueProperties defaults,
		@DefaultValue Map<String, QueueProperties> listeners, @DefaultValue Doctor doctor, @DefaultValue Dlq dlq,
		@DefaultValue Inbox inbox, @DefaultValue Outbox outbox, @DefaultValue Send send, @DefaultValue Metrics metrics,
		@DefaultValue Mdc mdc, @DefaultValue Propagation propagation, @DefaultValue Security security,
		@DefaultValue Compatibility compatibility) {

	/** Whether any queue has lanes. */
	boolean hasLanes() {
		return Stream.concat(Stream.ofNullable(this.defaults), this.listeners.values().stream())
			.map(QueueProperties::lanes)
			.anyMatch((lanes) -> lanes != null && lanes.header() != null);
	}

	private static void require(boolean condition, String key, Object value, String action) {
		if (!condition) {
			throw new QueueConfigurationException("kafka-queue." + key + " is " + value + ".", action);
		}
	}

	/**
	 * Health checks of queues.
	 *
	 * @param interval Time between two health checks.
	 * @param retentionShare Age at which an unsettled record is reported, as a share of
	 * the topic's retention. Must be above 0 and at most 1.
	 * @param commitsFailing Time without a successful commit after which failing commits
	 * are reported.
	 * @param watermarkStuck Time without progress after which a partition with lag is
	 * reported.
	 */
	public record Doctor(@DefaultValue("30s") Duration interval, @DefaultValue("0.75") double retentionShare,
			@DefaultValue("1m") Duration commitsFailing, @DefaultValue("5m") Duration watermarkStuck) {

		DoctorSettings settings() {
			require(!this.interval.isNegative() && !this.interval.isZero(), "doctor.interval", this.interval,
					"Set a duration above 0.");
			require(this.retentionShare > 0 && this.retentionShare <= 1, "doctor.retention-share", this.retentionShare,
					"Set a number above 0 and at most 1.");
			require(!this.commitsFailing.isNegative(), "doctor.commits-failing", this.commitsFailing,
					"Set a duration of 0 or more.");
			require(!this.watermarkStuck.isNegative(), "doctor.watermark-stuck", this.watermarkStuck,
					"Set a duration of 0 or more.");
			return new DoctorSettings(this.interval, this.retentionShare, this.commitsFailing, this.watermarkStuck);
		}

	}

	/**
	 * Access to dead letters, and limits for searching and merging them.
	 *
	 * @param showPayloads Visibility of payloads, keys, headers and exception messages of
	 * dead letters, and of payloads and keys of unfinished records: 'never',
	 * 'when-authorized' or 'always'.
	 * @param roles Roles that may see payloads with 'when-authorized'. One of them is
	 * enough. By default, the roles that 'kafka-queue.security.write-roles' names, or
	 * else nobody.
	 * @param maxMerges Maximum number of merges per dead letter. After that, merge jobs
	 * skip it.
	 * @param warnAge Age from which merging a dead letter logs a warning. Services may
	 * have forgotten its idempotency key.
	 * @param mergeRate Default number of dead letters merged per second. With 0, there is
	 * no limit.
	 * @param search Limits of a search.
	 * @param keyLookup Who may find records by their whole key without the right to see
	 * payloads: 'never', 'when-authorized' or 'always'.
	 * @param keyLookupRoles Roles that may do that with 'when-authorized'. By default,
	 * the roles that 'kafka-queue.security.write-roles' names, or else nobody.
	 */
	public record Dlq(@DefaultValue("never") ShowPayloads showPayloads, @DefaultValue Set<String> roles,
			@DefaultValue("3") int maxMerges, @DefaultValue("1d") Duration warnAge, @DefaultValue("50") int mergeRate,
			@DefaultValue Search search, @DefaultValue("never") ShowPayloads keyLookup,
			@DefaultValue Set<String> keyLookupRoles) {

		MergeRules rules() {
			require(this.maxMerges > 0, "dlq.max-merges", this.maxMerges, "Set a whole number above 0.");
			require(!this.warnAge.isNegative(), "dlq.warn-age", this.warnAge, "Set a duration of 0 or more.");
			return new MergeRules(this.maxMerges, this.warnAge);
		}

		int validMergeRate() {
			require(this.mergeRate >= 0, "dlq.merge-rate", this.mergeRate, "Set a whole number, 0 for no limit.");
			return this.mergeRate;
		}

	}

	/**
	 * Visibility of payloads.
	 */
	public enum ShowPayloads {

		/** Hidden from everyone. */
		NEVER,

		/** Visible to authenticated users with one of the roles. */
		WHEN_AUTHORIZED,

		/** Visible to everyone who can access the endpoint. */
		ALWAYS

	}

	/**
	 * Limits of a search.
	 *
	 * @param maxScan Maximum number of dead letters that one search compares with its
	 * filter.
	 * @param timeout Time after which a search, count or plan returns a partial result.
	 * @param pageSize Default number of dead letters per page.
	 */
	public record Search(@DefaultValue("10000") int maxScan, @DefaultValue("10s") Duration timeout,
			@DefaultValue("20") int pageSize) {

		SearchSettings settings() {
			require(this.maxScan > 0, "dlq.search.max-scan", this.maxScan, "Set a whole number above 0.");
			require(!this.timeout.isNegative() && !this.timeout.isZero(), "dlq.search.timeout", this.timeout,
					"Set a duration above 0.");
			require(this.pageSize > 0 && this.pageSize <= SearchSettings.MAX_PAGE, "dlq.search.page-size",
					this.pageSize, "Set a whole number from 1 to " + SearchSettings.MAX_PAGE + ".");
			return new SearchSettings(this.maxScan, this.timeout, this.pageSize);
		}

	}

	/**
	 * Table of processed records, for queues with an inbox.
	 *
	 * @param initializeSchema When to create the table 'kafka_queue_inbox'. With
	 * 'embedded', only in an in-memory database.
	 * @param retention Time after which ids of processed records are deleted. By default,
	 * they are kept as long as their records can come again, and for at least 14 days.
	 */
	public record Inbox(@DefaultValue("embedded") InitializeSchema initializeSchema, @Nullable Duration retention) {

		@Nullable Duration validRetention() {
			if (this.retention != null) {
				require(!this.retention.isNegative() && !this.retention.isZero(), "inbox.retention", this.retention,
						"Set a duration above 0.");
			}
			return this.retention;
		}

	}

	/**
	 * Table of records that are sent with a transaction.
	 *
	 * @param enabled Whether the QueueOutbox bean exists, and this instance sends its
	 * rows.
	 * @param initializeSchema When to create the table 'kafka_queue_outbox'. With
	 * 'embedded', only in an in-memory database.
	 * @param service Name that keeps this service's rows apart from others in the table;
	 * by default 'spring.application.name'. Rows under an earlier name are not sent.
	 */
	public record Outbox(@DefaultValue("false") boolean enabled,
			@DefaultValue("embedded") InitializeSchema initializeSchema, @Nullable String service) {

		String validService(String application) {
			String name = ((this.service != null) ? this.service : application).strip();
			require(!name.isEmpty() && name.length() <= 100, "outbox.service", "'" + name + "'",
					"Set a name of 1 to 100 characters.");
			return name;
		}

	}

	/**
	 * Records that QueueTemplate and QueueOutbox send.
	 *
	 * @param applicationSerializers Whether QueueTemplate and QueueOutbox write keys and
	 * payloads with the serializers of the application's ProducerFactory, such as those
	 * for Avro.
	 */
	public record Send(@DefaultValue("false") boolean applicationSerializers) {
	}

	/**
	 * When a table is created.
	 */
	public enum InitializeSchema {

		/** In an embedded database, such as H2. */
		EMBEDDED,

		/** In every database. */
		ALWAYS,

		/** Never. Create it with a migration. */
		NEVER

	}

	/**
	 * Sampling of meters.
	 *
	 * @param dlqDepthInterval Time between two counts of unresolved dead letters.
	 */
	public record Metrics(@DefaultValue("30s") Duration dlqDepthInterval) {

		Duration validDlqDepthInterval() {
			require(!this.dlqDepthInterval.isNegative() && !this.dlqDepthInterval.isZero(),
					"metrics.dlq-depth-interval", this.dlqDepthInterval, "Set a duration above 0.");
			return this.dlqDepthInterval;
		}

	}

	/**
	 * Roles that may use the endpoints and the page over HTTP.
	 *
	 * @param readRoles Roles or authorities that may read the queue endpoints and the
	 * page. With "*", or if neither list names a role, the application's own rules decide
	 * who may read.
	 * @param writeRoles Roles or authorities that may read them, and also pause queues,
	 * change limits and act on records. Without any, nobody may do that over HTTP. "*"
	 * leaves it to the application's own rules, and needs no Spring Security.
	 */
	public record Security(@DefaultValue Set<String> readRoles, @DefaultValue Set<String> writeRoles) {
	}

	/**
	 * Logging context of handlers.
	 *
	 * @param enabled Whether the MDC contains queue, topic, partition, offset, attempt,
	 * lane and zone while a handler runs.
	 */
	public record Mdc(@DefaultValue("true") boolean enabled) {

	}

	/**
	 * Behaviour of plain listeners that queues can give up.
	 *
	 * @param sendTransaction Whether all sends of a handler are one Kafka transaction, if
	 * the application has a transaction manager for Kafka.
	 */
	public record Compatibility(@DefaultValue("true") boolean sendTransaction) {

	}

	/**
	 * Headers of records sent by handlers.
	 *
	 * @param enabled Whether records sent by a handler inherit the lane and zone headers
	 * of the record being processed. Applies if any queue has lanes.
	 */
	public record Propagation(@DefaultValue("true") boolean enabled) {

	}

}
