package io.queuestarter.internal.control.commands;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.engine.admission.KeyOutcome;
import io.queuestarter.internal.engine.consumer.snapshot.KeyWatch;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * The request for a plan of an action on all failing keys, and the answers to it. Each
 * instance reports the offsets of its failing records, in the ids of results.
 * <p>
 * The request stays stored as long as plans are valid, and a reset of the offsets removes
 * it. Its value names the first request since, so a plan from before a reset is
 * recognized.
 */
public final class FailingKeysPlan {

	/** The target of the request. */
	public static final String TARGET = "/failing-keys-plan";

	/** How long instances answer a request. */
	static final Duration ANSWERED_FOR = Duration.ofSeconds(15);

	private FailingKeysPlan() {
	}

	/** The results with which this instance answers. */
	static Map<String, Integer> answer(Queue queue, Command request) {
		boolean needsLetters = request.action().keyOutcome() == KeyOutcome.DEAD_LETTER;
		Map<String, Integer> results = new LinkedHashMap<>(Map.of(request.id(), 1));
		for (OpenRecords records : queue.records()) {
			List<Long> offsets = KeyWatch.failingIn(records)
				.stream()
				.filter((first) -> !needsLetters || queue.lanes().admission().deadLetterOf(first) != null)
				.map(Delivery::offset)
				.sorted()
				.toList();
			if (!offsets.isEmpty()) {
				results.put(request.id() + " " + records.partition() + " " + OffsetsText.write(offsets) + " "
						+ records.topicId(), offsets.size());
			}
		}
		return results;
	}

	/**
	 * The topics from which the instances have polled those records, each as
	 * {@code name:shortId}. An instance may not have noticed yet that one was recreated.
	 */
	public static String topics(Command request, List<String> resultIds) {
		return answers(request, resultIds)
			.map((fields) -> Objects.requireNonNull(Command.partitionOf(fields[2])).topic() + ":" + fields[4])
			.distinct()
			.collect(Collectors.joining(" "));
	}

	private static Stream<String[]> answers(Command request, List<String> resultIds) {
		return resultIds.stream().filter((id) -> id.startsWith(request.id() + " ")).map((id) -> id.split(" ", -1));
	}

	/**
	 * The commands for the keys that the instances have answered with, up to the present
	 * ends of their partitions. Waits for the broker.
	 */
	public static List<FailingKeysCommand> parts(Queue queue, Command request, List<String> resultIds) {
		Map<TopicPartition, List<Long>> failing = new LinkedHashMap<>();
		answers(request, resultIds).forEach((fields) -> failing
			.put(Objects.requireNonNull(Command.partitionOf(fields[2])), OffsetsText.read(fields[3])));
		if (failing.isEmpty()) {
			return List.of();
		}
		TopicAdmin topics = queue.cluster().topics();
		Map<TopicPartition, Long> ends = topics.offsets(failing.keySet(), OffsetSpec.latest());
		// The clocks of producers may be ahead.
		Instant now = queue.time().brokerNow();
		long latest = topics.latestTimestamp(failing.keySet()).filter(now::isBefore).orElse(now).toEpochMilli();
		KeyOutcome outcome = Objects.requireNonNull(request.action().keyOutcome());
		List<FailingKeysCommand> parts = new ArrayList<>();
		failing.forEach((partition, offsets) -> {
			for (int from = 0; from < offsets.size(); from += FailingKeysCommand.MAX_KEYS) {
				List<Long> samples = offsets.subList(from,
						Math.min(offsets.size(), from + FailingKeysCommand.MAX_KEYS));
				parts.add(new FailingKeysCommand(outcome, partition, request.since().toEpochMilli(), parts.size(),
						Objects.requireNonNull(ends.get(partition)) - 1, latest, samples.size(), 0, samples));
			}
		});
		return parts;
	}

}
