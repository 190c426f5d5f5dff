package io.queuestarter.internal.spring.adopt;

import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

import org.springframework.beans.BeanWrapper;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.ContainerProperties.AckMode;
import org.springframework.kafka.listener.ContainerProperties.AssignmentCommitOption;

/**
 * A table of all setters of Spring Kafka's container factory, container and container
 * properties. It says how each is treated when a {@code @KafkaListener} is adopted, which
 * means run as a queue. Harmless setters are listed too, so that {@link UnknownSettings}
 * can detect those that a newer Spring Kafka adds. <em>Thread-safe.</em>
 */
@SuppressWarnings({ "deprecation", "removal" })
final class ContainerSettings {

	private static final List<Row> TABLE = List.of(

			row(Treatment.COPIED, "authExceptionRetryInterval", "clientId", "consumerStartTimeout", "groupId",
					"idleBeforeDataMultiplier", "idleEventInterval", "idlePartitionEventInterval", "logContainerConfig",
					"missingTopicsFatal", "monitorInterval", "pollTimeout", "pollTimeoutWhilePaused", "scheduler",
					"shutdownTimeout"),

			// Applied by Spring Kafka's factory and adapter.
			row(Treatment.FOLLOWED, "ackDiscarded", "adviceChain", "batchListener", "batchMessageConverter",
					"batchToRecordAdapter", "containerCustomizer", "correlationHeaderName", "recordFilterStrategy",
					"recordMessageConverter", "replyHeadersConfigurer", "replyTemplate"),

			// Applied by AdoptedContainer.
			row(Treatment.FOLLOWED, "alwaysClientIdSuffix", "applicationContext", "applicationEventPublisher",
					"autoStartup", "beanName", "changeConsumerThreadName", "concurrency", "kafkaConsumerProperties",
					"mainListenerId", "noPollThreshold", "phase", "threadNameSupplier", "topicCheckTimeout"),

			// Applied by AdoptedHandler.
			row(Treatment.FOLLOWED, "ackMode", "batchInterceptor", "deliveryAttemptHeader", "listenerInfo",
					"observationEnabled", "observationRegistry", "recordInterceptor", "recordObservationsInBatch"),

			// Applied, except for the values that AdoptionObstacles or SettingChanges
			// reports.
			row(Treatment.FOLLOWED, "asyncAcks", "commonErrorHandler", "consumerFactory", "consumerRebalanceListener",
					"listenerTaskExecutor", "messageListener"),

			// A queue repeats a failed commit, and commits past transaction markers.
			row(Treatment.HARMLESS, "commitLogLevel", "commitRetries", "fixTxOffsets", "syncCommits",
					"syncCommitTimeout"),

			// A queue acts as if these were on.
			row(Treatment.HARMLESS, "checkDeserExWhenKeyNull", "checkDeserExWhenValueNull", "pauseImmediate",
					"stopImmediate"),

			// These matter only for the timer spring.kafka.listener, which the queue's
			// timer replaces.
			row(Treatment.HARMLESS, "kafkaAdmin", "micrometerEnabled"),

			// These matter only with a transaction manager, which is an obstacle.
			row(Treatment.HARMLESS, "afterRollbackProcessor", "batchRecoverAfterRollback", "eosMode",
					"interceptBeforeTx", "stopContainerWhenFenced", "transactionDefinition"),

			// These matter only for the containers of share groups.
			row(Treatment.HARMLESS, "acknowledgementCommitCallback", "explicitShareAcknowledgment", "shareAckMode",
					"shareAcknowledgmentTimeout", "shareAutoRenewLocks", "syncShareCommits"),

			row(Treatment.WARNING, "ackCount", "ackTime").when(
					(plain) -> Set.of(AckMode.COUNT, AckMode.TIME, AckMode.COUNT_TIME)
						.contains(plain.properties().getAckMode()),
					"ackCount and ackTime are ignored, because a queue commits every ledger.commit-interval. If the listener buffers records, acknowledge them by hand."),

			row(Treatment.WARNING, "assignmentCommitOption").when(
					(plain) -> plain.properties().getAssignmentCommitOption() == AssignmentCommitOption.NEVER,
					"assignmentCommitOption NEVER is ignored, because a queue commits where it starts."),

			row(Treatment.WARNING, "awaitAsyncResultsOnStop").when(
					(plain) -> plain.registration().isAsync() && plain.isOn("awaitAsyncResultsOnStop"),
					"awaitAsyncResultsOnStop waits five seconds instead of the shutdownTimeout. Records without a result then run again."),

			row(Treatment.WARNING, "commitCallback").when((plain) -> plain.properties().getCommitCallback() != null,
					"The commitCallback is not called. Use onCommit of a ConsumerInterceptor."),

			row(Treatment.WARNING, "micrometerTags", "micrometerTagsProvider").when(
					(plain) -> !plain.properties().getMicrometerTags().isEmpty()
							|| plain.properties().getMicrometerTagsProvider() != null,
					"micrometerTags and micrometerTagsProvider do not apply to the timer kafka.queue.process. Define a QueueObservationConvention bean."),

			row(Treatment.WARNING, "observationConvention").when(
					(plain) -> plain.properties().isObservationEnabled()
							&& plain.properties().getObservationConvention() != null,
					"The observationConvention does not apply to kafka.queue.process. Define a QueueObservationConvention bean."),

			row(Treatment.WARNING, "restartAfterAuthExceptions").when(
					(plain) -> plain.properties().isRestartAfterAuthExceptions(),
					"restartAfterAuthExceptions is ignored, because a queue retries a denied poll with the same consumer. After a change of credentials, restart the listener."),

			row(Treatment.OBSTACLE, "idleBetweenPolls").when((plain) -> plain.properties().getIdleBetweenPolls() > 0,
					"It is slowed down by idleBetweenPolls; queues have dispatch.rate.records instead."),

			row(Treatment.OBSTACLE, "kafkaAwareTransactionManager", "transactionManager").when(
					(plain) -> plain.properties().getKafkaAwareTransactionManager() != null
							|| plain.properties().getTransactionManager() != null,
					"Its container has a transaction manager, and queues commit no offsets in a Kafka transaction."),

			row(Treatment.OBSTACLE, "offsetAndMetadataProvider").when(
					(plain) -> plain.properties().getOffsetAndMetadataProvider() != null,
					"It commits metadata of its own, where a queue stores its progress."),

			row(Treatment.OBSTACLE, "subBatchPerPartition").when(
					(plain) -> plain.takesBatch() && plain.properties().isSubBatchPerPartition(),
					"It has subBatchPerPartition, and the batches of a queue mix partitions."));

