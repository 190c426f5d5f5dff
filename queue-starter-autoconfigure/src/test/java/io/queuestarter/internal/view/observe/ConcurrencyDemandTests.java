package io.queuestarter.internal.view.observe;

import java.util.concurrent.TimeUnit;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

/**
 * Tests for {@link ConcurrencyDemand}. Each look covers 30 seconds.
 */
class ConcurrencyDemandTests {

	private final ConcurrencyDemand demand = new ConcurrencyDemand(new ConcurrencyDemand.Counts(0, 0, 0, 0), 0);

	private long finished;

	private long failed;

	private int looks;

	@Test
	void steadyTrafficWantsWhatItUses() {
		look(10, false, 3000, 10);
		look(10, false, 3000, 10);

		assertThat(this.demand.wanted()).isEqualTo(10);
	}

	@Test
	void burstCountsOnceAndTrafficThatLastsCountsToo() {
		look(10, false, 3000, 10);
		look(10, true, 3000, 6010);
		assertThat(this.demand.wanted()).as("10 for the usual traffic, 10 for the backlog").isCloseTo(20, within(0.1));

		look(10, true, 3000, 12_010);
		assertThat(this.demand.wanted()).as("30 to keep up, 20 for the backlog").isCloseTo(50, within(0.1));
	}

	@Test
	void finishedBacklogIsNotRemembered() {
		look(10, true, 3000, 60_000);
		look(2, false, 60_000, 0);

		assertThat(this.demand.wanted()).isEqualTo(2);
	}

	@Test
	void outageWantsOnlyItsProbe() {
		look(10, false, 3000, 10);
		this.failed += 30;
		look(1, false, 0, 500_000);

		assertThat(this.demand.wanted()).isEqualTo(1);
	}

	@Test
	void backlogUnderARateLimitWantsNoMore() {
		look(3, false, 900, 1_000_000);

		assertThat(this.demand.wanted()).isEqualTo(3);
	}

	@Test
	void slowRecordsWantOneSlotEach() {
		for (int look = 0; look < 20; look++) {
			look(100, false, 0, 100);
		}
		assertThat(this.demand.wanted()).isEqualTo(100);

		look(100, true, 1, 130);
		assertThat(this.demand.wanted()).isEqualTo(130);
	}

	@Test
	void failedAttemptsDoNotMakeRecordsLookSlow() {
		this.failed += 2700;
		look(10, true, 300, 6000);

		assertThat(this.demand.wanted()).as("0.1 s each").isCloseTo(10, within(0.1));
	}

	private void look(int inFlight, boolean isShortOfSlots, int done, int unfinished) {
		this.finished += done;
		this.looks++;
		this.demand.sample(inFlight, isShortOfSlots);
		this.demand.update(
				new ConcurrencyDemand.Counts(this.finished, this.finished + this.failed, unfinished, unfinished),
				TimeUnit.SECONDS.toNanos(30L * this.looks));
	}

}
