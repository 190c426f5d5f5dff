package io.queuestarter.internal.spring.outbox;

import java.util.function.Function;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** Only one instance at a time holds the lease. */
class OutboxLeaseTests {

	@AutoClose
	private final SimulatedDatabase database = new SimulatedDatabase("H2");

	private final TableRows rows = new TableRows(this.database);

	private final OutboxLease one = new OutboxLease(this.rows.table);

	private final OutboxLease other = new OutboxLease(this.rows.table);

	@Test
	void anotherInstanceGetsTheLeaseAfterTenSeconds() {
		assertThat(succeeds(this.one::take)).isTrue();
		this.database.pass(9_999);
		assertThat(succeeds(this.other::take)).isFalse();
		assertThat(read(this.one).isFree()).isFalse();
		assertThat(this.one.isHeld()).isTrue();

		this.database.pass(1);
		assertThat(read(this.one).isFree()).isTrue();
		assertThat(this.one.isHeld()).isFalse();
		assertThat(succeeds(this.other::take)).isTrue();
	}

	@Test
	void formerHolderCanNeitherKeepNorRenewNorFreeIt() {
		succeeds(this.one::take);
		OutboxLease.State fresh = read(this.one);
		this.database.pass(9_000);
		OutboxLease.State old = read(this.one);
		assertThat(succeeds(this.one::free)).isTrue();
		assertThat(succeeds(this.other::take)).isTrue();

		assertThat(keeps(fresh)).isFalse();
		assertThat(keeps(old)).isFalse();
		assertThat(succeeds(this.one::renew)).isFalse();
		assertThat(succeeds(this.one::free)).isFalse();
		assertThat(read(this.other).isOwn()).isTrue();
		assertThat(this.rows.leaseMillis()).isEqualTo(10_000);
	}

	@Test
	void holderRenewsItOnlyAfterAQuarterOfItsTime() {
		succeeds(this.one::take);
		this.database.pass(2_500);
		assertThat(keeps(read(this.one))).isTrue();
		assertThat(this.rows.leaseMillis()).isEqualTo(7_500);

		this.database.pass(1);
		assertThat(keeps(read(this.one))).isTrue();
		assertThat(this.rows.leaseMillis()).isEqualTo(10_000);
	}

	@Test
	void onlyOneOfTwoInstancesThatCreateItsRowGetsIt() {
		this.database.beforeNext("MERGE", () -> succeeds(this.other::take));
		assertThat(succeeds(this.one::take)).isFalse();
		assertThat(this.other.isHeld()).isTrue();
	}

	@Test
	void eachServiceHasItsOwnLease() {
		succeeds(this.one::take);
		assertThat(succeeds(new OutboxLease(new OutboxTable(this.database, "mail"))::take)).isTrue();
	}

	private boolean keeps(OutboxLease.State state) {
		return succeeds((session) -> this.one.keep(session, state));
	}

	private OutboxLease.State read(OutboxLease lease) {
		return this.rows.table.inTransaction(lease::read);
	}

	private boolean succeeds(Function<OutboxSession, Boolean> change) {
		return this.rows.table.inTransaction(change);
	}

}
