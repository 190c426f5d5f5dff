package io.queuestarter.pairwise;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.engine.consumer.snapshot.BacklogFigures;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.OffsetRanges;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A queue that starts behind a backlog while customers keep ordering. It checks each
 * commit on the way.
 */
final class Shop {

	static final long MINUTE = 60_000;

	final World world;

	final List<Trip> old;

	final List<Trip> fresh = new ArrayList<>();

	/** Changes each record before it is sent. */
	BiConsumer<Trip, Integer> kind;

	/** Whether a commit may be ahead of the log until the queue notices. */
	boolean isTruncated;

	int mostGaps;

	long mostOutstanding;

	/** The backlog is two minutes old when the instances start. */
	Shop(Setup setup, int backlog, BiConsumer<Trip, Integer> kind) {
		int instances = setup.instances;
		this.kind = kind;
		this.world = setup.on(0, setup.partitions).start();
		this.world.isWatched = false;
		this.old = this.world.send(backlog, kind);
		this.world.clock.advance(Duration.ofMinutes(2));
		for (int count = 0; count < instances; count++) {
			this.world.join();
		}
	}

	static Setup setup(int instances, int partitions, int slots) {
		return new Setup().on(instances, partitions)
			.with("fresh-first.after", "1m")
			.with("dispatch.max-in-flight", slots);
	}

	static BiConsumer<Trip, Integer> taking(long millis) {
		return (trip, number) -> trip.millis = millis;
	}

	/** Runs while new records arrive, and returns those. */
	List<Trip> sell(int perSecond, int seconds) {
		int first = this.fresh.size();
		long steps = seconds * 1000L / this.world.step;
		for (long step = 1; step <= steps; step++) {
			int count = (int) (step * this.world.step * perSecond / 1000 - (this.fresh.size() - first));
			int before = this.fresh.size();
			this.fresh.addAll(this.world.send(count, (trip, number) -> {
				trip.partition = (before + number) % this.world.kafka.partitions(World.TOPIC).size();
				this.kind.accept(trip, before + number);
			}));
			this.world.run(this.world.step);
			if (step * this.world.step % 2000 == 0) {
				look();
			}
		}
		return List.copyOf(this.fresh.subList(first, this.fresh.size()));
	}

	private void look() {
		for (PartitionView view : views()) {
			assertThat(view.commit().truncated()).as("The commit of %s is truncated", view.partition()).isFalse();
			this.mostGaps = Math.max(this.mostGaps, view.old().unread().size());
			this.mostOutstanding = Math.max(this.mostOutstanding, view.outstanding());
		}
		if (!this.isTruncated && this.world.kafka.isEmpty(World.SIDE)
				&& this.world.kafka.isEmpty(World.SIDE + "-scheduled")) {
			this.world.kafka.commits.forEach(this::requireFinished);
		}
	}

	private void requireFinished(TopicPartition partition, OffsetAndMetadata commit) {
		OffsetRanges settled = AckedSetCodec.decode(commit.offset(), commit.metadata()).orElseThrow().settled();
		assertThat(this.world.kafka.log(partition)
			.stream()
			.filter((record) -> record.offset() < commit.offset() || settled.contains(record.offset()))
			.map((record) -> this.world.tripOf(record.value()))
			.filter((trip) -> !trip.isFinished())
			.limit(3)).as("Committed too early").isEmpty();
	}

	List<PartitionView> views() {
		return this.world.instances.stream().flatMap((instance) -> instance.queue.partitions().stream()).toList();
	}

	BacklogFigures figures() {
		return BacklogFigures.of(views(), this.world.now());
	}

	/** Longest time to the first start; records that have not started count until now. */
	long longestWait(List<Trip> trips) {
		return trips.stream()
			.mapToLong((trip) -> (trip.starts.isEmpty() ? this.world.millis() : trip.starts.get(0)) - trip.sent)
			.max()
			.orElseThrow();
	}

	static long finished(List<Trip> trips) {
		return trips.stream().filter(Trip::isFinished).count();
	}

	long repeats() {
		return this.world.trips.stream().mapToLong((trip) -> trip.starts.size() - 1).sum();
	}

	/** The old records that are left take no more time. */
	void finish() {
		this.old.forEach((trip) -> trip.millis = 0);
		this.world.finish(120 * MINUTE);
		assertThat(figures()).isEqualTo(BacklogFigures.NONE);
	}

}
