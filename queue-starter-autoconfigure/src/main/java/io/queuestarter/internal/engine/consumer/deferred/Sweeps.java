package io.queuestarter.internal.engine.consumer.deferred;

import java.util.Collection;
import java.util.List;
import java.util.Objects;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.deferred.DeferredBacklog;
import io.queuestarter.internal.engine.deferred.DeferredKeys;
import io.queuestarter.internal.engine.reread.Pass;
import io.queuestarter.internal.engine.reread.RereadClient;

/**
 * Asks for the backlogs of one consumer's deferred keys, with one {@link Sweep} at a time
 * in each partition. <em>Consumer thread only.</em>
 */
public final class Sweeps implements RereadClient {

	private final Intake intake;

	public Sweeps(Intake intake) {
		this.intake = intake;
	}

	@Override
	public String subject() {
		return "the records of deferred keys";
	}

	@Override
	public Collection<TopicPartition> partitionsToRead() {
		List<OwnedPartition> partitions = this.intake.partitionsWithDeferredKeys();
		if (partitions.isEmpty()) {
			return List.of();
		}
		divideMemory(partitions);
		return partitions.stream().map(OwnedPartition::id).toList();
	}

	/**
	 * All keys get an equal share. Those of one partition take at most a quarter of its
	 * memory.
	 */
	private void divideMemory(List<OwnedPartition> partitions) {
		int count = partitions.stream().mapToInt((partition) -> partition.ranges().backlogs().size()).sum();
		for (OwnedPartition partition : partitions) {
			DeferredKeys keys = Objects.requireNonNull(DeferredKeys.of(partition.ranges().last()));
			keys.shares()
				.setBytesPerKey(Math.min(this.intake.bytesForDeferredKeys() / count,
						partition.reader().range().memory().bytes().limit() / 4 / keys.all().size()));
		}
	}

	@Override
	public @Nullable Pass nextPass(TopicPartition id) {
		OwnedPartition partition = this.intake.partition(id);
		DeferredKeys keys = (partition != null) ? DeferredKeys.of(partition.ranges().last()) : null;
		if (partition == null || keys == null || !this.intake.admitsDeferred(partition)) {
			return null;
		}
		DeferredBacklog chosen = keys.shares().nextToRead();
		return (chosen != null) ? new Sweep(this.intake, partition, keys, chosen) : null;
	}

}
