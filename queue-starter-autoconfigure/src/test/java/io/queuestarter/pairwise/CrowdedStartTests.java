package io.queuestarter.pairwise;

import java.util.Set;

import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.base.finding.Finding;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * While hundreds of queues start, advice on topics waits for 15 seconds. What concerns
 * records does not.
 */
class CrowdedStartTests {

	@Test
	void unusableTopicIsReportedAtOnce() {
		World world = withoutInstances(new Setup().with("dlq.create", false));

		world.join();
		world.run(3_000);

		assertThat(world.instances.get(0).queue.findings().all()).extracting(Finding::kind)
			.contains(Finding.Kind.TOPIC_UNUSABLE);
	}

	@Test
	void sourceThatMayNotBeReadIsReportedAtOnce() {
		World world = withoutInstances(new Setup());
		world.kafka.grants.put(World.TOPIC, Set.of(AclOperation.DESCRIBE));

		world.join();
		world.run(3_000);

		assertThat(world.instances.get(0).queue.findings().all())
			.filteredOn((finding) -> finding.kind() == Finding.Kind.PERMISSION_MISSING)
			.singleElement()
			.extracting(Finding::text)
			.asString()
			.contains("no record is processed");
	}

	@Test
	void sourceThatAppearsDuringTheStartGetsItsSideTopic() {
		World world = withoutInstances(new Setup());
		world.kafka.delete(World.TOPIC);
		world.join();
		world.run(2_000);
		assertThat(world.kafka.ids).doesNotContainKey(World.SIDE);

		world.kafka.create(World.TOPIC, 1);
		world.kafka.rebalance();
		world.run(3_000);

		assertThat(world.kafka.ids).containsKey(World.SIDE);
	}

	private static World withoutInstances(Setup setup) {
		setup.otherQueues = 400;
		World world = setup.on(0, 1).start();
		world.isWatched = false;
		return world;
	}

}
