package io.queuestarter.pairwise;

import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Control creates side and schedule topics, and has the right instances read them.
 */
@ExtendWith(Quiet.class)
class TopicControlTests {

	@Test
	void scheduleTopicIsCreatedByItsFirstRecordAndAnnouncedToItsReader() {
		World world = new Setup().on(2, 2).start();
		world.run(30_000);
		assertThat(world.kafka.ids).containsOnlyKeys(World.TOPIC, World.SIDE, "trips-dlq");

		Trip trip = world.send(1, (each, number) -> {
			each.partition = 1;
			each.due = 300_000;
		}).get(0);
		world.run(Operator.LEARN_MILLIS + 1_000);
		assertThat(world.instances)
			.filteredOn((instance) -> instance.queue.partitions().stream().anyMatch(PartitionView::scheduled))
			.map((instance) -> instance.member)
			.containsExactly(world.kafka.owners.get(new TopicPartition(World.TOPIC, 0)));

		world.finish(300_000);
		assertThat(trip.processed).isBetween(300_000L, 301_000L);
	}

	@Test
	void sideTopicOfAnEarlierVersionWorksAndIsReported() {
		Setup setup = new Setup().with("ordering", "key").on(1, 2);
		setup.hasNarrowSide = true;
		World world = setup.start();

		world.send(10, (trip, number) -> trip.due = 15_000);
		world.finish(20_000);

		assertThat(world.instances.get(0).queue.findings().all()).singleElement()
			.matches((finding) -> finding.kind() == Finding.Kind.TOPIC_WEAK)
			.asString()
			.contains("--alter --topic " + World.SIDE + " --partitions 2");
	}

}
