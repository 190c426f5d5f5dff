package io.queuestarter.internal.control.browse.resolved;

import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.UnreadableException;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** The format of a commit that says which letters are resolved. */
class ResolvedCommitTests {

	private final AckedSetCodec codec = new AckedSetCodec();

	@Test
	void commitIsReadAsItWasWritten() {
		for (ResolvedCommit commit : List.of(commit(null), commit(null, 12, 14), commit(new LogSpan(50, 52)),
				commit(new LogSpan(50, 52), 12, 14))) {
			assertThat(ResolvedCommit.read(write(commit))).contains(commit);
		}
	}

	@Test
	void commitWithOnlyAWatermarkDiffersFromThatOfAnotherConsumer() {
		OffsetAndMetadata commit = write(new ResolvedCommit(10, OffsetRanges.EMPTY, null, PartitionStamp.NONE));

		assertThat(Resolved.of(commit, null, 50).watermark()).isEqualTo(10);
	}

	@Test
	void metadataMayReachItsLimitButNotExceedIt() {
		ResolvedCommit commit = commit(null, 12, 14);
		int length = write(commit).metadata().length();

		assertThat(commit.write(this.codec, length)).isPresent();
		assertThat(commit.write(this.codec, length - 1)).isEmpty();
	}

	@Test
	void commitWhoseOffsetWasMovedIsUnreadable() {
		String metadata = write(commit(new LogSpan(50, 52))).metadata();

		assertThat(ResolvedCommit.read(new OffsetAndMetadata(11, metadata))).isEmpty();
	}

	@Test
	void commitThatRefersToAnEmptySpanOfNotesIsUnreadable() {
		assertThat(ResolvedCommit.read(write(commit(new LogSpan(50, 50))))).isEmpty();
	}

	@Test
	void commitWithNotesCountsOnlyTogetherWithThem() {
		OffsetAndMetadata commit = write(commit(new LogSpan(50, 52), 12));

		assertThat(Resolved.of(commit, offsets(5, 20), 52)).isEqualTo(new Resolved(10, offsets(12, 20)));
		assertThatExceptionOfType(UnreadableException.class).isThrownBy(() -> Resolved.of(commit, null, 52));
	}

	@Test
	void onlyAnUnknownVersionIsNewer() {
		assertThat(Stream.of("qs2rAAAA", "qs4:damaged", "qs5:0", "other").filter(ResolvedCommit::isNewer))
			.containsExactly("qs5:0");
	}

	private OffsetAndMetadata write(ResolvedCommit commit) {
		return commit.write(this.codec, AckedSetCodec.MAX_LENGTH).orElseThrow();
	}

	private static ResolvedCommit commit(LogSpan notes, long... listed) {
		return new ResolvedCommit(10, offsets(listed), notes, PartitionStamp.of("id", 0));
	}

	private static OffsetRanges offsets(long... offsets) {
		OffsetRanges.Builder ranges = new OffsetRanges.Builder();
		LongStream.of(offsets).forEach((offset) -> ranges.add(offset, offset));
		return ranges.build();
	}

}
