package io.queuestarter.upgrade;

import java.io.File;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.CopyMark;
import io.queuestarter.internal.engine.ledger.CrashMark;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;
import io.queuestarter.internal.engine.ledger.PauseMark;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The code of the latest release reads a commit with a {@link CopyMark} or a
 * {@link PauseMark} as one without.
 */
@Tag("slow")
class MarkedCommitTests {

	@Test
	@Variant(of = "CopyMarkTests#markChangesNothingElseInAnyEncoding")
	void releaseReadsTheSameProgress() throws Exception {
		List<URL> places = new ArrayList<>();
		for (String place : Release.latestClassPath().split(File.pathSeparator)) {
			places.add(Path.of(place).toUri().toURL());
		}
		try (URLClassLoader loader = new URLClassLoader(places.toArray(URL[]::new), null)) {
			Method decode = loader.loadClass("io.queuestarter.internal.engine.ledger.AckedSetCodec")
				.getMethod("decode", long.class, String.class);
			for (long last : new long[] { 0, 3, 8, 128, 100_000 }) {
				for (CopyMark mark : List.of(new CopyMark(true, false), new CopyMark(false, true),
						new CopyMark(true, true))) {
					assertThat((Optional<?>) decode.invoke(null, 0, text(last, mark))).isPresent()
						.isEqualTo(decode.invoke(null, 0, text(last, CopyMark.NONE)));
					String paused = new AckedSetCodec()
						.withPauses(0, new AckedSetCodec.Encoded(text(last, mark), false),
								PartitionStamp.of("trips", 0),
								List.of(PauseMark.of("", null), PauseMark.of("test", Instant.now())))
						.text();
					// The release cuts all progress at the end of the log.
					Object progress = ((Optional<?>) decode.invoke(null, 0, paused)).orElseThrow();
					assertThat(
							Optional.of(progress.getClass().getMethod("below", long.class).invoke(progress, 1L << 40)))
						.isEqualTo(decode.invoke(null, 0, text(last, mark)));
				}
			}
		}
	}

	private static String text(long lastSettled, CopyMark mark) {
		OffsetRanges.Builder settled = new OffsetRanges.Builder();
		if (lastSettled > 0) {
			settled.add(1, lastSettled);
		}
		return new AckedSetCodec()
			.encode(0, new AckedSet(settled.build(), 0), PartitionStamp.of("trips", 0), CrashMark.NONE, mark)
			.text();
	}

}
