package io.queuestarter.internal.spring.inbox;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;

import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Database;

/**
 * An inbox in MariaDB and MySQL.
 */
@Tag("slow")
class InnoDbInboxTests {

	@ParameterizedTest
	@Cases(value = "mariadb", variants = "mysql")
	void recordDeliveredAgainIsNotBookedAgain(String product) {
		InboxTests.bookOnceIn(Database.of(product));
	}

	@ParameterizedTest
	@Cases(value = "mariadb", variants = "mysql")
	void batchIsBookedWithoutTheRecordsThatWereBookedBefore(String product) {
		InboxTests.bookBatchesIn(Database.of(product));
	}

}
