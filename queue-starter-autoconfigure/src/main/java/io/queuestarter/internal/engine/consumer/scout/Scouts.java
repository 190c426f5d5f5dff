package io.queuestarter.internal.engine.consumer.scout;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.engine.admission.Lane;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.consumer.intake.RangeReader;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.reread.Pass;
import io.queuestarter.internal.engine.reread.RereadClient;
import io.queuestarter.internal.engine.reread.Rereader;

/**
 * Tells an outage of some tenants from an outage of all. While tenants are paused and
 * nothing succeeds, a {@link Scout} searches each full source partition for a record that
 * could start. Only then is the partition {@linkplain PartitionRange#isInTheWay in the
 * way}, so that its paused records move to the side topic. <em>Consumer thread only.</em>
 */
public final class Scouts implements RereadClient {

	private static final Logger LOGGER = LoggerFactory.getLogger(Scouts.class);

	private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	/** Time between two requests for the ends of the logs. */
	private static final long ASK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

	/** The time after a request that has blocked the consumer in vain. */
	private static final long ASK_AGAIN_NANOS = TimeUnit.SECONDS.toNanos(10);

	private final Intake intake;

	private final List<Lane> lanes;

	private final List<Lane> lanesWithTenants;

	private final Map<PartitionRange, Scout> scouts = new LinkedHashMap<>();

	/** The partitions that have a scout. */
	private Set<TopicPartition> partitions = Set.of();

	private long checkedNanos;

	private long askFromNanos;

	public Scouts(Intake intake, List<Lane> lanes, long nowNanos) {
		this.intake = intake;
		this.lanes = lanes;
		this.lanesWithTenants = lanes.stream().filter((lane) -> lane.tenantSurplus() != null).toList();
		this.checkedNanos = nowNanos;
		this.askFromNanos = nowNanos;
	}

	/** Tells each range whether it is in the way. Call it between all polls. */
	public void check(Rereader rereader, long nowNanos) {
		if (!this.lanesWithTenants.isEmpty() && nowNanos - this.checkedNanos >= CHECK_NANOS) {
			this.checkedNanos = nowNanos;
			assignScouts();
			this.scouts.values().forEach(Scout::review);
			if (nowNanos - this.askFromNanos >= 0) {
				askForLogEnds(rereader, nowNanos);
			}
		}
		if (!this.scouts.isEmpty()) {
			// Partitions share the memory, so a full one can be in the way of another.
			boolean lacksMemory = this.scouts.values()
				.stream()
				.anyMatch((scout) -> scout.hasFound() && scout.range().memory().queueBytes().isSpent());
			this.scouts.forEach((range, scout) -> range.setInTheWay(lacksMemory || scout.hasFound()));
		}
	}

	private void assignScouts() {
		Set<PartitionRange> ranges = new LinkedHashSet<>();
		if (this.lanesWithTenants.stream().anyMatch(Scouts::mayBeDownForAll)
				&& !this.lanes.stream().allMatch(Lane::isPaused)) {
			for (OwnedPartition partition : this.intake.partitions()) {
				if (partition.role().allowsSkipping()) {
					partition.readers().stream().map(RangeReader::range).forEach(ranges::add);
				}
			}
		}
		this.scouts.keySet().forEach((range) -> range.setInTheWay(false));
		this.scouts.keySet().retainAll(ranges);
		ranges.stream()
			.filter((range) -> range.window().isSoonFull())
			.forEach(
					(range) -> this.scouts.computeIfAbsent(range, (same) -> new Scout(range, this.intake, this.lanes)));
		this.partitions = partitionsOf(this.scouts.values());
	}

	private static boolean mayBeDownForAll(Lane lane) {
		return lane.movesPausedTenants() && lane.circuits().of(null).mayBeDownForAll()
				&& lane.routes().sideTopics().areConfigured();
	}

	/** A scout stops at the end of the log, or it would fetch there in a busy loop. */
	private void askForLogEnds(Rereader rereader, long nowNanos) {
		List<Scout> waiting = this.scouts.values().stream().filter(Scout::needsLogEnd).toList();
		if (waiting.isEmpty()) {
			return;
		}
		try {
			this.askFromNanos = nowNanos + ASK_NANOS;
			Map<TopicPartition, Long> ends = rereader.endOffsets(this, partitionsOf(waiting));
			waiting.forEach((scout) -> scout.setLogEnd(ends.getOrDefault(scout.range().partition(), 0L)));
		}
		catch (TimeoutException ex) {
			this.askFromNanos = nowNanos + ASK_AGAIN_NANOS;
			LOGGER.warn(
					"Could not read the ends of {}, so records behind paused tenants wait; next attempt in {} s: {}",
					partitionsOf(waiting), TimeUnit.NANOSECONDS.toSeconds(ASK_AGAIN_NANOS), ex.toString());
		}
	}

	private static Set<TopicPartition> partitionsOf(Collection<Scout> scouts) {
		Set<TopicPartition> partitions = new LinkedHashSet<>();
		scouts.forEach((scout) -> partitions.add(scout.range().partition()));
		return partitions;
	}

	@Override
	public String subject() {
		return "the records behind paused tenants";
	}

	@Override
	public Collection<TopicPartition> partitionsToRead() {
		return this.partitions;
	}

	@Override
	public @Nullable Pass nextPass(TopicPartition id) {
		OwnedPartition partition = this.partitions.contains(id) ? this.intake.partition(id) : null;
		for (RangeReader reader : (partition != null) ? partition.readers() : List.<RangeReader>of()) {
			Scout scout = this.scouts.get(reader.range());
			if (scout != null && scout.position() != Pass.OVER) {
				return scout;
			}
		}
		return null;
	}

	@Override
	public boolean needsLargeFetches() {
		return true;
	}

}
