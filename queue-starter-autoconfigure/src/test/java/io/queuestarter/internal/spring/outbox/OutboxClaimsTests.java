package io.queuestarter.internal.spring.outbox;

import java.util.List;
import java.util.Map;
import java.util.Set;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * How two instances claim, delay, hold and release rows. The database poses as
 * PostgreSQL, because only there can a search start behind a released row.
 */
class OutboxClaimsTests {

	@AutoClose
	private final SimulatedDatabase database = new SimulatedDatabase("PostgreSQL");

	private final TableRows rows = new TableRows(this.database);

	private final OutboxClaims one = this.rows.newClaims();

	private final OutboxClaims other = this.rows.newClaims();

	@Test
	void leaseIsNotTakenWhileNothingIsDue() {
		this.rows.schedule(1, "a1");
		assertThat(this.one.claim(Set.of())).isEqualTo(OutboxClaims.Claim.NOTHING_DUE);
		assertThat(this.rows.leaseMillis()).isZero();
	}

	@Test
	void rowsOfACrashedInstanceAreClaimedAgainAfterTenSeconds() {
		this.rows.add("a1", "a2");
		this.rows.change("%", "record_key = NULL");
		assertThat(claim(this.one)).containsExactly("a1", "a2");
		assertThat(this.other.claim(Set.of())).isEqualTo(OutboxClaims.Claim.LEASE_TAKEN);
		this.database.pass(10_000);
		assertThat(claim(this.other)).containsExactly("a1", "a2");
	}

	@Test
	void instanceThatLosesTheRaceForTheLeaseGetsNoRows() {
		this.rows.add("a1");
		this.database.beforeNext("SET name", this.rows::letAnotherInstanceTakeTheLease);
		assertThat(this.one.claim(Set.of())).isEqualTo(OutboxClaims.Claim.LEASE_TAKEN);
	}

	@Test
	void holderThatFreezesDuringItsClaimGetsNoRows() {
		this.rows.add("a1");
		claim(this.one);
		this.database.beforeNext("seq >=", () -> {
			this.database.pass(10_000);
			this.rows.letAnotherInstanceTakeTheLease();
		});
		assertThat(this.one.claim(Set.of())).isEqualTo(OutboxClaims.Claim.LEASE_TAKEN);
	}

	@Test
	void delayOfARefusedRowDoublesUpToItsLimit() {
		this.rows.add("a1");
		for (int seconds : List.of(1, 2, 4, 8, 16, 28, 28)) {
			OutboxClaims.Results results = new OutboxClaims.Results();
			results.refused()
				.put(this.one.claim(Set.of()).rows().get(0), new IllegalStateException("No\0way" + "!".repeat(600)));
			this.one.finish(results);
			this.database.pass(1_000L * seconds);
			assertThat(this.rows.column("send_at")).containsExactly(Long.toString(this.database.now()));
		}
		assertThat(this.rows.column("last_error").get(0)).startsWith("java.lang.IllegalStateException: No way");
	}

	@Test
	void slowRowHoldsOnlyItsKeyAndIsClaimedAgainAfterTenSeconds() {
		holdSecondRow();
		this.rows.add("a3", "b1");
		this.database.pass(9_999);
		assertThat(claim(this.one)).containsExactly("b1");
		assertThat(this.rows.column("send_at")).endsWith("-1", "-1", "0");
		assertThat(this.rows.column("last_error")).containsOnlyNulls();
		this.database.pass(1);
		assertThat(claim(this.one)).containsExactly("b1", "a1");
	}

	@Test
	void keyIsReleasedSoonAfterAnOperatorHasDeletedItsDelayedRow() {
		this.database.beforeNext("HAVING", () -> this.database.pass(10));
		holdSecondRow();
		this.rows.delete("a1");
		this.rows.add("a3");
		this.database.pass(489);
		assertThat(claim(this.one)).isEmpty();
		this.database.pass(1);
		assertThat(claim(this.one)).containsExactly("a2", "a3");
	}

	@Test
	void onlyTheHolderOfTheLeaseReleasesRows() {
		this.database.beforeNext("HAVING", () -> this.database.pass(10));
		OutboxClaims.Results lateAnswer = holdSecondRow();
		this.one.freeLease();
		claim(this.other);
		this.one.finish(lateAnswer);
		assertThat(this.rows.column("send_at")).containsExactly("-1");

		this.other.freeLease();
		assertThat(claim(this.one)).containsExactly("a2");
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void releasedRowKeepsItsPlaceAlthoughSearchesHavePassedIt(boolean isReleasedByOther) {
		OutboxClaims.Results lateAnswer = holdSecondRow();
		letSearchesMoveOn(() -> this.rows.add("x1"));
		this.rows.add("a3");
		this.one.freeLease();
		(isReleasedByOther ? this.other : this.one).finish(lateAnswer);
		this.other.freeLease();
		assertThat(this.rows.column("send_at")).containsExactly("0", "0");
		assertThat(claim(this.one)).containsExactly("a2", "a3");
	}

	@Test
	void searchesPassNoRetryWhileATopicFails() {
		letSearchesMoveOn(() -> this.rows.schedule(0, "x1"), "orders");
		this.rows.schedule(-60_000, "a1");
		assertThat(claim(this.one)).containsExactly("a1");
	}

	/** Makes the send of a1 slow, so that a2 is held. Returns the late answer to a1. */
	private OutboxClaims.Results holdSecondRow() {
		this.rows.add("a1", "a2");
		OutboxRow first = this.one.claim(Set.of()).rows().get(0);
		this.one.finish(new OutboxClaims.Results(List.of(), List.of(), Map.of(), List.of(first)));
		OutboxClaims.Claim claim = this.one.claim(Set.of());
		assertThat(claim.rows()).isEmpty();
		assertThat(claim.mayHaveMore()).isTrue();
		return new OutboxClaims.Results(List.of(first), List.of(first.orderKey()), Map.of(), List.of());
	}

	private void letSearchesMoveOn(Runnable addRow, String... failingTopics) {
		this.database.beforeEach("seq >=", () -> this.database.pass(1_000));
		for (int second = 0; second < 6; second++) {
			addRow.run();
			assertThat(TableRows.labels(this.one.claim(Set.of(failingTopics)).rows())).containsExactly("x1");
			this.rows.delete("x1");
		}
	}

	private static List<String> claim(OutboxClaims instance) {
		return TableRows.labels(instance.claim(Set.of()).rows());
	}

}
