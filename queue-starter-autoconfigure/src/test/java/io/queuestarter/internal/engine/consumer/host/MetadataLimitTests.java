package io.queuestarter.internal.engine.consumer.host;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.LongStream;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.OffsetMetadataTooLarge;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.AckedSetText;
import io.queuestarter.internal.engine.ledger.CopyMark;
import io.queuestarter.internal.engine.ledger.CrashMark;
import io.queuestarter.internal.engine.ledger.DeferredKey;
import io.queuestarter.internal.engine.ledger.EndMark;
import io.queuestarter.internal.engine.ledger.HandoverMark;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.OwnerMark;
import io.queuestarter.internal.engine.ledger.PartitionStamp;
import io.queuestarter.internal.engine.ledger.PauseMark;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyMap;
import static org.mockito.BDDMockito.willAnswer;
import static org.mockito.Mockito.mock;

/**
 * The search for the limit of commit metadata, in a partition whose watermark is 100.
 */
class MetadataLimitTests {

	private static final PartitionStamp STAMP = PartitionStamp.of("orders", 0);

	private static final List<OwnerMark> MARKS = List.of(CrashMark.NONE, CrashMark.START, EndMark.ORDERLY,
			new HandoverMark(4711, 150));

	private static final List<PauseMark> PAUSES = List.of(PauseMark.of("", null));

	private final List<OffsetAndMetadata> stored = new ArrayList<>();

	private MetadataLimit limit = new MetadataLimit();

	private int allowed;

	private int requests;

	@ParameterizedTest
	@ValueSource(ints = { 0, 100, 256, 512, 1_000, 1_024, 3_000, 4_095, 4_096, 100_000 })
	void limitIsFound(int allowed) {
		this.allowed = allowed;

		this.limit.find(new OffsetAndMetadata(100, new AckedSetCodec().idleMark(100)), this::send);

		assertThat(this.limit.isKnown()).isTrue();
		assertThat(this.limit.length()).isEqualTo(Math.min(allowed, 4_096));
		assertThat(this.requests).isLessThanOrEqualTo((allowed >= 4_096) ? 1 : 14);
	}

	/** The owner may be killed after any probe. */
	@Test
	void probesSayWhatTheCommitSays() {
		for (int seed = 0; seed < 1_000; seed++) {
			SplittableRandom random = new SplittableRandom(seed);
			this.limit = new MetadataLimit();
			this.stored.clear();
			this.allowed = random.nextBoolean() ? 4_096 : random.nextInt(256, 4_096);
			OffsetAndMetadata commit = commit(random, this.allowed);

			this.limit.find(commit, this::send);

			assertThat(this.limit.length()).as("seed %d", seed).isBetween(this.allowed - 24, this.allowed);
			for (OffsetAndMetadata probe : this.stored) {
				assertThat(probe.leaderEpoch()).contains(7);
				assertThat(read(probe)).as("seed %d", seed).isEqualTo(read(commit));
				assertThat(AckedSetText.copiesIn(probe.metadata())).as("seed %d", seed)
					.isEqualTo(AckedSetText.copiesIn(commit.metadata()));
			}
		}
	}

	/** Empty metadata would look like the commit of a tool that has reset the offset. */
	@Test
	void probesOfAShortCommitKeepItsMarks() {
		this.allowed = 1_024;
		String text = new AckedSetCodec().encode(100, AckedSet.EMPTY, STAMP, CrashMark.START, new CopyMark(true, false))
			.text();
		this.limit.find(new OffsetAndMetadata(100, text), this::send);

		assertThat(this.stored).isNotEmpty().allSatisfy((probe) -> {
			assertThat(read(probe).mark()).isEqualTo(CrashMark.START);
			assertThat(AckedSetText.copiesIn(probe.metadata())).isEqualTo(new CopyMark(true, false));
		});
	}

