package io.queuestarter.internal.spring.outbox;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.junit.jupiter.api.function.Executable;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.test.ManualClock;

/**
 * An H2 database on a manual clock, which lets a test act before any statement. It can
 * pose as another product, by translating that product's statements. That tests the Java
 * code around them; only the slow tests show what a real server does with them.
 */
final class SimulatedDatabase extends AbstractDataSource implements AutoCloseable {

	private static final Pattern NOW = Pattern.compile("CAST\\(FLOOR.*? AS BIGINT\\)|\\(TIMESTAMPDIFF.*? DIV 1000\\)");

	private static final List<Translation> TRANSLATIONS = List.of(
			new Translation("SET STATEMENT innodb_snapshot_isolation = OFF FOR ", ""),
			new Translation("SET TRANSACTION .*set_config.*", "SELECT CAST(? AS INT)"),
			new Translation("(SET TRANSACTION|START TRANSACTION|SHOW VARIABLES).*", "SELECT 1"),
			new Translation("SELECT nspname .*", "SELECT 'PUBLIC'"),
			new Translation("SELECT (current_database|CONCAT_WS).*", "SELECT DATABASE()"),
			new Translation("SELECT @@wait_timeout.*", "SELECT 28800, 30, 60"),
			new Translation("SET SESSION wait_timeout.*", "SET @timeouts = CONCAT_WS(' ', ?, ?, ?)"),
			new Translation("INSERT (.*) ON CONFLICT .* RETURNING ctid.*",
					"SELECT id AS address, topic, 'on' AS scans FROM FINAL TABLE (MERGE $1)"),
			new Translation("INSERT (.*) ON (CONFLICT|DUPLICATE KEY) .*", "MERGE $1"),
			new Translation("SET LOCAL .*(DELETE .*) WHERE ctid.*", "$1 WHERE id = ? AND id = ? AND ? = 'on'"));

	final ManualClock clock = new ManualClock();

	/** The statements, {@code connect}, and the names of the connections' other calls. */
	final List<String> calls = Collections.synchronizedList(new ArrayList<>());

	/** Answers of the connections' metadata, by the name of the method. */
	final Map<String, Object> metadata = new ConcurrentHashMap<>();

	/** For the test's own statements, which are neither recorded nor translated. */
	final JdbcTemplate jdbc;

	/** PostgreSQL's lowest, next and running transaction ids. */
	String snapshot = "10:10:";

	/** The timeout that was last set on any connection. */
	int networkTimeoutMillis;

	private final String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";LOCK_TIMEOUT=100";

	private final List<Hook> hooks = new CopyOnWriteArrayList<>();

	SimulatedDatabase(String product) {
		this.metadata.putAll(Map.of("getDatabaseProductName", product, "getDatabaseMajorVersion", 8));
		this.jdbc = new JdbcTemplate(new SingleConnectionDataSource(this.url, true));
		this.jdbc.execute("SELECT 1");
		// At zero, a sum of two times would equal their difference.
		this.clock.advance(Duration.ofDays(1));
	}

	void run(String script) {
		this.jdbc.execute("RUNSCRIPT FROM 'classpath:" + script + "'");
	}

	long now() {
		return this.clock.now().toEpochMilli();
	}

	void pass(long millis) {
		this.clock.advance(Duration.ofMillis(millis));
	}

	void beforeNext(String partOfCall, Executable action) {
		this.hooks.add(new Hook(partOfCall, action, true));
	}

	void beforeEach(String partOfCall, Executable action) {
		this.hooks.add(new Hook(partOfCall, action, false));
	}

	void failNext(String partOfCall, Exception error) {
		beforeNext(partOfCall, () -> {
			throw error;
		});
	}

	long count(String partOfCall) {
		return List.copyOf(this.calls).stream().filter((call) -> call.contains(partOfCall)).count();
	}

	long openConnections() {
		return this.jdbc.queryForObject("SELECT COUNT(*) - 1 FROM INFORMATION_SCHEMA.SESSIONS", Long.class);
	}

	@Override
	public Connection getConnection() throws SQLException {
		note("connect");
		Connection real = DriverManager.getConnection(this.url);
		return proxy(Connection.class, (proxy, method, arguments) -> switch (method.getName()) {
			case "equals" -> proxy == arguments[0];
			case "prepareStatement" -> real.prepareStatement(translate((String) arguments[0]));
			case "createStatement" -> translating(real.createStatement());
			case "getMetaData" -> posing(real.getMetaData());
			case "getNetworkTimeout" -> this.networkTimeoutMillis;
			case "setNetworkTimeout" -> {
				this.networkTimeoutMillis = (int) arguments[1];
				yield null;
			}
			default -> {
				note(method.getName());
				yield invoke(real, method, arguments);
			}
		});
	}

	@Override
	public Connection getConnection(String user, String password) throws SQLException {
		return getConnection();
	}

	private Statement translating(Statement real) {
		return proxy(Statement.class, (proxy, method, arguments) -> method.getName().startsWith("execute")
				? invoke(real, method, translate((String) arguments[0])) : invoke(real, method, arguments));
	}

	private DatabaseMetaData posing(DatabaseMetaData real) {
		return proxy(DatabaseMetaData.class, (proxy, method, arguments) -> this.metadata.containsKey(method.getName())
				? this.metadata.get(method.getName()) : invoke(real, method, arguments));
	}

	private String translate(String statement) throws SQLException {
		note(statement);
		String sql = NOW.matcher(statement).replaceAll(Long.toString(now()));
		if (this.metadata.get("getDatabaseProductName").equals("H2")) {
			return sql;
		}
		for (Translation translation : TRANSLATIONS) {
			Matcher matcher = translation.start().matcher(sql);
			sql = matcher.lookingAt() ? matcher.replaceFirst(translation.replacement()) : sql;
		}
		return sql.replace("txid_current_snapshot()::text", "'" + this.snapshot + "'");
	}

	private void note(String call) throws SQLException {
		this.calls.add(call);
		try {
			for (Hook hook : this.hooks) {
				if (call.contains(hook.partOfCall()) && (!hook.isOnce() || this.hooks.remove(hook))) {
					hook.action().execute();
				}
			}
		}
		catch (SQLException ex) {
			throw ex;
		}
		catch (Throwable ex) {
			ReflectionUtils.rethrowRuntimeException(ex);
		}
	}

	private static <T> T proxy(Class<T> type, InvocationHandler handler) {
		return type
			.cast(Proxy.newProxyInstance(SimulatedDatabase.class.getClassLoader(), new Class<?>[] { type }, handler));
	}

	private static Object invoke(Object target, Method method, Object... arguments) throws Throwable {
		try {
			return method.invoke(target, arguments);
		}
		catch (InvocationTargetException ex) {
			throw ex.getCause();
		}
	}

	@Override
	public void close() {
		this.jdbc.execute("SHUTDOWN");
	}

	private record Hook(String partOfCall, Executable action, boolean isOnce) {
	}

	private record Translation(Pattern start, String replacement) {

		Translation(String start, String replacement) {
			this(Pattern.compile(start, Pattern.DOTALL), replacement);
		}

	}

}
