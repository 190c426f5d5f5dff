package io.queuestarter.internal.control.browse.count;

import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.LongStream;

import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.browse.Letters;
import io.queuestarter.internal.control.browse.resolved.LetterLog;
import io.queuestarter.internal.control.browse.resolved.Resolved;
import io.queuestarter.internal.control.browse.resolved.ResolvedNotes;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Seeds;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Letters arrive, expire and are resolved while they are counted in steps.
 */
class PartitionCountTests {

	private final LetterSource source = new LetterSource(null, Set.of("trips-dlq"), "billing", "billing",
			"trips"::equals);

	@Test
	void countIsThatOfAFullScan() {
		SplittableRandom random = Seeds.random("partition count");
		LogSpan span = new LogSpan(0, 10_000);
		OffsetRanges resolved = OffsetRanges.EMPTY;
		PartitionCount count = null;
		for (int step = 0; step < Effort.of(40, 400); step++) {
			span = new LogSpan(span.start() + random.nextInt(2) * random.nextInt(200),
					span.end() + 200 + random.nextInt(900));
			long first = random.nextLong(span.end());
			OffsetRanges.Builder more = new OffsetRanges.Builder();
			more.add(first, Math.min(span.end() - 1, first + random.nextInt(1 << random.nextInt(14))));
			resolved = OffsetRanges.union(List.of(resolved, more.build()));
			LetterLog log = new LetterLog(Uuid.ZERO_UUID, span, new Resolved(0, resolved));
			count = new PartitionCount(this.source, log, count, new LetterStatistics.Names());
			while (count.toRead().size() > 0) {
				assertThat(PartitionCount.overview("", List.of(count)).complete()).isFalse();
				long stop = Math.min(span.end(), count.toRead().start() + random.nextInt(9_000));
				LongStream.range(Math.max(0, count.toRead().start() - 5), stop)
					.mapToObj(PartitionCountTests::letter)
					.forEach(count::add);
				boolean hasFailed = random.nextInt(10) == 0;
				if (!hasFailed) {
					count.reached(stop);
				}
				count = new PartitionCount(this.source, log, count, new LetterStatistics.Names());
			}

			TopicOverview overview = PartitionCount.overview("", List.of(count));
			assertThat(overview.complete()).isTrue();
			assertThat(overview.depth()).isEqualTo(LongStream.range(span.start(), span.end())
				.filter((offset) -> offset % 3 > 0 && !log.resolved().contains(offset))
				.count());
		}
	}

	@ParameterizedTest
	@CsvSource({ "billing, billing, trips, true", "billing, renamed, trips, true", "billing, billing, dropped, true",
			"billing, refunds, refunds, false", "mail, billing, trips, false", "billing.test, billing, trips, false" })
	void letterBelongsToTheQueueWithItsGroupAndItsIdOrTopic(String group, String queue, String origin, boolean isOwn) {
		DeadLetter letter = Letters.letter()
			.header(KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP, group)
			.header(DeadLetterHeaders.LISTENER, queue)
			.header(KafkaHeaders.DLT_ORIGINAL_TOPIC, origin)
			.header(ResolvedNotes.HEADER, "set by a producer")
			.make();

		assertThat(List.of(this.source.owns(letter), this.source.mayDelete(letter))).containsExactly(isOwn,
				isOwn && letter.group() != null);
	}

	private static DeadLetter letter(long offset) {
		return Letters.at("trips-dlq", 0, offset)
			.header(KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP, (offset % 3 > 0) ? "billing" : "mail")
			.make();
	}

}
