package io.queuestarter.sample.demo;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.IntStream;

import org.springframework.context.annotation.Profile;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.stereotype.Component;

/**
 * Demo {@code --ledger}. One account always fails, and another imports more entries than
 * a window holds. The other accounts continue in the queue, but not in the plain
 * listener.
 */
@Component
@Profile("ledger")
final class LedgerStory {

	private static final int ACCOUNTS = 200;

	private static final int IMPORT_ENTRIES = 30_000;

	private static final int LINES_BEFORE_IMPORT = 3;

	private static final int LINES_AFTER_IMPORT = 7;

	private static final List<String> QUEUES = List.of(LedgerQueues.PLAIN, LedgerQueues.DEFERRING);

	private final KafkaListenerEndpointRegistry listeners;

	private final KafkaTemplate<String, LedgerQueues.Entry> kafka;

	private final LedgerQueues queues;

	private final Console console;

	private final DemoProperties demo;

	/** The number of each account's last entry. */
	private final Map<String, Long> sent = new HashMap<>();

	private long number;

	private int lines;

	LedgerStory(KafkaListenerEndpointRegistry listeners, KafkaTemplate<String, LedgerQueues.Entry> kafka,
			LedgerQueues queues, Console console, DemoProperties demo) {
		this.listeners = listeners;
		this.kafka = kafka;
		this.queues = queues;
		this.console = console;
		this.demo = demo;
	}

	/** Runs the demo, and returns whether the promises were kept. */
	boolean tell() throws InterruptedException {
		this.console.title("A ledger with strict order");
		this.console
			.say("%d entries a second go to one partition, for %d accounts. One account is locked, so its entries always fail. "
					+ "A plain listener and a queue book all entries, each account in order. The table counts the entries that wait.",
					this.demo.rate(), ACCOUNTS);
		this.console.gap();
		QUEUES.forEach((id) -> Objects.requireNonNull(this.listeners.getListenerContainer(id)).start());
		this.console.ledgerColumns();
		play(LINES_BEFORE_IMPORT);
		this.console.note("Another account imports %,d entries, which take 20 ms each", IMPORT_ENTRIES);
		IntStream.range(0, IMPORT_ENTRIES).forEach((entry) -> send(LedgerQueues.IMPORTING));
		play(LINES_AFTER_IMPORT);
		long deferring = waiting(LedgerQueues.DEFERRING, LedgerStory::isHealthy);
		Promise continues = new Promise(deferring < this.demo.rate(),
				String.format(Locale.ROOT, "The other accounts continue: %,d of their entries wait, instead of %,d",
						deferring, waiting(LedgerQueues.PLAIN, LedgerStory::isHealthy)));
		this.console.note("The account is unlocked, and the import becomes quick");
		this.queues.repair();
		List<Promise> promises = List.of(continues, catchUp());
		this.console.gap();
		this.console.promises(promises);
		return promises.stream().allMatch(Promise::kept);
	}

	private void play(int count) throws InterruptedException {
		for (int line = 0; line < count; line++) {
			Timetable timetable = Timetable.fromNow(this.demo.rate());
			for (long entry = 0; entry < timetable
				.firstFrom(timetable.startNanos() + this.demo.tick().toNanos()); entry++) {
				TimeUnit.NANOSECONDS.sleep(timetable.dueNanos(entry) - System.nanoTime());
				int account = (int) (this.number++ % ACCOUNTS);
				send((account == 0) ? LedgerQueues.LOCKED : "account-" + account);
			}
			printLine();
		}
	}

	private Promise catchUp() throws InterruptedException {
		long deadline = System.nanoTime() + this.demo.patience().toNanos();
		while (waiting(LedgerQueues.DEFERRING, (account) -> true) > 0 && System.nanoTime() - deadline < 0) {
			Thread.sleep(this.demo.tick().toMillis());
			printLine();
		}
		long waiting = waiting(LedgerQueues.DEFERRING, (account) -> true);
		long outOfOrder = this.queues.of(LedgerQueues.DEFERRING).outOfOrder();
		return new Promise(waiting == 0 && outOfOrder == 0,
				String.format(Locale.ROOT,
						"Both accounts catch up: %,d entries wait, and %,d were repeated or out of order", waiting,
						outOfOrder));
	}

	private void send(String account) {
		this.kafka.send(LedgerQueues.TOPIC, account,
				new LedgerQueues.Entry(account, this.sent.merge(account, 1L, Long::sum)));
	}

	private void printLine() {
		List<Long> cells = new ArrayList<>();
		for (String queue : QUEUES) {
			cells.add(waiting(queue, LedgerQueues.LOCKED::equals));
			cells.add(waiting(queue, LedgerQueues.IMPORTING::equals));
			cells.add(waiting(queue, LedgerStory::isHealthy));
		}
		this.console.ledgerLine(this.demo.tick().multipliedBy(++this.lines), cells);
	}

	private long waiting(String queue, Predicate<String> accounts) {
		return this.queues.of(queue).waiting(this.sent, accounts);
	}

	private static boolean isHealthy(String account) {
		return !account.equals(LedgerQueues.LOCKED) && !account.equals(LedgerQueues.IMPORTING);
	}

}
