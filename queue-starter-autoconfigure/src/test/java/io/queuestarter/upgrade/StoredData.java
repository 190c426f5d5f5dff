package io.queuestarter.upgrade;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.springframework.util.function.SingletonSupplier;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.AckedSetText;
import io.queuestarter.internal.engine.ledger.PartitionStamp;
import io.queuestarter.internal.view.report.transport.ReportSamples;
import io.queuestarter.testkit.Broker;

/**
 * The topics and commits of one queue, as lines of JSON. Each character of a text stands
 * for one byte.
 */
record StoredData(List<StoredRecord> records, List<StoredCommit> commits) {

	static final String RECORDS = "records.jsonl";

	private static final String REPORTS = "reports.jsonl";

	private static final String COMMITS = "commits.jsonl";

	private static final String JOURNAL = "journal.jsonl";

	/** Also writes the longest of each report, and the journal. */
	static void saveWithReports(Release release, String prefix, String name) throws IOException {
		save(release, prefix, name);
		Map<Boolean, List<StoredRecord>> reports = Broker.records("queue-reports-" + name)
			.stream()
			.filter((report) -> report.value() != null)
			.map(StoredRecord::of)
			.collect(Collectors.partitioningBy((report) -> ReportSamples.isPage(bytes(report.key()))));
		Map<String, StoredRecord> longest = reports.get(false)
			.stream()
			.collect(Collectors.toMap(StoredRecord::key, Function.identity(),
					BinaryOperator.maxBy(Comparator.comparingInt((report) -> report.value().length())), TreeMap::new));
		write(release.file(prefix + REPORTS), longest.values().stream());
		write(release.file(prefix + JOURNAL), reports.get(true).stream());
	}

	/** Whether a report of a group has a line. */
	static boolean isReported(String group, String kind, String line) {
		return Broker.records("queue-reports-" + group)
			.stream()
			.filter((report) -> report.value() != null)
			.map(StoredRecord::of)
			.anyMatch((report) -> report.key().contains(kind) && report.value().lines().anyMatch(line::equals));
	}

	/** Writes the topics and groups that begin with a name, into files with a prefix. */
	static void save(Release release, String prefix, String name) throws IOException {
		write(release.file(prefix + RECORDS),
				Broker.await(Broker.admin().listTopics().names())
					.stream()
					.filter((topic) -> topic.startsWith(name))
					.sorted()
					.flatMap((topic) -> Broker.records(topic).stream())
					.map(StoredRecord::of));
		write(release.file(prefix + COMMITS), Broker.groups(name).stream().sorted().flatMap(StoredCommit::allOf));
	}

	/** The pages of the journal, for the report topic. */
	static StoredData journal(Release release, String prefix) {
		return new StoredData(read(release, prefix + JOURNAL, UnaryOperator.identity(), StoredRecord.class), List.of());
	}

	static List<StoredRecord> reports(Release release, String prefix) {
		return read(release, prefix + REPORTS, UnaryOperator.identity(), StoredRecord.class);
	}

	static void write(Path file, Stream<?> lines) throws IOException {
		Files.write(file, lines.map(JsonMapper.shared()::writeValueAsString).toList());
	}

	/** The samples of a release, with another name for source topic and group. */
	static StoredData of(Release release, String topic) {
		return of(release, "", release.topic(), topic);
	}

	/** Reads files with a prefix, and replaces the name that they were saved under. */
	static StoredData of(Release release, String prefix, String saved, String topic) {
		UnaryOperator<String> renamed = (line) -> line.replace(saved, topic);
		return new StoredData(read(release, prefix + RECORDS, renamed, StoredRecord.class),
				read(release, prefix + COMMITS, renamed, StoredCommit.class));
	}

	static <T> List<T> read(Release release, String file, UnaryOperator<String> change, Class<T> type) {
		return release.lines(file)
			.stream()
			.map(change)
			.map((line) -> JsonMapper.shared().readValue(line, type))
			.toList();
	}

	/** Keeps the records and commits of some topics. */
	StoredData only(Predicate<String> topics) {
		return new StoredData(this.records.stream().filter((record) -> topics.test(record.topic())).toList(),
				this.commits.stream().filter((commit) -> topics.test(commit.topic())).toList());
	}

	StoredData withoutCommits() {
		return new StoredData(this.records, List.of());
	}

	/** Creates the topics and commits on the shared broker. */
	void restore() {
		restore(UnaryOperator.identity());
	}

	/**
	 * Restores the data, and gives its copies and journal pages the id of the restored
	 * source topic. With the recorded id, they would describe a deleted topic.
	 */
	void restoreFor(String source) {
		SingletonSupplier<String> id = SingletonSupplier.of(() -> Origin.shortId(idOf(Broker.admin(), source)));
		restore((record) -> record.withTopicId(id.obtain()));
	}

