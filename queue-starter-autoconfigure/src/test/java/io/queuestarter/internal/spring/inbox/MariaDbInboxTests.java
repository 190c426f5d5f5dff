package io.queuestarter.internal.spring.inbox;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.testkit.Database;

/**
 * An inbox in MariaDB.
 */
@Tag("slow")
class MariaDbInboxTests {

	@Test
	void recordDeliveredAgainIsNotBookedAgain() {
		InboxTests.bookOnceIn(Database.mariadb());
	}

	@Test
	void batchIsBookedWithoutTheRecordsThatWereBookedBefore() {
		InboxTests.bookBatchesIn(Database.mariadb());
	}

}
