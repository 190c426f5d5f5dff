package io.queuestarter.internal.engine.consumer.deferred;

import java.util.Collection;
import java.util.List;
import java.util.Objects;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.consumer.intake.RangeReader;
import io.queuestarter.internal.engine.deferred.DeferredBacklog;
import io.queuestarter.internal.engine.deferred.DeferredKeys;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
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
		if (!this.intake.strategies().mayHaveDeferredKeys()) {
			return List.of();
		}
		// A partition with deferred keys is always busy, and few partitions are.
		List<PartitionRange> ranges = this.intake.flowControl()
			.busy()
			.stream()
			.map(RangeReader::range)
			.filter((range) -> !range.backlogs().isEmpty())
			.toList();
		if (ranges.isEmpty()) {
			return List.of();
		}
		divideMemory(ranges);
		return ranges.stream().map(PartitionRange::partition).toList();
	}

	/**
	 * All keys get an equal share. Those of one partition take at most a quarter of its
	 * memory.
	 */
	private void divideMemory(List<PartitionRange> ranges) {
		int count = ranges.stream().mapToInt((range) -> range.backlogs().size()).sum();
		for (PartitionRange range : ranges) {
			DeferredKeys keys = Objects.requireNonNull(DeferredKeys.of(range));
			keys.shares()
				.setBytesPerKey(Math.min(this.intake.bytesToReadAgain() / count,
						range.memory().bytes().limit() / 4 / keys.all().size()));
		}
	}

	@Override
	public @Nullable Pass nextPass(TopicPartition id) {
		OwnedPartition partition = this.intake.partition(id);
		DeferredKeys keys = (partition != null) ? DeferredKeys.of(partition.ranges().last()) : null;
		if (partition == null || keys == null || !this.intake.admitsAgain(partition)) {
			return null;
		}
		DeferredBacklog chosen = keys.shares().nextToRead();
		return (chosen != null) ? new Sweep(this.intake, partition, keys, chosen) : null;
	}

}
