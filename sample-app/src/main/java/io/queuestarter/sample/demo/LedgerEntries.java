package io.queuestarter.sample.demo;

import java.util.Collections;
import java.util.HashMap;
import java.util.Map;

import org.apache.kafka.clients.producer.RecordMetadata;
import org.springframework.context.annotation.Profile;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.stereotype.Component;

import io.queuestarter.sample.demo.LedgerQueues.Entry;

/** Numbers and sends the entries of demo {@code --ledger}. <em>Not thread-safe.</em> */
@Component
@Profile("ledger")
final class LedgerEntries {

	static final int ACCOUNTS = 200;

	private final KafkaTemplate<String, Entry> kafka;

	private final Map<String, Long> sent = new HashMap<>();

	private long turn;

	/** Each bad entry goes to another account, beginning with this one. */
	private int nextStuck = 7;

	LedgerEntries(KafkaTemplate<String, Entry> kafka) {
		this.kafka = kafka;
	}

	/** Sends an entry for the account whose turn it is. */
	void sendNext() {
		send("account-" + this.turn++ % ACCOUNTS);
	}

	void send(String account) {
		this.kafka.send(LedgerQueues.TOPIC, account, next(account, LedgerQueues.CURRENCY));
	}

	/** Sends an entry that can never be booked. */
	BadEntry sendBad() {
		Entry entry = next("account-" + this.nextStuck++, "EURO");
		RecordMetadata written = this.kafka.send(LedgerQueues.TOPIC, entry.account(), entry).join().getRecordMetadata();
		return new BadEntry(entry.account(), entry.number(),
				written.topic() + "-" + written.partition() + "@" + written.offset());
	}

	private Entry next(String account, String currency) {
		return new Entry(account, this.sent.merge(account, 1L, Long::sum), currency);
	}

	/** The number of each account's last entry. */
	Map<String, Long> sent() {
		return Collections.unmodifiableMap(this.sent);
	}

	/**
	 * An entry with a currency that does not exist.
	 *
	 * @param account the account that it holds
	 * @param number its number in that account
	 * @param target its partition and offset, as a command names them
	 */
	record BadEntry(String account, long number, String target) {

	}

}