	private ContainerSettings() {
	}

	private static Row row(Treatment treatment, String... names) {
		return new Row(treatment, List.of(names), (plain) -> false, "");
	}

	static List<String> names(Treatment... treatments) {
		return TABLE.stream()
			.filter((row) -> List.of(treatments).contains(row.treatment()))
			.flatMap((row) -> row.names().stream())
			.toList();
	}

	/** The warnings or obstacles that apply to a listener. */
	static List<String> texts(Treatment treatment, PlainListener plain) {
		return TABLE.stream()
			.filter((row) -> row.treatment() == treatment && row.applies().test(plain))
			.map(Row::text)
			.toList();
	}

	static void copy(ContainerProperties from, ContainerProperties to) {
		BeanWrapper source = new BeanWrapperImpl(from);
		BeanWrapper target = new BeanWrapperImpl(to);
		names(Treatment.COPIED).forEach((name) -> target.setPropertyValue(name, source.getPropertyValue(name)));
	}

	enum Treatment {

		/** The value is copied to the container that polls for the queue. */
		COPIED,

		/** The setting is applied in another way. */
		FOLLOWED,

		/** The setting is ignored, which changes no result. */
		HARMLESS,

		/**
		 * The setting is ignored or applied only in part, with a warning. It is no
		 * obstacle, because released versions adopt such listeners, and an upgrade must
		 * not change that.
		 */
		WARNING,

		/** The listener is not adopted. */
		OBSTACLE

	}

	private record Row(Treatment treatment, List<String> names, Predicate<PlainListener> applies, String text) {

		Row when(Predicate<PlainListener> isSet, String consequence) {
			return new Row(this.treatment, this.names, isSet, consequence);
		}

	}

}
