package io.queuestarter.autoconfigure;

import java.util.List;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.boot.sql.init.DatabaseInitializationMode;
import org.springframework.boot.sql.init.DatabaseInitializationSettings;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Role;
import org.springframework.core.Ordered;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.jta.JtaTransactionManager;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueInbox;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;
import io.queuestarter.internal.spring.background.BackgroundTasks;
import io.queuestarter.internal.spring.inbox.IdLifetimes;
import io.queuestarter.internal.spring.inbox.Inbox;
import io.queuestarter.internal.spring.inbox.IsolationGuard;
import io.queuestarter.internal.spring.inbox.JdbcInbox;

/**
 * Auto-configuration of the inbox, which stores the ids of processed records in the
 * handler's transaction, so that duplicates are skipped. Its beans are created when a
 * queue needs them.
 *
 * @since 0.1.0
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = KafkaQueueAutoConfiguration.class,
		afterName = { "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration",
				"org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration" })
@ConditionalOnBean(KafkaQueueProperties.class)
public final class QueueInboxAutoConfiguration {

	QueueInboxAutoConfiguration() {
	}

	@Bean
	@Lazy
	@ConditionalOnBean(QueueInbox.class)
	Inbox queueStarterInboxTransactions(QueueInbox store, KafkaQueueProperties properties,
			ObjectProvider<DataSource> databases, ObjectProvider<PlatformTransactionManager> managers,
			QueueRuntime runtime, BackgroundTasks tasks, IsolationGuard isolation, Queues queues) {
		isolation.enable();
		DataSource database = (store instanceof JdbcInbox) ? databases.getIfUnique() : null;
		Inbox inbox = new Inbox(store, managerOf(database, managers),
				new IdLifetimes(queues::all, properties.inbox().validRetention()), runtime.time());
		tasks.startInbox(inbox);
		return inbox;
	}

	@Bean
	@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
	@ConditionalOnBean(QueueInbox.class)
	static IsolationGuard queueStarterIsolationGuard(BeanFactory beans) {
		return new IsolationGuard(beans);
	}

	/**
	 * Finds the transaction manager of the inbox's database. With any other manager, the
	 * inbox would commit separately from the handler's work.
	 * @param database the database, or {@code null} for a custom inbox, for which any
	 * manager qualifies
	 */
	private static PlatformTransactionManager managerOf(@Nullable DataSource database,
			ObjectProvider<PlatformTransactionManager> managers) {
		PlatformTransactionManager preferred = managers.getIfUnique();
		List<PlatformTransactionManager> candidates = managers.orderedStream()
			.filter((manager) -> database == null || isFor(database, manager))
			.toList();
		if (preferred != null && candidates.contains(preferred)) {
			return preferred;
		}
		if (candidates.size() != 1) {
			throw new QueueConfigurationException(
					"An inbox needs a transaction manager for its database, but there "
							+ (candidates.isEmpty() ? "is none." : "are several and none is @Primary."),
					"Define a PlatformTransactionManager bean for the DataSource, or mark one as @Primary. "
							+ "The manager, or its entity manager factory, needs the primary DataSource itself, not a wrapper. "
							+ "With spring.kafka.producer.transaction-id-prefix, Spring Boot may define only one for Kafka.");
		}
		return candidates.get(0);
	}

	/**
	 * Whether a manager runs the transactions of a database. A JTA manager works with
	 * every database. Other managers unwrap a {@code TransactionAwareDataSourceProxy}, so
	 * its target is compared, too.
	 */
	static boolean isFor(DataSource database, PlatformTransactionManager manager) {
		BeanWrapper ofManager = PropertyAccessorFactory.forBeanPropertyAccess(manager);
		if (!ofManager.isReadableProperty("dataSource")) {
			return manager instanceof JtaTransactionManager;
		}
		Object own = ofManager.getPropertyValue("dataSource");
		BeanWrapper properties = PropertyAccessorFactory.forBeanPropertyAccess(database);
		return database.equals(own) || (own != null && properties.isReadableProperty("targetDataSource")
				&& own.equals(properties.getPropertyValue("targetDataSource")));
	}

	/**
	 * Inbox in a table.
	 */
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass({ JdbcTemplate.class, DataSourceScriptDatabaseInitializer.class })
	@ConditionalOnBean(DataSource.class)
	static class Jdbc {

		@Bean
		@Lazy
		@ConditionalOnMissingBean(QueueInbox.class)
		JdbcInbox queueStarterInbox(ObjectProvider<DataSource> databases,
				ObjectProvider<PlatformTransactionManager> managers, KafkaQueueProperties properties) {
			DataSource database = databases.getIfUnique();
			if (database == null) {
				throw new QueueConfigurationException("An inbox needs one DataSource, but there are several.",
						"Mark one as @Primary, or define a QueueInbox bean.");
			}
			JdbcInbox inbox = new JdbcInbox(database);
			inbox.prepare((script) -> run(script, database, properties.inbox().initializeSchema()),
					() -> managerOf(database, managers));
			return inbox;
		}

		static void run(String script, DataSource database, KafkaQueueProperties.InitializeSchema when) {
			DatabaseInitializationSettings settings = new DatabaseInitializationSettings();
			settings.setSchemaLocations(List.of("classpath:" + script));
			settings.setMode(DatabaseInitializationMode.valueOf(when.name()));
			new DataSourceScriptDatabaseInitializer(database, settings).initializeDatabase();
		}

	}

}
