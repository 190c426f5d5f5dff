package io.queuestarter.internal.control.commands;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.control.browse.scan.Scan;
import io.queuestarter.internal.control.browse.scan.StoppedBy;
import io.queuestarter.internal.engine.admission.EndedRecords;
import io.queuestarter.internal.engine.admission.KeyOutcome;
import io.queuestarter.internal.engine.admission.TenantEndDirective;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Which records of a tenant an operator skips or dead-letters: those before the ends that
 * the source partitions had at the time of the plan.
 *
 * @param planMillis the time of the plan
 * @param latestMillis the latest timestamp of a covered record
 * @param headers hashes of the headers that named tenants. After a deployment with
 * another header, the same name may stand for other records, so these are spared
 * @param topicIds the short id of each topic that has an end, sorted by topic
 * @param ends the end offsets, without those of 0
 */
public record TenantPlan(KeyOutcome outcome, String tenant, long planMillis, long latestMillis, List<String> headers,
		Map<String, String> topicIds, Map<TopicPartition, Long> ends) {

	private static final Pattern TEXT = Pattern
		.compile("(skip|dead-letter)_(\\d{1,18})_(\\d{1,18})_([0-9a-f.]+)_([0-9a-z.]*)_([\\w.*-]*)");

	/** Plans for the records that exist now. Waits for the broker. */
	public static TenantPlan now(Queue queue, KeyOutcome outcome, String tenant) {
		TopicAdmin topics = queue.cluster().topics();
		Map<String, TopicState> states = topics.states(queue.topics().hasPattern()
				? topics.names().stream().filter(queue.topics()::consumes).toList() : queue.topics().sources());
		List<TopicPartition> partitions = states.values()
			.stream()
			.flatMap((state) -> state.partitions().stream())
			.toList();
		Map<TopicPartition, Long> ends = new HashMap<>(
				partitions.isEmpty() ? Map.of() : topics.offsets(partitions, OffsetSpec.latest()));
		ends.values().removeIf((end) -> end <= 0);
		Map<String, String> topicIds = new TreeMap<>();
		ends.keySet()
			.forEach((partition) -> topicIds.put(partition.topic(),
					Origin.shortId(Objects.requireNonNull(states.get(partition.topic())).identity())));
		// The clocks of producers may be ahead.
		Instant now = queue.time().brokerNow();
		long latest = topics.latestTimestamp(ends.keySet()).filter(now::isBefore).orElse(now).toEpochMilli();
		return new TenantPlan(outcome, tenant, now.toEpochMilli(), latest,
				headersOf(queue).values().stream().map(TenantPlan::hashOf).distinct().toList(), topicIds, ends);
	}

	/** The {@code tenant-header} of each lane that has one. */
	public static Map<String, String> headersOf(Queue queue) {
		Map<String, String> headers = new LinkedHashMap<>();
		for (LaneEngine engine : queue.engines()) {
			String header = engine.settings().properties().dispatch().tenantHeader();
			if (header != null) {
				headers.put(engine.lane(), header);
			}
		}
		return headers;
	}

	private static String hashOf(String header) {
		return Integer.toHexString(header.hashCode());
	}

	/** For a command that is known to be one. */
	public static TenantPlan required(Command stored) {
		TenantCommand command = TenantCommand.required(stored);
		return Objects.requireNonNull(parse(command.tenant(), command.argument()));
	}

	/** Returns null unless the text is the result of {@link #text()}. */
	public static @Nullable TenantPlan parse(String tenant, String text) {
		Matcher parts = TEXT.matcher(text);
		if (!parts.matches()) {
			return null;
		}
		Map<TopicPartition, Long> ends = EndOffsetsText.read(parts.group(6));
		List<String> topics = ends.keySet().stream().map(TopicPartition::topic).distinct().sorted().toList();
		String[] ids = parts.group(5).split("\\.", -1);
		if (ids.length != Math.max(1, topics.size())) {
			return null;
		}
		Map<String, String> topicIds = new TreeMap<>();
		IntStream.range(0, topics.size()).forEach((index) -> topicIds.put(topics.get(index), ids[index]));
		return new TenantPlan(parts.group(1).equals(KeyOutcome.SKIP.id()) ? KeyOutcome.SKIP : KeyOutcome.DEAD_LETTER,
				tenant, Long.parseLong(parts.group(2)), Long.parseLong(parts.group(3)),
				List.of(parts.group(4).split("\\.", -1)), topicIds, ends);
	}

	/** The text for the store and for the id of a plan, without the tenant. */
	public String text() {
		return String.join("_", this.outcome.id(), Long.toString(this.planMillis), Long.toString(this.latestMillis),
				String.join(".", this.headers), String.join(".", this.topicIds.values()),
				EndOffsetsText.write(this.ends));
	}

	/** It never expires, because its records may stay unread for any time. */
	public Command command(Instant now, String by, String reason) {
		return new TenantCommand(Command.Action.END_TENANT, this.tenant, text()).command(now, null, by, reason);
	}

	/** Its text leaves the name out, because reports and letters quote it. */
	TenantEndDirective directive(Queue queue, Command stored, EndedRecords ended) {
		Map<String, String> covered = headersOf(queue);
		covered.values().removeIf((header) -> !this.headers.contains(hashOf(header)));
		return new TenantEndDirective(this.tenant, covered, this.ends, this.topicIds, this.latestMillis, this.outcome,
				stored.operatorAction(), Text.oneLine("records of one tenant " + this.outcome.pastTense() + " by "
						+ stored.by() + ": " + stored.reason()),
				ended);
	}

	/** The source topics of the plan that the queue still reads. */
	List<String> sources(Queue queue) {
		return this.topicIds.keySet().stream().filter(queue.topics()::consumes).toList();
	}

	/** The side and schedule topics that may have covered records. */
	List<String> copyTopics(Queue queue) {
		return queue.topics()
			.sideAndScheduleTopics()
			.stream()
			.filter((topic) -> this.topicIds.containsKey(queue.topics().role(topic).source()))
			.toList();
	}

	/**
	 * Counts the covered records that the group's commits do not list as finished. Waits
	 * for the broker.
	 */
	public Count count(Queue queue, Duration timeout) {
		TenantEndDirective directive = directive(queue, command(Instant.EPOCH, "", ""), new EndedRecords(this.outcome));
		Map<TopicPartition, OffsetAndMetadata> commits = queue.cluster().groups().commits(queue.group());
		Map<TopicPartition, Predicate<ConsumerRecord<byte[], byte[]>>> unfinished = new HashMap<>();
		List<TopicPartition> partitions = new ArrayList<>(this.ends.keySet());
		partitions.addAll(queue.cluster().topics().partitions(copyTopics(queue)));
		AtomicLong found = new AtomicLong();
		try (LetterScanner scanner = LetterScanner.open(ReadAccess.of(queue), queue.time()::nanoTime)) {
			Map<TopicPartition, LogSpan> spans = new HashMap<>(scanner.spans(partitions, timeout));
			spans.replaceAll((partition, log) -> {
				OffsetAndMetadata commit = commits.getOrDefault(partition, new OffsetAndMetadata(0));
				AckedSet acked = AckedSetCodec.decode(commit.offset(), commit.metadata()).orElse(AckedSet.EMPTY);
				unfinished.put(partition, (record) -> !acked.settled().contains(record.offset())
						|| FailingKeysCommand.isDeferred(record, acked));
				return log.from(commit.offset());
			});
			Scan scan = scanner.read(spans, timeout, (letter) -> {
				ConsumerRecord<byte[], byte[]> record = letter.record();
				TopicPartition partition = new TopicPartition(record.topic(), record.partition());
				if (covers(queue, directive, record)
						&& Objects.requireNonNull(unfinished.get(partition)).test(record)) {
					found.incrementAndGet();
				}
			});
			return new Count(found.get(), scan.stoppedBy() == StoppedBy.END);
		}
	}

	/** Whether a directive covers a record that a scanner has read. */
	static boolean covers(Queue queue, TenantEndDirective directive, ConsumerRecord<byte[], byte[]> record) {
		return directive.covers(queue.topics().role(record.topic()), record,
				queue.settings().lanes().rules().of(record.headers()));
	}

	/**
	 * The unfinished records of a plan.
	 *
	 * @param isComplete whether all topics were read to their ends
	 */
	public record Count(long records, boolean isComplete) {
	}

}
