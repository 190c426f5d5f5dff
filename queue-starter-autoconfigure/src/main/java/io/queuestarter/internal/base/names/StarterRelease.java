package io.queuestarter.internal.base.names;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/**
 * The release and commit of this library. They come from a file that the build writes,
 * because a shaded jar loses our manifest.
 */
public final class StarterRelease {

	/** The file on the class path. */
	public static final String FILE = "io/queuestarter/release.txt";

	/** For example {@code 5 (19f5915b)}. */
	public static final String NAME = read();

	private StarterRelease() {
	}

	private static String read() {
		try (InputStream file = StarterRelease.class.getResourceAsStream("/" + FILE)) {
			String text = (file != null) ? new String(file.readAllBytes(), StandardCharsets.UTF_8) : "unknown";
			// The placeholder stays if the build could not run git.
			return text.replaceAll("\\$\\{.*}", "unknown").strip();
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

}
