package io.queuestarter.internal.engine.consumer;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToLongFunction;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.Consumers;
import io.queuestarter.internal.engine.consumer.client.CombinedConsumer;
import io.queuestarter.internal.engine.consumer.client.ConsumerSignal;
import io.queuestarter.internal.engine.consumer.client.DeniedTopics;
import io.queuestarter.internal.engine.consumer.client.Positions;
import io.queuestarter.internal.engine.consumer.commit.Committer;
import io.queuestarter.internal.engine.consumer.commit.LastCommit;
import io.queuestarter.internal.engine.consumer.deferred.PartyFeeder;
import io.queuestarter.internal.engine.consumer.deferred.Sweeps;
import io.queuestarter.internal.engine.consumer.freshfirst.FreshFirst;
import io.queuestarter.internal.engine.consumer.freshfirst.Gaps;
import io.queuestarter.internal.engine.consumer.host.ConsumerHost;
import io.queuestarter.internal.engine.consumer.host.OffsetReset;
import io.queuestarter.internal.engine.consumer.intake.FetchFlowControl;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.consumer.intake.PendingRecordEvictor;
import io.queuestarter.internal.engine.consumer.intake.PriorityTracker;
import io.queuestarter.internal.engine.consumer.intake.ReadFirst;
import io.queuestarter.internal.engine.consumer.intake.RetentionLoss;
import io.queuestarter.internal.engine.consumer.rebalance.LateCalls;
import io.queuestarter.internal.engine.consumer.rebalance.PartitionRevoker;
import io.queuestarter.internal.engine.consumer.rebalance.PartitionStarter;
import io.queuestarter.internal.engine.consumer.rebalance.PausedPartitions;
import io.queuestarter.internal.engine.consumer.rebalance.RebalanceHandler;
import io.queuestarter.internal.engine.consumer.rebalance.SideCatchUp;
import io.queuestarter.internal.engine.consumer.rebalance.SidePartitions;
import io.queuestarter.internal.engine.consumer.scout.Scouts;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionViews;
import io.queuestarter.internal.engine.consumer.topicid.RecreatedTopicDetector;
import io.queuestarter.internal.engine.crash.CrashSearch;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.PartitionRanges;
import io.queuestarter.internal.engine.reread.Readers;
import io.queuestarter.internal.engine.reread.Rereader;
import io.queuestarter.internal.engine.room.PartitionUnblocker;
import io.queuestarter.internal.engine.step.PollStep;
import io.queuestarter.internal.engine.step.PollSteps;
import io.queuestarter.internal.engine.waiting.Refetcher;

/**
 * Creates the parts of one consumer, and lists its work between two polls. To add work,
 * add a {@link PollStep} to that list.
 */
public final class ConsumerWiring {

	private ConsumerWiring() {
	}

