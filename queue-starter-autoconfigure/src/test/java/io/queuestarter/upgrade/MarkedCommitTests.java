package io.queuestarter.upgrade;

import java.io.File;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.CopyMark;
import io.queuestarter.internal.engine.ledger.CrashMark;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/** The code of each release reads a commit with a {@link CopyMark} as one without. */
@Tag("slow")
class MarkedCommitTests {

	@ParameterizedTest
	@Variant(of = "CopyMarkTests#markChangesNothingElseInAnyEncoding")
	@MethodSource("io.queuestarter.upgrade.Release#all")
	void releaseReadsTheSameProgress(Release release, @TempDir Path folder) throws Exception {
		release.build(folder);
		Path classes = folder.resolve("resources");
		try (URLClassLoader loader = new URLClassLoader(new URL[] { classes.toUri().toURL() }, null);
				Stream<Path> files = Files.walk(classes)) {
			Path file = classes
				.relativize(files.filter((each) -> each.endsWith("AckedSetCodec.class")).findAny().orElseThrow());
			Method decode = loader.loadClass(file.toString().replace(".class", "").replace(File.separatorChar, '.'))
				.getMethod("decode", long.class, String.class);
			for (long last : new long[] { 0, 3, 8, 128, 100_000 }) {
				for (CopyMark mark : List.of(new CopyMark(true, false), new CopyMark(false, true),
						new CopyMark(true, true))) {
					assertThat((Optional<?>) decode.invoke(null, 0, text(last, mark))).isPresent()
						.isEqualTo(decode.invoke(null, 0, text(last, CopyMark.NONE)));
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
