package io.queuestarter.sample.demo;

import java.time.Duration;

import org.springframework.context.annotation.Profile;
import org.springframework.stereotype.Component;

import io.queuestarter.sample.demo.LedgerEntries.BadEntry;
import io.queuestarter.sample.demo.LedgerQueues.Booked;

/**
 * The second part of demo {@code --ledger}. The reader frees the stuck account on the
 * operator's page, and then gets another one.
 */
@Component
@Profile("ledger")
final class LedgerExercise {

	/** So few that the demo can wait for hours without filling the disk. */
	private static final int ENTRIES_PER_SECOND = 20;

	/** Until the next bad entry, the page has time to show that all is well. */
	private static final int CALM_TICKS = 7;

	private final LedgerEntries entries;

	private final LedgerQueues queues;

	private final Addresses addresses;

	private final Console console;

	private final DemoProperties demo;

	LedgerExercise(LedgerEntries entries, LedgerQueues queues, Addresses addresses, Console console,
			DemoProperties demo) {
		this.entries = entries;
		this.queues = queues;
		this.addresses = addresses;
		this.console = console;
		this.demo = demo;
	}

	/** Runs until the thread is interrupted, or the process ends. */
	void repeat(BadEntry first) throws InterruptedException {
		for (BadEntry bad = first;; bad = this.entries.sendBad()) {
			// The reader may have freed the first account while the table was printed
			if (isStuck(bad)) {
				invite(bad);
			}
			awaitFreed(bad);
			conclude(bad);
			long calmSeconds = this.demo.tick().multipliedBy(CALM_TICKS).toSeconds();
			this.console.say("For a second try, another account gets a bad entry in %d s.", calmSeconds);
			for (int second = 0; second < calmSeconds; second++) {
				playSecond(bad);
			}
		}
	}

	private void invite(BadEntry bad) {
		this.console.title("Your turn: free " + bad.account());
		this.console.say("One bad entry holds this account, and its later entries wait. The other accounts continue.");
		this.console.gap();
		this.console.unwrapped("1. Open " + this.addresses.page("queue", LedgerQueues.DEFERRING));
		this.console.say("2. Under \"Keys that wait\", find %s and the reason why it fails.", bad.account());
		this.console.say("3. In its row, press \"Dead-letter\" to keep the bad entry, or \"Skip\" to drop it.");
		this.console.say("4. Give a reason, and confirm.");
		this.console.gap();
		this.console.say("Or use the endpoint:");
		this.console.unwrapped("curl %s --json '{\"action\":\"skip\",\"target\":\"%s\",\"reason\":\"demo\"}'"
			.formatted(this.addresses.endpoint(LedgerQueues.DEFERRING), bad.target()));
		this.console.gap();
		this.console.say("The account waits for you. Ctrl+C ends the demo.");
	}

	/** Waits for the operator, and then for the entries that were sent until then. */
	private void awaitFreed(BadEntry bad) throws InterruptedException {
		while (isStuck(bad)) {
			playSecond(bad);
		}
		long last = this.entries.sent().getOrDefault(bad.account(), 0L);
		while (booked(bad).last() < last) {
			playSecond(bad);
		}
	}

	private void conclude(BadEntry bad) {
		Booked booked = booked(bad);
		this.console.title(bad.account() + " is free");
		this.console.say("Entries left out: %,d. Later entries booked: %,d, %s.", booked.leftOut(),
				booked.count() - (bad.number() - 1),
				(booked.outOfOrder() == 0) ? "all in order" : booked.outOfOrder() + " of them out of order");
	}

	private void playSecond(BadEntry bad) throws InterruptedException {
		this.entries.send(bad.account());
		for (int entry = 1; entry < ENTRIES_PER_SECOND; entry++) {
			this.entries.sendNext();
		}
		Thread.sleep(Duration.ofSeconds(1));
	}

	private boolean isStuck(BadEntry bad) {
		return booked(bad).last() < bad.number();
	}

	private Booked booked(BadEntry bad) {
		return this.queues.of(LedgerQueues.DEFERRING).of(bad.account());
	}

}