	/**
	 * Creates a poll loop.
	 * @param member the Kafka consumer that joins the group
	 * @param readers creates the consumers that read outside the group
	 * @param signal wakes the consumer thread when there is room for records
	 * @param intake receives the polled records
	 * @param unblocker moves records that block a partition
	 * @param reset where partitions without a committed offset start
	 */
	public static QueueConsumer wire(ConsumerHost queue, Consumer<byte[], byte[]> member, Readers readers,
			TimeSource time, ConsumerSignal signal, Intake intake, PartitionUnblocker unblocker, OffsetReset reset) {
		CombinedConsumer combined = new CombinedConsumer(member, readers, time);
		Consumer<byte[], byte[]> consumer = Consumers.proxy(combined);
		Positions positions = new Positions(consumer);
		FetchFlowControl flowControl = intake.flowControl();
		RecreatedTopicDetector recreatedTopics = new RecreatedTopicDetector(queue.shared().topicIds());
		DeniedTopics deniedTopics = new DeniedTopics(consumer);
		RetentionLoss retentionLoss = new RetentionLoss(combined::consumerOf, positions, flowControl,
				intake.counts().lost(), time.nanoTime());
		CrashSearch crashSearch = new CrashSearch(queue.shared().crashHost());
		SidePartitions sidePartitions = new SidePartitions(queue, combined);
		SideCatchUp sideCatchUp = new SideCatchUp(queue, consumer, intake, time.nanoTime());
		PartitionStarter starter = new PartitionStarter(queue, consumer, time, intake, recreatedTopics, crashSearch,
				sideCatchUp, reset);
		PausedPartitions pauses = new PausedPartitions(queue, consumer, intake, starter, sidePartitions);
		Membership membership = new Membership(queue, member, consumer, pauses, time);
		Admitter admitter = new Admitter(queue, intake, membership, starter, crashSearch,
				new PriorityTracker(consumer, intake, time), pauses);
		Refetcher refetcher = unblocker.refetcher();
		Gaps gaps = new Gaps(queue.id(), intake, pauses::byContainer, time.nanoTime());
		Scouts scouts = new Scouts(intake, unblocker.lanes(), time.nanoTime());
		Rereader rereader = new Rereader(List.of(refetcher, new Sweeps(intake), gaps, scouts), readers,
				intake::bytesToReadAgain,
				(subject, error) -> queue.readFailed("reread", subject + " cannot be read, so they wait", error), time);
		FreshFirst freshFirst = new FreshFirst(queue, intake, rereader, gaps, positions, time);
		Committer committer = new Committer(queue, consumer, time, intake, recreatedTopics);
		PartitionViews views = new PartitionViews(consumer, intake, committer, freshFirst, queue, time);
		// A wait for late calls can outlast the session, and the workers still run the
		// polled records of the other partitions.
		PollSteps duringLateCalls = new PollSteps(queue.id(), time, membership, views);
		PartitionRevoker revoker = new PartitionRevoker(queue,
				new LastCommit(queue.id(), consumer, queue.shared().metadataLimit(), time,
						committer.schedule()::isInFlight),
				time, signal, recreatedTopics, crashSearch, new LateCalls(queue, time, signal, duringLateCalls::run));
		RebalanceHandler rebalances = new RebalanceHandler(queue, consumer, intake, sidePartitions, starter, revoker,
				pauses, views::take);
		PollResults results = new PollResults(consumer, intake, positions, retentionLoss, recreatedTopics, revoker);
		Iterable<PartitionRange> ranges = intake.ranges();
		ToLongFunction<TopicPartition> positionOf = positions::of;
		Function<TopicPartition, @Nullable PartitionRanges> rangesOf = (
				id) -> Optional.ofNullable(intake.partition(id)).map(OwnedPartition::ranges).orElse(null);

		// @formatter:off
		PollSteps steps = new PollSteps(queue.id(), time,
				// 1. Return to records that the container has dropped, before any step uses a position.
				(now) -> results.seekBackToDropped(),

				// 2. Check ownership, because no record may start in a partition of another instance.
				membership,
				rebalances,

				// 3. Learn what the brokers have changed, and start partitions whose commit has become
				// known. No later step may use or commit the old offsets of a recreated topic.
				starter.beforeJoining(),
				(now) -> recreatedTopics.requestIdsIfDue(intake.partitions(), now),
				(now) -> starter.restartFromBeginning(recreatedTopics.findStale(intake.partitions())),
				PollStep.of((now) -> rebalances.askAgainIfDue(),
						(now) -> starter.waiting().isEmpty() ? PollStep.NO_DEADLINE : PartitionStarter.ASK_AGAIN_NANOS),
				deniedTopics::askIfDue,
				retentionLoss::checkPositionsIfDue,
				results::rewindTruncatedIfDue,
				(now) -> starter.notePositions(positionOf),

				// 4. Choose where each partition is read, so that old records that fresh-first jumps over
				// do not start before the new ones. The seek is last, because the others move positions.
				PollStep.of((now) -> {
					if (freshFirst.jumpIfDue(pauses.byContainer())) {
						views.outdate();
					}
				}, (now) -> freshFirst.nanosUntilCheck()),
				gaps,
				(now) -> starter.seekWhereRequired(),

				// 5. Admit records. The crash search is first, because it decides which may start.
				crashSearch,
				sideCatchUp::proceed,
				new MergedLetters(queue, () -> queue.checkLetters(rangesOf), committer.schedule(), time.nanoTime()),
				(now) -> flowControl.measureReadAheadIfDue(positions, now),
				new ReadFirst(flowControl, positions)::update,
				admitter,

				// 6. Make room, and read again what waits in the log. Admission has shown what fits.
				new PendingRecordEvictor(consumer, flowControl, time.nanoTime())::evictIfNeeded,
				(now) -> scouts.check(rereader, now),
				(now) -> unblocker.unblockIfDue(ranges, now),
				(now) -> refetcher.collectWanted(ranges, now),
				rereader,
				new PartyFeeder(intake),

				// 7. Commit the newest watermarks and crash marks. Records may wait for a crash mark, so
				// the crash search can ask for an early commit.
				(now) -> committer.schedule().capInterval(crashSearch.commitIntervalNanos(now)),
				committer,

				// 8. Show operators the results of all steps above.
				views,

				// 9. Pause the partitions that are still full after a brief wait.
				(now) -> {
					if (admitter.shouldAwaitRoom() && rereader.nanosUntilDue(now) >= PollStep.SOON_NANOS) {
						signal.await(PollStep.SOON_NANOS);
						admitter.run(time.nanoTime());
					}
				},
				(now) -> pauses.apply());
		// @formatter:on

		Poller poller = new Poller(queue, combined, flowControl, committer.schedule(), crashSearch, deniedTopics,
				signal, time);
		return new QueueConsumer(steps, poller, results, admitter, membership, time,
				new ConsumerParts(queue, member, signal, intake, pauses, rebalances, views, committer));
	}

}
