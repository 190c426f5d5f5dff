package io.queuestarter.sample.demo;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.IntStream;

import org.springframework.context.annotation.Profile;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.stereotype.Component;

import io.queuestarter.sample.demo.LedgerEntries.BadEntry;
import io.queuestarter.sample.demo.LedgerQueues.Booked;

/**
 * Demo {@code --ledger}. A bad entry holds one account, and another account imports more
 * entries than a window holds. The other accounts continue in the queue, but not in the
 * plain listener. {@link LedgerExercise} follows.
 */
@Component
@Profile("ledger")
final class LedgerStory {

	private static final int IMPORT_ENTRIES = 30_000;

	private static final int LINES_BEFORE_IMPORT = 3;

	private static final int LINES_AFTER_IMPORT = 7;

	private static final List<String> QUEUES = List.of(LedgerQueues.PLAIN, LedgerQueues.DEFERRING);

	private final KafkaListenerEndpointRegistry listeners;

	private final LedgerEntries entries;

	private final LedgerQueues queues;

	private final Addresses addresses;

	private final Console console;

	private final DemoProperties demo;

	private int lines;

	LedgerStory(KafkaListenerEndpointRegistry listeners, LedgerEntries entries, LedgerQueues queues,
			Addresses addresses, Console console, DemoProperties demo) {
		this.listeners = listeners;
		this.entries = entries;
		this.queues = queues;
		this.addresses = addresses;
		this.console = console;
		this.demo = demo;
	}

	/** Runs the comparison. The queue keeps running, with its stuck account. */
	Ending tell() throws InterruptedException {
		QUEUES.forEach((id) -> container(id).start());
		BadEntry bad = this.entries.sendBad();
		introduce(bad);
		play(LINES_BEFORE_IMPORT, bad);
		this.console.note("Another account imports %,d entries, which take 20 ms each", IMPORT_ENTRIES);
		IntStream.range(0, IMPORT_ENTRIES).forEach((entry) -> this.entries.send(LedgerQueues.IMPORTING));
		play(LINES_AFTER_IMPORT, bad);
		long deferring = waiting(LedgerQueues.DEFERRING, others(bad));
		Promise continues = new Promise(deferring < this.demo.rate(),
				String.format(Locale.ROOT, "The other accounts continue: %,d of their entries wait, instead of %,d",
						deferring, waiting(LedgerQueues.PLAIN, others(bad))));
		this.console.note("The import becomes quick");
		this.queues.speedUpImport();
		List<Promise> promises = List.of(continues, catchUp(bad));
		this.console.note("The plain listener cannot pass the bad entry, so the demo stops it");
		container(LedgerQueues.PLAIN).stop();
		this.console.gap();
		this.console.promises(promises);
		return new Ending(promises.stream().allMatch(Promise::kept), bad);
	}

	private void introduce(BadEntry bad) {
		this.console.title("A ledger that books each account in order");
		this.console.say("%d entries a second go to one partition, for %d accounts. One entry of %s has an unknown "
				+ "currency, so that account is stuck. A plain listener and a queue get the same entries. The table "
				+ "counts those that wait. Afterwards, you can free the account on the operator's page:",
				this.demo.rate(), LedgerEntries.ACCOUNTS, bad.account());
		this.console.unwrapped(this.addresses.page("queue", LedgerQueues.DEFERRING));
		this.console.gap();
		this.console.ledgerColumns();
	}

	private void play(int count, BadEntry bad) throws InterruptedException {
		for (int line = 0; line < count; line++) {
			Timetable timetable = Timetable.fromNow(this.demo.rate());
			for (long entry = 0; entry < timetable
				.firstFrom(timetable.startNanos() + this.demo.tick().toNanos()); entry++) {
				TimeUnit.NANOSECONDS.sleep(timetable.dueNanos(entry) - System.nanoTime());
				this.entries.sendNext();
			}
			printLine(bad);
		}
	}

	private Promise catchUp(BadEntry bad) throws InterruptedException {
		long deadline = System.nanoTime() + this.demo.patience().toNanos();
		while (waiting(LedgerQueues.DEFERRING, LedgerQueues.IMPORTING::equals) > 0
				&& System.nanoTime() - deadline < 0) {
			Thread.sleep(this.demo.tick().toMillis());
			printLine(bad);
		}
		Booked booked = this.queues.of(LedgerQueues.DEFERRING).of(LedgerQueues.IMPORTING);
		return new Promise(booked.count() == IMPORT_ENTRIES && booked.outOfOrder() == 0,
				String.format(Locale.ROOT, "The import catches up: %,d entries are booked, %,d of them out of order",
						booked.count(), booked.outOfOrder()));
	}

	private void printLine(BadEntry bad) {
		List<Long> cells = new ArrayList<>();
		for (String queue : QUEUES) {
			cells.add(waiting(queue, bad.account()::equals));
			cells.add(waiting(queue, LedgerQueues.IMPORTING::equals));
			cells.add(waiting(queue, others(bad)));
		}
		this.console.ledgerLine(this.demo.tick().multipliedBy(++this.lines), cells);
	}

	private long waiting(String queue, Predicate<String> accounts) {
		return this.queues.of(queue).waiting(this.entries.sent(), accounts);
	}

	private static Predicate<String> others(BadEntry bad) {
		return (account) -> !account.equals(bad.account()) && !account.equals(LedgerQueues.IMPORTING);
	}

	private MessageListenerContainer container(String id) {
		return Objects.requireNonNull(this.listeners.getListenerContainer(id));
	}

	/**
	 * Result of the comparison.
	 *
	 * @param good whether the promises were kept
	 * @param bad the entry that holds its account
	 */
	record Ending(boolean good, BadEntry bad) {

	}

}
