package io.queuestarter.internal.engine.handler.pool;

import java.util.ArrayList;
import java.util.List;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/**
 * Tests for {@link Turns}.
 */
class TurnsTests {

	private final Turns turns = new Turns();

	private final PoolUser billing = (size) -> 0;

	private final PoolUser mail = (size) -> 0;

	@Test
	void lanesThenTenantsTakeTurnsAndTheOldestCallGoesFirst() {
		List.of(3, 1, 2).forEach((number) -> add(this.billing, "visa", number));
		add(this.billing, "amex", 4);
		add(this.mail, "", 5);
		add(this.mail, "", 6);
		List<Long> order = new ArrayList<>();
		for (Permit next = this.turns.next((lane, held) -> true); next != null; next = this.turns
			.next((lane, held) -> true)) {
			order.add(next.call.number());
			this.turns.granted(next, true);
			next.isGranted = true;
			this.turns.remove(next);
		}
		assertThat(order).containsExactly(1L, 5L, 4L, 6L, 2L, 3L);
		assertThat(this.turns.lanes()).isEmpty();
	}

	private void add(PoolUser lane, String tenant, long number) {
		CallPermits call = mock();
		given(call.lane()).willReturn(lane);
		given(call.tenant()).willReturn(tenant);
		given(call.number()).willReturn(number);
		this.turns.add(new Permit(call, null, new Permit.Demand(false, false), null));
	}

}