	@Test
	void interruptedSearchKeepsItsUpperBound() {
		this.allowed = 1_024;

		assertThatExceptionOfType(TimeoutException.class)
			.isThrownBy(() -> this.limit.find(new OffsetAndMetadata(100), (probe) -> {
				if (this.requests == 2) {
					throw new TimeoutException();
				}
				send(probe);
			}));

		assertThat(this.limit.isKnown()).isFalse();
		assertThat(this.limit.length()).isBetween(2_040, 2_048);
	}

	@Test
	void onlyARefusalWithinTheLimitPutsItInDoubt() {
		this.allowed = 1_024;
		this.limit.find(new OffsetAndMetadata(100), this::send);

		this.limit.refused(List.of(new OffsetAndMetadata(100, "x".repeat(1_025))));
		assertThat(this.limit.isKnown()).isTrue();
		this.limit.refused(List.of(new OffsetAndMetadata(100, "x".repeat(1_024))));
		assertThat(this.limit.isKnown()).isFalse();
	}

	@ParameterizedTest
	@ValueSource(ints = { 256, 512, 1_024 })
	void commitThatIsTooLongKeepsItsMarkAndAsManyOffsetsAsFit(int allowed) {
		this.allowed = allowed;
		OffsetRanges.Builder settled = new OffsetRanges.Builder();
		LongStream.range(0, 10_000).forEach((number) -> settled.add(101 + 2 * number, 101 + 2 * number));
		String text = new AckedSetCodec()
			.encode(100, new AckedSet(settled.build(), 0), STAMP, MARKS.get(3), CopyMark.NONE)
			.text();
		Consumer<?, ?> consumer = mock(Consumer.class);
		willAnswer((call) -> {
			call.<Map<TopicPartition, OffsetAndMetadata>>getArgument(0).values().forEach(this::send);
			return null;
		}).given(consumer).commitSync(anyMap(), any());

		this.limit.commitSync(consumer, Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(100, text)),
				Duration.ZERO);

		OffsetAndMetadata last = this.stored.get(this.stored.size() - 1);
		assertThat(last.metadata()).hasSize(allowed);
		assertThat(read(last).mark()).isEqualTo(MARKS.get(3));
		assertThat(read(last).set().settled()).isEqualTo(settled.build().below(read(last).set().settled().end()));
	}

	private void send(OffsetAndMetadata commit) {
		this.requests++;
		if (commit.metadata().length() > this.allowed) {
			throw new OffsetMetadataTooLarge();
		}
		this.stored.add(commit);
	}

	private static AckedSetText read(OffsetAndMetadata commit) {
		return AckedSetText.read(commit.offset(), commit.metadata()).orElseThrow();
	}

	/** A commit of any kind, which may fill the limit. */
	private static OffsetAndMetadata commit(SplittableRandom random, int length) {
		OffsetRanges.Builder settled = new OffsetRanges.Builder();
		int longest = random.nextBoolean() ? 2 : 300;
		long offset = 101;
		for (int left = 1 + random.nextInt(1 << random.nextInt(14)); left > 0; left--) {
			long last = offset + random.nextInt(longest);
			settled.add(offset, last);
			offset = last + 2 + random.nextInt(longest);
		}
		List<DeferredKey> keys = LongStream.range(0, random.nextInt(3))
			.mapToObj((digest) -> new DeferredKey(digest, 100, 5))
			.toList();
		AckedSetCodec codec = new AckedSetCodec();
		codec.limitTo(length);
		AckedSetCodec.Encoded encoded = codec.encode(100, new AckedSet(settled.build(), 101, List.of(), keys), STAMP,
				MARKS.get(random.nextInt(MARKS.size())), new CopyMark(random.nextBoolean(), random.nextBoolean()));
		encoded = random.nextBoolean() ? codec.withPauses(100, encoded, STAMP, PAUSES) : encoded;
		return new OffsetAndMetadata(100, Optional.of(7), encoded.text());
	}

}
