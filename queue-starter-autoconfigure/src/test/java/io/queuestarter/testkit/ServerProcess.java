package io.queuestarter.testkit;

import java.io.File;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

import org.springframework.util.Assert;
import org.springframework.util.FileSystemUtils;
import org.springframework.util.function.ThrowingSupplier;

/** A database program of this machine that runs until it is closed, or the JVM ends. */
public final class ServerProcess implements AutoCloseable {

	private static final boolean IS_ROOT = System.getProperty("user.name").equals("root");

	private final Path folder = ThrowingSupplier.of(() -> Files.createTempDirectory("database")).get();

	private final int port = BrokerSettings.freePort();

	private Process process;

	private ServerProcess() {
	}

	static ServerProcess mysql() {
		ServerProcess server = new ServerProcess();
		List<String> command = List.of(find("mysqld"), "--no-defaults", "--user=" + System.getProperty("user.name"),
				"--datadir=" + server.folder.resolve("data"), "--socket=" + server.folder.resolve("socket"),
				"--port=" + server.port, "--bind-address=127.0.0.1", "--mysqlx=OFF", "--skip-log-bin",
				"--performance-schema=OFF", "--auto-generate-certs=OFF", "--innodb-flush-log-at-trx-commit=0",
				"--innodb-flush-method=nosync", "--innodb-log-writer-threads=OFF");
		server.start(Stream.concat(command.stream(), Stream.of("--initialize-insecure")).toList());
		Broker.await(server.process.onExit());
		return server.serve(command);
	}

	/** PgBouncer in transaction mode, before the server of a PostgreSQL address. */
	public static ServerProcess pgBouncer(String url, int serverConnections) {
		ServerProcess server = new ServerProcess();
		Path settings = ThrowingSupplier.of(() -> Files.writeString(server.folder.resolve("pgbouncer.ini"), """
				[databases]
				* = host=127.0.0.1 port=%d user=postgres
				[pgbouncer]
				listen_addr = 127.0.0.1
				listen_port = %d
				unix_socket_dir =
				auth_type = any
				pool_mode = transaction
				default_pool_size = %d
				ignore_startup_parameters = extra_float_digits
				%s
				""".formatted(Database.portOf(url), server.port, serverConnections, IS_ROOT ? "user = nobody" : "")))
			.get();
		return server.serve(List.of(find("pgbouncer"), settings.toString()));
	}

	public static ServerProcess redis() {
		ServerProcess server = new ServerProcess();
		return server.serve(List.of(find("redis-server"), "--bind", "127.0.0.1", "--port", String.valueOf(server.port),
				"--dir", server.folder.toString(), "--save", ""));
	}

	/** The only member of the replica set "test", which is not yet initiated. */
	public static ServerProcess mongoDb() {
		ServerProcess server = new ServerProcess();
		return server.serve(List.of(find("mongod"), "--bind_ip=127.0.0.1", "--port=" + server.port, "--nounixsocket",
				"--dbpath=" + server.folder, "--replSet=test", "--wiredTigerCacheSizeGB=0.25"));
	}

	/** The first folders are where the scripts in {@code .ci} install servers. */
	private static String find(String program) {
		return Stream
			.concat(Stream.of(System.getenv("HOME") + "/.cache/queue-starter/mysql/bin",
					System.getenv("HOME") + "/.cache/queue-starter/stores/bin", "/usr/sbin"),
					Stream.of(System.getenv("PATH").split(File.pathSeparator)))
			.map((folder) -> Path.of(folder, program))
			.filter(Files::isExecutable)
			.findFirst()
			.orElseThrow(() -> new IllegalStateException(program + " is not on the PATH; "
					+ ".ci/full clients installs Redis and MongoDB, and any stage of .ci/run the others"))
			.toString();
	}

	private void start(List<String> command) {
		this.process = ThrowingSupplier
			.of(() -> new ProcessBuilder(command).redirectErrorStream(true)
				.redirectOutput(ProcessBuilder.Redirect.appendTo(this.folder.resolve("log").toFile()))
				.start())
			.get();
	}

	private ServerProcess serve(List<String> command) {
		start(command);
		Runtime.getRuntime().addShutdownHook(new Thread(this::close));
		ProcessTrial.eventually().ignoreException(ConnectException.class).until(() -> {
			Assert.state(this.process.isAlive(), Files.readString(this.folder.resolve("log")));
			new Socket(InetAddress.getLoopbackAddress(), this.port).close();
			return true;
		});
		return this;
	}

	public int port() {
		return this.port;
	}

	@Override
	public void close() {
		this.process.destroyForcibly().onExit().join();
		FileSystemUtils.deleteRecursively(this.folder.toFile());
	}

}
