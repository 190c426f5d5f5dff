package io.queuestarter.soak.service;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A file of lines whose fields are separated by spaces. Nothing is buffered, so a written
 * line survives {@code kill -9}. <em>Thread-safe.</em>
 */
public final class HistoryFile implements AutoCloseable {

	/** Unlike a channel, this stream stays open if a writer is interrupted. */
	private final FileOutputStream file;

	public HistoryFile(Path path) throws IOException {
		this.file = new FileOutputStream(path.toFile(), true);
	}

	public synchronized void write(Object... fields) {
		String line = Stream.of(fields).map(String::valueOf).collect(Collectors.joining(" ", "", "\n"));
		try {
			this.file.write(line.getBytes(StandardCharsets.UTF_8));
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	@Override
	public void close() throws IOException {
		this.file.close();
	}

}
