package io.queuestarter.autoconfigure;

import javax.sql.DataSource;

import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Role;
import org.springframework.core.Ordered;
import org.springframework.jdbc.core.JdbcTemplate;

import io.queuestarter.internal.autoconfigure.pool.DataSourcePools;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.handler.PoolGuard;
import io.queuestarter.internal.spring.background.BackgroundTasks;
import io.queuestarter.internal.view.observe.PoolCheck;

/**
 * Auto-configuration that keeps handlers from taking all of the application's database
 * connections.
 *
 * @since 0.1.0
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = KafkaQueueAutoConfiguration.class,
		afterName = { "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration",
				"org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration" })
@ConditionalOnClass({ JdbcTemplate.class, DataSourcePoolMetadataProvider.class })
@ConditionalOnBean(KafkaQueueProperties.class)
public final class QueuePoolAutoConfiguration {

	QueuePoolAutoConfiguration() {
	}

	@Bean
	@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
	static DataSourcePools queueStarterConnectionPools(ConfigurableListableBeanFactory beans) {
		return new DataSourcePools(beans);
	}

	@Bean
	@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
	static PoolGuard queueStarterPoolGuard(DataSourcePools pools) {
		return new PoolGuard(pools::of);
	}

	@Bean
	@Lazy(false)
	@ConditionalOnBean(DataSource.class)
	PoolCheck queueStarterPoolCheck(Queues queues, DataSourcePools pools, BackgroundTasks tasks) {
		PoolCheck check = new PoolCheck(queues, pools::exhausted);
		tasks.startPoolCheck(check);
		return check;
	}

}
