package io.queuestarter.pairwise;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.testkit.Cases;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * One account in 50 of an ordered queue is down.
 */
@ExtendWith(Quiet.class)
@Tag("simulation")
class OrderedWindowTests {

	@ParameterizedTest
	@Cases(value = { "500, false", "2000, true" }, variants = "60000, false")
	void findingExplainsWhyThePartitionHasStopped(int records, boolean stops) {
		Setup setup = new Setup().withReports().with("ordering", "key");
		// With a capacity, no key is deferred. The variant has none, and so does not
		// stop.
		World world = ((records < 10_000) ? setup.with("ledger.capacity", 1_000) : setup).start();
		world.isWatched = false;
		world.step = 1_000;
		world.send(records, (trip, number) -> {
			trip.key = "account" + number % 50;
			trip.looksLikeOutage = number % 50 == 0;
		});

		world.run(6 * Shop.MINUTE);

		Instance instance = world.instances.get(0);
		assertThat(Shop.finished(world.trips) < records / 50 * 49).isEqualTo(stops);
		assertThat(instance.doctor.findings(instance.queue))
			.filteredOn((finding) -> finding.kind() == Finding.Kind.WATERMARK_STUCK)
			.singleElement()
			.matches((finding) -> finding.text()
				.matches(".*IOException.*stopped for all keys.*/queue-per-provider.md") == stops);
	}

}