	private static String idOf(Admin admin, String topic) {
		return TopicState.identity(Broker.await(admin.describeTopics(List.of(topic)).allTopicNames()).get(topic));
	}

	private void restore(UnaryOperator<StoredRecord> change) {
		topics().forEach((topic, partitions) -> Broker.createTopic(topic, partitions, Map.of("retention.ms", "-1")));
		Broker.sendAll(this.records.stream().map(change).map(StoredRecord::toSend));
		this.commits.forEach((commit) -> Broker.await(commit.restore(Broker.admin())));
	}

	/** Number of partitions by topic. */
	Map<String, Integer> topics() {
		return Stream
			.concat(this.records.stream().map(StoredRecord::topic), this.commits.stream().map(StoredCommit::topic))
			.distinct()
			.collect(Collectors.toMap(Function.identity(),
					(topic) -> topic.endsWith("-scheduled") ? 8 : topic.startsWith("queue-reports-") ? 3 : 1));
	}

	private static String text(byte[] bytes) {
		return new String(bytes, StandardCharsets.ISO_8859_1);
	}

	private static byte[] bytes(String text) {
		return text.getBytes(StandardCharsets.ISO_8859_1);
	}

	record StoredRecord(String topic, int partition, long timestamp, String key, String value,
			List<List<String>> headers) {

		static StoredRecord of(ConsumerRecord<byte[], byte[]> record) {
			return new StoredRecord(record.topic(), record.partition(), record.timestamp(), text(record.key()),
					text(record.value()),
					Stream.of(record.headers().toArray())
						.map((header) -> List.of(header.key(), text(header.value())))
						.toList());
		}

		StoredRecord withTopicId(String id) {
			return new StoredRecord(this.topic, this.partition, this.timestamp, this.key,
					this.value.replaceAll("\\.topicId=\\w+", ".topicId=" + id),
					this.headers.stream()
						.map((header) -> header.get(0).equals(Origin.TOPIC_ID) ? List.of(Origin.TOPIC_ID, id) : header)
						.toList());
		}

		ProducerRecord<byte[], byte[]> toSend() {
			ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(this.topic, this.partition,
					(this.timestamp >= 0) ? this.timestamp : null, bytes(this.key), bytes(this.value));
			this.headers.forEach((header) -> record.headers().add(header.get(0), bytes(header.get(1))));
			return record;
		}

	}

	record StoredCommit(String group, String topic, int partition, long offset, Integer epoch, String metadata) {

		private static final Pattern SOURCE_LINE = Pattern.compile("(?m)^(PAUSE source \\S+ \\S+ (\\S+) )[\\w-]+");

		static Stream<StoredCommit> allOf(String group) {
			return Broker.await(Broker.admin().listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata())
				.entrySet()
				.stream()
				.map((commit) -> new StoredCommit(group, commit.getKey().topic(), commit.getKey().partition(),
						commit.getValue().offset(), commit.getValue().leaderEpoch().orElse(null),
						commit.getValue().metadata()))
				.sorted(Comparator.comparing(StoredCommit::toString));
		}

		KafkaFuture<Void> restore(Admin admin) {
			return admin.alterConsumerGroupOffsets(this.group,
					Map.of(new TopicPartition(this.topic, this.partition),
							new OffsetAndMetadata(this.offset, Optional.ofNullable(this.epoch), stampedAnew(admin))))
				.all();
		}

		/**
		 * A restored topic has another id than the recorded one.
		 */
		private String stampedAnew(Admin admin) {
			return AckedSetText.read(this.offset, this.metadata)
				.filter((text) -> !text.stamp().equals(PartitionStamp.NONE))
				.map((text) -> {
					String id = idOf(admin, this.topic);
					return new AckedSetCodec()
						.encode(this.offset, text.set(), PartitionStamp.of(id, this.partition), text.mark(),
								AckedSetText.copiesIn(this.metadata))
						.text();
				})
				.orElseGet(() -> commandsAnew(admin));
		}

		/**
		 * Gives commands the id of the restored source topic, and lets those with an end
		 * last until 2100. Otherwise a command on a key would be for a deleted topic, and
		 * over a day after its recording.
		 */
		private String commandsAnew(Admin admin) {
			return SOURCE_LINE.matcher(this.metadata)
				.replaceAll((line) -> line.group(1) + idOf(admin, line.group(2)))
				.replaceAll("(?m)^(?<before>RETRY \\S+ \\S+ )20\\d\\d", "${before}2100");
		}

	}

}
