package io.queuestarter.soak.check;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.soak.check.History.Call;
import io.queuestarter.soak.check.History.Fault;
import io.queuestarter.soak.check.History.Id;
import io.queuestarter.soak.check.History.Resource;
import io.queuestarter.soak.check.History.Result;
import io.queuestarter.soak.check.History.Sample;
import io.queuestarter.soak.check.History.Sent;
import io.queuestarter.soak.service.Workload;

/** Reads the {@link History} from the files of a soak. */
public final class HistoryReader {

	private final Path folder;

	private HistoryReader(Path folder) {
		this.folder = folder;
	}

	public static History read(Path folder) throws IOException {
		HistoryReader reader = new HistoryReader(folder);
		Function<String[], Id> id = (fields) -> new Id(fields[0], Long.parseLong(fields[1]));
		return new History(reader.sent(), reader.calls(), reader.rows("letters.txt", id),
				reader.rows("effects.txt", id),
				reader.rows("faults.txt",
						(fields) -> new Fault(FaultKind.valueOf(fields[0]), fields[1], Long.parseLong(fields[2]),
								Long.parseLong(fields[3]))),
				reader.rows("samples-*.txt",
						(fields) -> new Sample(Long.parseLong(fields[0]), Resource.valueOf(fields[1]), fields[2],
								Double.parseDouble(fields[3]))),
				reader.rows("sessions.txt", Function.identity())
					.stream()
					.collect(Collectors.toMap((fields) -> fields[0], (fields) -> Long.valueOf(fields[1]))));
	}

	/**
	 * Reads the output of Kafka's {@code VerifiableProducer}, which has one JSON object
	 * for each send.
	 */
	private List<Sent> sent() throws IOException {
		Map<Long, Long> dueTimes = rows("due.txt", Function.identity()).stream()
			.collect(Collectors.toMap((fields) -> Long.valueOf(fields[0]), (fields) -> Long.valueOf(fields[1])));
		try (Stream<String> lines = Files.lines(this.folder.resolve("producer.log"))) {
			return lines.filter((line) -> line.contains("producer_send_success")).map((line) -> {
				JsonNode send = JsonMapper.shared().readTree(line);
				Id id = new Id(send.get("topic").asString().intern(), Long.parseLong(send.get("value").asString()));
				long due = id.queue().equals(Workload.SCHEDULED)
						? Objects.requireNonNull(dueTimes.get(id.number()), () -> "due.txt lacks " + id) : 0;
				String key = id.queue().equals(Workload.LEDGER) ? Workload.ledgerKey(id.number())
						: send.get("key").asString();
				return new Sent(id, key.intern(), send.get("partition").asInt(), send.get("offset").asLong(),
						send.get("timestamp").asLong(), due);
			}).toList();
		}
	}

	private Map<Id, List<Call>> calls() throws IOException {
		List<Call> calls = new ArrayList<>();
		for (Path file : files("calls-*.txt")) {
			Map<String, String[]> running = new HashMap<>();
			long time = 0;
			for (String line : completeLines(file)) {
				String[] fields = line.split(" ");
				time = Long.parseLong(fields[0]);
				if (fields[2].equals("STARTED")) {
					running.put(fields[1], fields);
				}
				else {
					calls.add(call(running.remove(fields[1]), time, Result.valueOf(fields[2])));
				}
			}
			for (String[] started : running.values()) {
				calls.add(call(started, time, Result.UNFINISHED));
			}
		}
		return calls.stream().sorted(Comparator.comparingLong(Call::start)).collect(Collectors.groupingBy(Call::id));
	}

	private static Call call(String[] started, long end, Result result) {
		return new Call(new Id(started[4].intern(), Long.parseLong(started[5])), started[3].intern(),
				Integer.parseInt(started[6]), Long.parseLong(started[0]), end, result);
	}

	private <T> List<T> rows(String glob, Function<String[], T> parser) throws IOException {
		List<T> rows = new ArrayList<>();
		for (Path file : files(glob)) {
			completeLines(file).forEach((line) -> rows.add(parser.apply(line.split(" "))));
		}
		return rows;
	}

	private List<Path> files(String glob) throws IOException {
		List<Path> files = new ArrayList<>();
		try (DirectoryStream<Path> found = Files.newDirectoryStream(this.folder, glob)) {
			found.forEach(files::add);
		}
		if (files.isEmpty()) {
			throw new IOException("The history in " + this.folder + " is incomplete: it has no " + glob);
		}
		return files;
	}

	/** A killed process may have written only a part of its last line. */
	private static List<String> completeLines(Path file) throws IOException {
		String text = Files.readString(file);
		return text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
	}

}
