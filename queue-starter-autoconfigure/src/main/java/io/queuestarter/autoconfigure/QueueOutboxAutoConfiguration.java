package io.queuestarter.autoconfigure;

import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

import javax.sql.DataSource;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.observation.ObservationRegistry;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.support.micrometer.KafkaRecordSenderContext;
import org.springframework.kafka.support.micrometer.KafkaTemplateObservation;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueOutbox;
import io.queuestarter.internal.autoconfigure.beans.ApplicationLookup;
import io.queuestarter.internal.autoconfigure.condition.ConditionalOnSwitch;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.handler.decode.JsonPayloads;
import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;
import io.queuestarter.internal.spring.background.BackgroundTasks;
import io.queuestarter.internal.spring.jdbc.SharedConnection;
import io.queuestarter.internal.spring.outbox.CallerTransaction;
import io.queuestarter.internal.spring.outbox.JdbcOutboxStore;
import io.queuestarter.internal.spring.outbox.Outbox;
import io.queuestarter.internal.spring.outbox.OutboxProducer;
import io.queuestarter.internal.spring.outbox.OutboxRelay;
import io.queuestarter.internal.spring.outbox.OutboxTable;
import io.queuestarter.internal.spring.outbox.OutboxWatch;
import io.queuestarter.internal.spring.send.LaneHeaders;
import io.queuestarter.internal.spring.send.RecordSerializers;
import io.queuestarter.setting.QueueProperties;

