package io.queuestarter.upgrade;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.nio.LongBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.core.env.Environment;

import io.queuestarter.QueueListener;
import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.QueueApp;

/**
 * A process that also runs on the latest release, and books numbered entries with strict
 * order. It keeps the last number of each account in a mapped file, which survives a
 * kill.
 */
public final class LedgerWorker {

	/** Accounts below this number fail until the file "repaired" exists. */
	static final int FAILING = 64;

	static final int ACCOUNTS = 128;

	/** The most entries without a key. They fail while the file "locked" exists. */
	static final int WITHOUT_KEY = 30_000;

	private final File repaired;

	private final File locked;

	private final LongBuffer booked;

	LedgerWorker(Environment environment) throws IOException {
		Path folder = Path.of(environment.getRequiredProperty("folder"));
		this.repaired = folder.resolve("repaired").toFile();
		this.locked = folder.resolve("locked").toFile();
		this.booked = map(folder);
	}

	/**
	 * For each account, the number of its last entry, and after those, the number of its
	 * calls. The calls of each entry without a key follow.
	 */
	static LongBuffer map(Path folder) throws IOException {
		try (RandomAccessFile file = new RandomAccessFile(folder.resolve("booked").toFile(), "rw")) {
			return file.getChannel()
				.map(FileChannel.MapMode.READ_WRITE, 0, (2L * ACCOUNTS + WITHOUT_KEY) * Long.BYTES)
				.asLongBuffer();
		}
	}

	/** The arguments are properties. */
	public static void main(String[] arguments) {
		ChildJvm.endWithParent();
		QueueApp.Builder app = QueueApp.of(LedgerWorker.class).web();
		Stream.of(arguments).map((argument) -> argument.split("=", 2)).forEach((pair) -> app.with(pair[0], pair[1]));
		System.out.println("PORT " + app.start().context().getEnvironment().getProperty("local.server.port"));
	}

	@QueueListener(id = "ledger", topics = "${topic}", groupId = "${topic}", ordering = "key", dlq = "none")
	void book(ConsumerRecord<String, String> entry) {
		if (entry.key() == null) {
			bookWithoutKey(2 * ACCOUNTS + Integer.parseInt(entry.value()));
			return;
		}
		int account = Integer.parseInt(entry.key());
		if (account < FAILING && !this.repaired.exists()) {
			throw new UncheckedIOException(new ConnectException());
		}
		long number = Long.parseLong(entry.value().strip());
		if (number < 1 || number > this.booked.get(account) + 1) {
			System.out.println("WRONG " + number + " of account " + account);
		}
		this.booked.put(account, number);
		this.booked.put(ACCOUNTS + account, this.booked.get(ACCOUNTS + account) + 1);
	}

	private void bookWithoutKey(int index) {
		if (this.locked.exists()) {
			throw new IllegalStateException("Locked");
		}
		this.booked.put(index, this.booked.get(index) + 1);
	}

}
