package io.queuestarter.internal.spring.outbox;

import org.junit.jupiter.api.Tag;

import io.queuestarter.testkit.Database;

@Tag("slow")
class MySqlOutboxTests extends AbstractOutboxTests {

	@Override
	String newDatabase() {
		return Database.mysql();
	}

}