/**
 * Auto-configuration of the {@link QueueOutbox}, which stores records in a table within
 * the caller's transaction. A relay sends the committed rows to Kafka, and a watch counts
 * the rows that wait.
 *
 * @since 0.1.0
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = KafkaQueueAutoConfiguration.class)
@ConditionalOnBean(KafkaQueueProperties.class)
@ConditionalOnSwitch(name = "kafka-queue.outbox.enabled")
public final class QueueOutboxAutoConfiguration {

	private static final String PRODUCERS = "QueueOutbox needs a ProducerFactory bean";

	QueueOutboxAutoConfiguration() {
	}

	/**
	 * Fails startup if the outbox is enabled, but Spring JDBC is missing and the
	 * application has no outbox of its own.
	 */
	@Bean
	@Lazy(false)
	@ConditionalOnMissingBean(QueueOutbox.class)
	QueueOutbox queueStarterMissingOutbox() {
		throw noDatabase();
	}

	private static QueueConfigurationException noDatabase() {
		return new QueueConfigurationException(
				"kafka-queue.outbox.enabled is true, but the application has no DataSource, or several.",
				"Add spring-boot-starter-jdbc or spring-boot-starter-data-jpa and a DataSource, or mark one as @Primary.");
	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass({ JdbcTemplate.class, DataSourceScriptDatabaseInitializer.class })
	static class Jdbc {

		private final DataSource database;

		private final KafkaQueueProperties properties;

		Jdbc(ObjectProvider<DataSource> databases, KafkaQueueProperties properties) {
			this.database = Optional.ofNullable(databases.getIfUnique())
				.orElseThrow(QueueOutboxAutoConfiguration::noDatabase);
			this.properties = properties;
		}

		@Bean
		OutboxTable queueStarterOutboxTable(Environment environment) {
			return new OutboxTable(this.database, this.properties.outbox()
				.validService(environment.getProperty("spring.application.name", "application")));
		}

		@Bean
		SharedConnection queueStarterOutboxConnection(OutboxTable table) {
			return new SharedConnection(this.database, table::check);
		}

		/**
		 * Creates or checks the table once all singletons exist, so that the
		 * application's migrations have run.
		 */
		@Bean
		SmartInitializingSingleton queueStarterOutboxSchema(OutboxTable table, SharedConnection connection,
				ApplicationContext context) {
			KafkaQueueProperties.InitializeSchema when = this.properties.outbox().initializeSchema();
			return () -> {
				if (table.prepare((script) -> QueueInboxAutoConfiguration.Jdbc.run(script, this.database, when),
						when == KafkaQueueProperties.InitializeSchema.ALWAYS)) {
					connection.requireAtStartup("The outbox", managers(context).toList());
				}
			};
		}

		private Stream<PlatformTransactionManager> managers(ApplicationContext context) {
			return context.getBeanProvider(PlatformTransactionManager.class)
				.orderedStream()
				.filter((manager) -> QueueInboxAutoConfiguration.isFor(this.database, manager));
		}

		@Bean
		OutboxProducer queueStarterOutboxProducer(ObjectProvider<ProducerFactory<?, ?>> factories,
				QueueRuntime runtime) {
			return new OutboxProducer(ApplicationLookup.required(factories, PRODUCERS), runtime.time());
		}

		@Bean
		RecordSerializers queueStarterOutboxSerializers(ObjectProvider<ProducerFactory<?, ?>> factories,
				ObjectProvider<JsonPayloads> json) {
			return RecordSerializers.of(ApplicationLookup.required(factories, PRODUCERS), json.getIfUnique(),
					this.properties.send().applicationSerializers());
		}

		@Bean
		OutboxRelay queueStarterOutboxRelay(OutboxTable table, OutboxProducer producer, QueueRuntime runtime,
				BackgroundTasks tasks) {
			OutboxRelay relay = new OutboxRelay(table, producer, runtime.time());
			tasks.startOutbox(relay.task());
			return relay;
		}

		@Bean
		@Lazy(false)
		OutboxWatch queueStarterOutboxWatch(OutboxTable table, OutboxRelay relay, Queues queues, QueueRuntime runtime,
				BackgroundTasks tasks) {
			OutboxWatch watch = new OutboxWatch(table, queues, runtime.time(), relay::isRunning);
			tasks.startOutboxWatch(watch.task());
			return watch;
		}

		@Bean
		@ConditionalOnMissingBean
		QueueOutbox queueStarterOutbox(OutboxTable table, OutboxRelay relay, OutboxProducer producer,
				SharedConnection connection, RecordSerializers serializers, Queues queues, ApplicationContext context) {
			CallerTransaction caller = new CallerTransaction(this.database, connection, () -> managers(context));
			QueueProperties defaults = this.properties.defaults();
			return new Outbox(new JdbcOutboxStore(table, caller, relay::rowCommitted), serializers,
					new LaneHeaders(queues, (defaults != null) ? defaults.lanes() : null),
					this.properties.propagation().enabled(), tracing(context), producer.maxRecordBytes());
		}

		/**
		 * Observes a record as a {@code KafkaTemplate} would, which adds the headers of
		 * the trace.
		 */
		private static Consumer<ProducerRecord<?, ?>> tracing(ApplicationContext context) {
			boolean isEnabled = context.getEnvironment()
				.getProperty("spring.kafka.template.observation-enabled", Boolean.class, false);
			ObservationRegistry registry = isEnabled
					? context.getBeanProvider(ObservationRegistry.class).getIfUnique(() -> ObservationRegistry.NOOP)
					: ObservationRegistry.NOOP;
			return (record) -> KafkaTemplateObservation.TEMPLATE_OBSERVATION
				.observation(null, KafkaTemplateObservation.DefaultKafkaTemplateObservationConvention.INSTANCE,
						() -> new KafkaRecordSenderContext(record, "queueOutbox", () -> ""), registry)
				.start()
				.stop();
		}

	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(MeterRegistry.class)
	static class Meters {

		/** Rows of the outbox that are due and not sent. */
		private static final String DUE = "kafka.queue.outbox.due";

		/**
		 * Rows of the outbox that are scheduled for later. In a large table, this count
		 * can be two minutes old.
		 */
		private static final String SCHEDULED = "kafka.queue.outbox.scheduled";

		/**
		 * Rows of the outbox that <a href="operate/outbox.md#rename-the-application">no
		 * instance sends</a>.
		 */
		private static final String STRANDED = "kafka.queue.outbox.stranded";

		/** How long the oldest row of the outbox has been due. */
		private static final String OLDEST_AGE = "kafka.queue.outbox.oldest.age";

		/**
		 * The watch is looked up late, because producers and pools may need the registry.
		 */
		@Bean
		MeterBinder queueStarterOutboxMeters(ObjectProvider<OutboxWatch> watches) {
			SingletonSupplier<OutboxWatch> watch = SingletonSupplier.of(watches::getObject);
			return (registry) -> {
				Gauge.builder(DUE, () -> orNaN(watch.obtain().status().due())).register(registry);
				Gauge.builder(SCHEDULED, () -> orNaN(watch.obtain().status().scheduled())).register(registry);
				Gauge.builder(STRANDED, () -> orNaN(watch.obtain().strandedCount())).register(registry);
				Gauge.builder(OLDEST_AGE, () -> orNaN(watch.obtain().status().oldestSeconds()))
					.baseUnit("seconds")
					.register(registry);
			};
		}

		private static Number orNaN(@Nullable Number value) {
			return (value != null) ? value : Double.NaN;
		}

	}

}
