package io.queuestarter.internal.autoconfigure.pool;

import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;

import ch.qos.logback.classic.Level;
import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.transaction.jta.JtaTransactionManager;

import io.queuestarter.internal.engine.handler.pool.ConnectionPool;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link DataSourcePools}.
 */
class DataSourcePoolsTests {

	private final DefaultListableBeanFactory beans = new DefaultListableBeanFactory();

	private final DataSourcePools pools = new DataSourcePools(this.beans);

	private final HikariDataSource pool = new HikariDataSource();

	@Test
	void managersAndWrappersOfOnePoolShareIt() {
		this.beans.registerSingleton("database", this.pool);
		JpaTransactionManager jpa = new JpaTransactionManager();
		jpa.setDataSource(this.pool);
		assertThat(List.of(jpa, new JtaTransactionManager(),
				new JdbcTransactionManager(new LazyConnectionDataSourceProxy(this.pool))))
			.allSatisfy((manager) -> assertThat(this.pools.of(manager).orElseThrow())
				.extracting(ConnectionPool::identity, ConnectionPool::size)
				.containsExactly(this.pool, 10));
	}

	@Test
	void eachTargetOfARouterIsAPoolOfItsOwn() {
		HikariDataSource small = new HikariDataSource();
		small.setMaximumPoolSize(4);
		AtomicReference<String> tenant = new AtomicReference<>();
		AbstractRoutingDataSource router = new AbstractRoutingDataSource() {

			@Override
			protected Object determineCurrentLookupKey() {
				return tenant.get();
			}

		};
		router.setTargetDataSources(Map.of("large", this.pool, "small", small));
		router.afterPropertiesSet();
		JdbcTransactionManager manager = new JdbcTransactionManager(router);
		assertThat(this.pools.of(manager)).isEmpty();
		tenant.set("small");
		assertThat(this.pools.of(manager)).map(ConnectionPool::size).hasValue(4);
		tenant.set("large");
		assertThat(this.pools.of(manager)).map(ConnectionPool::identity).hasValue(this.pool);
	}

	@Test
	void unknownDataSourceIsLoggedOnce() {
		JdbcTransactionManager manager = new JdbcTransactionManager(new DriverManagerDataSource());
		try (LogLines log = LogLines.of(DataSourcePools.class.getName(), Level.INFO)) {
			assertThat(this.pools.of(manager)).isEmpty();
			assertThat(this.pools.of(manager)).isEmpty();
			assertThat(log.texts(Level.INFO)).singleElement()
				.asString()
				.contains("DriverManagerDataSource", "DataSourcePoolMetadataProvider");
		}
	}

	/** The second column is what release 5 gave a queue with a dead-letter listener. */
	@ParameterizedTest
	@CsvSource({ "1, 1", "2, 1", "4, 2", "10, 7", "20, 14", "100, 83" })
	void shareOfHandlersIsNoMoreThanAReleasedDefault(int size, int share) {
		assertThat(ConnectionPool.handlerShareOf(size)).isEqualTo(share);
	}

}
