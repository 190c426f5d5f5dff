package io.queuestarter.internal.autoconfigure.pool;

import java.beans.PropertyDescriptor;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariConfigMXBean;
import com.zaxxer.hikari.HikariDataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.jdbc.DataSourceUnwrapper;
import org.springframework.boot.jdbc.metadata.AbstractDataSourcePoolMetadata;
import org.springframework.boot.jdbc.metadata.CompositeDataSourcePoolMetadataProvider;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadata;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider;
import org.springframework.boot.jdbc.metadata.HikariDataSourcePoolMetadata;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.jta.JtaTransactionManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.internal.engine.handler.pool.ConnectionPool;

/**
 * Finds the connection pools behind the application's data sources and transaction
 * managers, with Spring Boot's {@link DataSourcePoolMetadataProvider}s. A pool is looked
 * up each time, because a data source may route by tenant, and pools may be resized or
 * replaced. <em>Thread-safe.</em>
 */
public final class DataSourcePools {

	private static final Logger LOGGER = LoggerFactory.getLogger(DataSourcePools.class);

	private static final boolean HAS_HIKARI = ClassUtils.isPresent("com.zaxxer.hikari.HikariDataSource",
			DataSourcePools.class.getClassLoader());

	/** Before its first connection, Hikari 5 reports -1 instead of this default. */
	private static final int HIKARI_DEFAULT_SIZE = 10;

	/** The protected method with which metadata returns its unwrapped pool. */
	private static final Method GET_POOL = Objects
		.requireNonNull(ReflectionUtils.findMethod(AbstractDataSourcePoolMetadata.class, "getDataSource"));

	static {
		ReflectionUtils.makeAccessible(GET_POOL);
	}

	private final ConfigurableListableBeanFactory beans;

	private final SingletonSupplier<DataSourcePoolMetadataProvider> provider;

	private final SingletonSupplier<Optional<DataSource>> main;

	/** The types of data source that were logged as unknown. */
	private final Set<Class<?>> unknown = ConcurrentHashMap.newKeySet();

	public DataSourcePools(ConfigurableListableBeanFactory beans) {
		this.beans = beans;
		this.provider = SingletonSupplier.of(() -> new CompositeDataSourcePoolMetadataProvider(
				beans.getBeanProvider(DataSourcePoolMetadataProvider.class).orderedStream().toList()));
		this.main = SingletonSupplier
			.of(() -> Optional.ofNullable(beans.getBeanProvider(DataSource.class).getIfUnique()));
	}

	/**
	 * The size of the primary data source's pool. Asks only the providers, so that the
	 * default slots of a queue depend on nothing else.
	 * @return its connections, or {@link Integer#MAX_VALUE} if they are unknown
	 */
	public int size() {
		return this.main.obtain()
			.map((database) -> this.provider.obtain().getDataSourcePoolMetadata(database))
			.map(DataSourcePoolMetadata::getMax)
			.filter((size) -> size > 0)
			.orElse(Integer.MAX_VALUE);
	}

	/**
	 * The pool that a manager would use on the calling thread.
	 * @param manager a transaction manager
	 * @return its pool, if that is known
	 */
	public Optional<ConnectionPool> of(PlatformTransactionManager manager) {
		Optional<DataSource> database = databaseOf(manager);
		Optional<ConnectionPool> pool = database.flatMap(this::behind);
		if (pool.isEmpty() && database.isPresent() && this.unknown.add(database.get().getClass())) {
			LOGGER.info(
					"The number of connections of {} is unknown, so only dispatch.max-in-flight limits the transactions of handlers. "
							+ "If it is a pool, describe it with a DataSourcePoolMetadataProvider bean",
					database.get().getClass().getName());
		}
		return pool;
	}

	/** Reads a property, because the managers of JPA and Hibernate are optional. */
	private Optional<DataSource> databaseOf(PlatformTransactionManager manager) {
		if (manager instanceof JtaTransactionManager) {
			return this.main.obtain();
		}
		return Optional.ofNullable(BeanUtils.getPropertyDescriptor(manager.getClass(), "dataSource"))
			.map(PropertyDescriptor::getReadMethod)
			.filter(Method::trySetAccessible)
			.map((getter) -> ReflectionUtils.invokeMethod(getter, manager))
			.filter(DataSource.class::isInstance)
			.map(DataSource.class::cast);
	}

	/**
	 * A pool whose connections are all in use. Creates no data source.
	 * @return one such pool, if there is any
	 */
	public Optional<ConnectionPool> exhausted() {
		return Stream.of(this.beans.getBeanNamesForType(DataSource.class, false, false))
			.filter(this.beans::containsSingleton)
			.flatMap((name) -> targetsOf(this.beans.getBean(name)))
			.flatMap((database) -> behind(database).stream())
			.filter(ConnectionPool::isExhausted)
			.findFirst();
	}

	private static Stream<DataSource> targetsOf(@Nullable Object bean) {
		if (bean instanceof AbstractRoutingDataSource router) {
			try {
				return Stream.concat(List.copyOf(router.getResolvedDataSources().values()).stream(),
						Stream.ofNullable(router.getResolvedDefaultDataSource()));
			}
			catch (IllegalStateException ex) {
				LOGGER.trace("{} keeps its targets itself", router.getClass().getName(), ex);
				return Stream.empty();
			}
		}
		return (bean instanceof DataSource database) ? Stream.of(database) : Stream.empty();
	}

	private Optional<ConnectionPool> behind(DataSource database) {
		try {
			return Optional.ofNullable(this.provider.obtain().getDataSourcePoolMetadata(database))
				.or(() -> HAS_HIKARI ? Hikari.metadataOf(database) : Optional.empty())
				.map((metadata) -> new ConnectionPool(identityOf(metadata, database), sizeOf(metadata),
						() -> activeOf(metadata)))
				.filter((pool) -> pool.size() > 0);
		}
		catch (RuntimeException ex) {
			LOGGER.debug("The pool of {} is unknown", database.getClass().getName(), ex);
			return Optional.empty();
		}
	}

	private static Object identityOf(DataSourcePoolMetadata metadata, DataSource database) {
		return (metadata instanceof AbstractDataSourcePoolMetadata)
				? Objects.requireNonNull(ReflectionUtils.invokeMethod(GET_POOL, metadata)) : database;
	}

	private static int sizeOf(DataSourcePoolMetadata metadata) {
		int size = Objects.requireNonNullElse(metadata.getMax(), -1);
		return (size < 1 && metadata instanceof HikariDataSourcePoolMetadata) ? HIKARI_DEFAULT_SIZE : size;
	}

	/** Must not throw, because it is called at the end of a committed transaction. */
	private static int activeOf(DataSourcePoolMetadata metadata) {
		try {
			return Objects.requireNonNullElse(metadata.getActive(), -1);
		}
		catch (RuntimeException ex) {
			LOGGER.debug("The connections in use are unknown", ex);
			return -1;
		}
	}

	/**
	 * Applications with several pools often exclude the auto-configuration of the data
	 * source, and then have no providers.
	 */
	private static final class Hikari {

		static Optional<DataSourcePoolMetadata> metadataOf(DataSource database) {
			return Optional
				.ofNullable(DataSourceUnwrapper.unwrap(database, HikariConfigMXBean.class, HikariDataSource.class))
				.map(HikariDataSourcePoolMetadata::new);
		}

	}

}
