package io.queuestarter.internal.control.browse.search;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.ClientFactory;
import io.queuestarter.internal.base.cluster.Clusters;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.control.browse.count.SourceOverview;
import io.queuestarter.internal.control.browse.count.TopicOverview;
import io.queuestarter.internal.control.browse.resolved.Resolved;
import io.queuestarter.internal.control.browse.resolved.ResolvedCommit;
import io.queuestarter.internal.control.browse.resolved.ResolvedNotes;
import io.queuestarter.internal.control.browse.scan.BrowseException;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.control.browse.scan.StoppedBy;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.internal.engine.ledger.PartitionStamp;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * What a browser finds in dead-letter topics of a broker. Each test writes records to a
 * topic of its own, as a queue or somebody else would have dead-lettered them.
 */
@Tag("broker")
class DeadLetterBrowserTests {

	private static final SearchSettings SETTINGS = new SearchSettings(10_000, Duration.ofSeconds(10), 20);

	private final DeadLetterBrowser browser = browser(SETTINGS);

	@Test
	void pagesFollowEachOtherWithoutGapOrRepeat() {
		String topic = Broker.newTopic("browse-pages", 3);
		Broker.sendNumbers(topic, 3, 25);

		List<String> found = new ArrayList<>();
		LetterPage<String> page = search(topic, LetterFilter.NONE, 10, null);
		found.addAll(page.records());
		assertThat(page.stoppedBy()).isEqualTo(StoppedBy.LIMIT);
		assertThat(page.records()).hasSize(10);
		while (page.nextCursor() != null) {
			page = search(topic, LetterFilter.NONE, 10, page.nextCursor());
			found.addAll(page.records());
		}

		assertThat(page.complete()).isTrue();
		assertThat(page.stoppedBy()).isEqualTo(StoppedBy.END);
		assertThat(found).hasSize(25).doesNotHaveDuplicates();
	}

	@ParameterizedTest
	@CsvSource({ "1, 7, 1", "5, 3, 1", "5, 4, 40", "30, 50, 2" })
	void newestComeFirstAcrossPartitionsAndPages(int partitions, int limit, int rarity) {
		String topic = Broker.newTopic("browse-newest", partitions);
		Random random = new Random(1);
		long start = System.currentTimeMillis() - 1_000;
		int count = 60 * rarity;
		Broker.sendAll(IntStream.range(0, count)
			.mapToObj((number) -> new ProducerRecord<>(topic,
					Math.min(random.nextInt(partitions), random.nextInt(partitions)), start + number,
					Broker.bytes((number % rarity == 0) ? "wanted" : "other"), Broker.bytes("x"))));

		List<Long> found = new ArrayList<>();
		String cursor = "newest";
		while (cursor != null) {
			LetterPage<Long> page = this.browser.search(source(topic),
					new LetterSearch(LetterFilters.parse(Map.of("key", "wanted")), false, limit, cursor),
					(letter, resolved) -> letter.record().timestamp() - start);
			found.addAll(page.records());
			cursor = page.nextCursor();
			Broker.send(topic, "wanted", "arrives meanwhile");
		}

		assertThat(found)
			.isEqualTo(LongStream.rangeClosed(1, 60).map((step) -> count - step * rarity).boxed().toList());
		assertThatExceptionOfType(InvalidParameterException.class)
			.isThrownBy(() -> search(topic, LetterFilter.NONE, limit, "newestAAAA"));
	}

	@Test
	void lastMatchAtTheEndOfTheLogCompletesTheSearch() {
		String topic = Broker.newTopic("browse-last", 1);
		Broker.sendNumbers(topic, 1, 2);

		LetterPage<String> page = search(topic, LetterFilter.NONE, 2, null);

		assertThat(page.records()).hasSize(2);
		assertThat(page.complete()).isTrue();
		assertThat(page.nextCursor()).isNull();
	}

	@Test
	void searchThatHasReadEnoughSaysSoAndGoesOnThere() {
		String topic = Broker.newTopic("browse-scan", 2);
		Broker.sendNumbers(topic, 2, 20);
		DeadLetterBrowser narrow = browser(new SearchSettings(15, Duration.ofSeconds(10), 20));
		LetterFilter none = LetterFilters.parse(Map.of("key", "nobody"));

		LetterPage<String> first = narrow.search(source(topic), new LetterSearch(none, false, 5, null), this::place);
		LetterPage<String> second = narrow.search(source(topic), new LetterSearch(none, false, 5, first.nextCursor()),
				this::place);

		assertThat(first.scanned()).isEqualTo(15);
		assertThat(first.stoppedBy()).isEqualTo(StoppedBy.MAX_SCAN);
		assertThat(first.complete()).isFalse();
		assertThat(second.scanned()).isEqualTo(5);
		assertThat(second.complete()).isTrue();
	}

	@Test
	void resolvedLettersAreLeftOutUnlessAskedFor() {
		String topic = Broker.newTopic("browse-resolved", 1);
		Broker.sendNumbers(topic, 1, 10);
		resolve("browse-resolved", topic, 3, 5, 6);

		LetterSource source = source(Set.of(topic), "browse-resolved");
		LetterPage<String> open = this.browser.search(source, new LetterSearch(LetterFilter.NONE, false, 20, null),
				this::place);
		LetterPage<String> all = this.browser.search(source, new LetterSearch(LetterFilter.NONE, true, 20, null),
				this::place);

		assertThat(open.records()).containsExactly("0@3", "0@4", "0@7", "0@8", "0@9");
		assertThat(all.records()).hasSize(10).contains("0@0 resolved", "0@5 resolved", "0@7");
		assertThat(overview(this.browser, source).depth()).isEqualTo(5);
	}

	@Test
	void whatTheLogNoLongerHoldsIsNeitherFoundNorCounted() {
		String topic = Broker.newTopic("browse-start", 1);
		Broker.sendNumbers(topic, 1, 10);
		Broker.await(Broker.admin()
			.deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(6)))
			.all());

		assertThat(search(topic, LetterFilter.NONE, 20, null).records()).containsExactly("0@6", "0@7", "0@8", "0@9");
		assertThat(search(topic, LetterFilter.NONE, 20, topic + "/0:2").records()).hasSize(4);
		assertThat(find(topic, 0, 5)).isNull();
		assertThat(overview(this.browser, source(topic)).depth()).isEqualTo(4);
	}

	@Test
	void markersOfTransactionsKeepNoSearchFromItsEnd() {
		String topic = Broker.newTopic("browse-markers", 1);
		transaction(topic, true, "a", "b");
		transaction(topic, false, "c");

		LetterPage<String> committed = browser(SETTINGS,
				Map.of(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed"))
			.search(source(topic), new LetterSearch(LetterFilter.NONE, false, 20, null), this::place);
		LetterPage<String> all = search(topic, LetterFilter.NONE, 20, null);

		assertThat(committed.records()).containsExactly("0@0", "0@1");
		assertThat(committed.complete()).isTrue();
		assertThat(all.records()).containsExactly("0@0", "0@1", "0@3");
		assertThat(all.complete()).isTrue();
		assertThat(find(topic, 0, 2)).isNull();
	}

	@Test
	void noteBehindAnOpenTransactionOfAnotherProducerIsRead() {
		String topic = Broker.newTopic("browse-open", 1);
		TopicPartition partition = new TopicPartition(topic, 0);
		Broker.sendNumbers(topic, 1, 4);
		LetterSource source = new LetterSource(new ReadAccess(Broker.cluster(Map.of()), IsolationLevel.READ_COMMITTED),
				Set.of(topic), topic, topic, "trips"::equals);
		OffsetRanges.Builder resolved = new OffsetRanges.Builder();
		resolved.add(1, 2);
		try (KafkaProducer<byte[], byte[]> producer = beginTransaction(topic, "open");
				DeadLetterBrowser committed = browser(SETTINGS,
						Map.of(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed"))) {
			long note = Broker.send(ResolvedNotes.of(topic, partition, resolved.build()).get(0)).offset();
			OffsetAndMetadata commit = new ResolvedCommit(0, OffsetRanges.EMPTY, new LogSpan(note, note + 1),
					PartitionStamp.NONE)
				.write(new AckedSetCodec(), AckedSetCodec.MAX_LENGTH)
				.orElseThrow();
			Broker.await(
					Broker.admin().alterConsumerGroupOffsets(Resolved.group(topic), Map.of(partition, commit)).all());

			assertThat(committed.search(source, new LetterSearch(LetterFilter.NONE, false, 20, null), this::place)
				.records()).containsExactly("0@0", "0@3");
			producer.abortTransaction();
		}
	}

	@Test
	void topicThatDoesNotExistHoldsNothing() {
		LetterPage<String> page = search("browse-nowhere-dlq", LetterFilter.NONE, 20, null);

		assertThat(page.records()).isEmpty();
		assertThat(page.complete()).isTrue();
		assertThat(overview(this.browser, source("browse-nowhere-dlq")).topics()).singleElement()
			.matches((topic) -> topic.complete() && topic.depth() == 0);
		assertThat(find("browse-nowhere-dlq", 0, 0)).isNull();
		assertThat(Broker.partitionsOf("browse-nowhere-dlq")).isZero();
	}

	@Test
	void namedOffsetsAreReadWithoutTheOthers() {
		String topic = Broker.newTopic("browse-named", 2);
		Broker.sendNumbers(topic, 2, 200);

		LetterPage<String> page = search(topic, LetterFilters.parse(Map.of("offsets", "0@88,0@90-92,1@5")), 20, null);

		assertThat(page.records()).containsExactlyInAnyOrder("0@88", "0@90", "0@91", "0@92", "1@5");
		assertThat(page.scanned()).isEqualTo(6);
		assertThat(page.complete()).isTrue();
	}

	@Test
	void timeIsSoughtInTheLog() {
		String topic = Broker.newTopic("browse-time", 2);
		for (int i = 0; i < 10; i++) {
			Broker.send(new ProducerRecord<>(topic, 0, 1000L * i, null, Broker.bytes("v")));
		}

		LetterPage<String> page = search(topic,
				LetterFilters.parse(Map.of("from", "1970-01-01T00:00:07Z", "to", "1970-01-01T00:00:09Z")), 20, null);

		assertThat(page.records()).containsExactly("0@7", "0@8");
		assertThat(page.scanned()).isEqualTo(3);
	}

	@Test
	void oneLetterIsFoundByItsPlace() {
		String topic = Broker.newTopic("browse-one", 2);
		Broker.sendNumbers(topic, 2, 10);

		assertThat(find(topic, 1, 3)).isEqualTo("1@3");
		assertThat(find(topic, 1, 5)).isNull();
		assertThat(find(topic, 7, 0)).isNull();
	}

	@Test
	void overviewTellsWhatLiesThereAndOfHowManyItSpeaks() {
		String topic = Broker.newTopic("browse-overview", 2);
		Broker.send(letter(topic, 0, 1000, "nack", "com.acme.Declined"));
		Broker.send(letter(topic, 0, 2000, "nack", "com.acme.Declined"));
		Broker.send(letter(topic, 0, 3000, "timeout", "java.util.concurrent.TimeoutException"));
		Broker.send(new ProducerRecord<>(topic, 1, 5000L, null, Broker.bytes("foreign")));
		resolve("browse-overview", topic, 1);

		SourceOverview overview = this.browser
			.overview(List.of(source(Set.of(topic, "browse-none-dlq"), "browse-overview")), false)
			.get(0);

		assertThat(overview.problem()).isNull();
		assertThat(overview.topics()).containsExactly(
				new TopicOverview("browse-none-dlq", 0, 0, null, null, Map.of(), Map.of(), 0, true, 0, 0),
				new TopicOverview(topic, 2, 3, Instant.ofEpochMilli(2000), Instant.ofEpochMilli(5000),
						Map.of("com.acme.Declined", 1L, "java.util.concurrent.TimeoutException", 1L, "unknown", 1L),
						Map.of("nack", 1L, "timeout", 1L, "unknown", 1L), 0, true, 3, 3));
	}

	@Test
	void readerIsKeptForTheNextSearchAndSeesWhatIsNewOnTopics() {
		String topic = Broker.newTopic("browse-kept", 1);
		AtomicInteger opened = new AtomicInteger();
		try (DeadLetterBrowser counted = new DeadLetterBrowser((cluster) -> {
			opened.incrementAndGet();
			return LetterScanner.open(cluster, System::nanoTime);
		}, SETTINGS, System::nanoTime)) {
			Broker.send(new ProducerRecord<>(topic, 0, 5000L, null, Broker.bytes("first")));
			assertThat(overview(counted, source(topic)).depth()).isOne();
			Broker.growTopic(topic, 2);
			Broker.send(new ProducerRecord<>(topic, 1, 5000L, null, Broker.bytes("second")));
			QueueApp.eventually().until(() -> overview(counted, source(topic)).depth() == 2);
			Broker.deleteTopic(topic);
			Broker.createTopic(topic, 1, Map.of());
			Broker.send(new ProducerRecord<>(topic, 0, 5000L, null, Broker.bytes("third")));
			QueueApp.eventually().until(() -> overview(counted, source(topic)).depth() == 1);
			assertThat(counted
				.search(source(topic), new LetterSearch(LetterFilter.NONE, false, 10, null),
						(letter, resolved) -> new String(letter.record().value()))
				.records()).containsExactly("third");
		}
		assertThat(opened).hasValue(1);
	}

	/** With a timeout of zero, Kafka's client answers at once, and without offsets. */
	@Test
	void logIsNotTakenForEmptyWhenTheTimeIsUp() {
		String topic = Broker.newTopic("browse-late", 1);
		Broker.sendNumbers(topic, 1, 3);
		List<TopicPartition> partitions = List.of(new TopicPartition(topic, 0));

		try (LetterScanner scanner = LetterScanner.open(ReadAccess.toOwnTopics(Broker.cluster(Map.of())),
				System::nanoTime)) {
			assertThatExceptionOfType(BrowseException.class).isThrownBy(() -> scanner.spans(partitions, Duration.ZERO));
			assertThatExceptionOfType(BrowseException.class)
				.isThrownBy(() -> scanner.offsetsFrom(partitions, Instant.EPOCH, Duration.ZERO));
		}
	}

	@Test
	void fifthRequestAtOnceWaitsAndThenSaysWhy() throws Exception {
		String topic = Broker.newTopic("browse-busy", 1);
		Broker.sendNumbers(topic, 1, 1);
		CountDownLatch reading = new CountDownLatch(4);
		CompletableFuture<String> answer = new CompletableFuture<>();
		AtomicLong hours = new AtomicLong();
		ExecutorService operators = Executors.newFixedThreadPool(4);
		try (DeadLetterBrowser busy = new DeadLetterBrowser((cluster) -> LetterScanner.open(cluster, System::nanoTime),
				SETTINGS, () -> (reading.getCount() > 0) ? 0 : Duration.ofHours(hours.incrementAndGet()).toNanos())) {
			List<Future<LetterPage<String>>> searches = new ArrayList<>();
			for (int i = 0; i < 4; i++) {
				searches.add(operators.submit(() -> busy.search(source(topic),
						new LetterSearch(LetterFilter.NONE, false, 1, null), (letter, resolved) -> {
							reading.countDown();
							return Broker.await(answer);
						})));
			}
			assertThat(reading.await(30, TimeUnit.SECONDS)).isTrue();

			assertThatExceptionOfType(BrowseException.class)
				.isThrownBy(() -> busy.find(source(topic), new TopicPartition(topic, 0), 0, this::place))
				.withMessage("Waited 10 s for other searches; at most 4 run at once");

			answer.complete("found");
			for (Future<LetterPage<String>> search : searches) {
				assertThat(search.get().records()).containsExactly("found");
			}
		}
		finally {
			answer.complete("none");
			operators.shutdown();
		}
	}

	@Test
	void allLettersAreCounted() {
		String topic = Broker.newTopic("browse-oldest", 2);
		for (int i = 0; i < 600; i++) {
			Broker.send(new ProducerRecord<>(topic, i % 2, 10_000L - i % 2, null, Broker.bytes("v")));
		}

		TopicOverview overview = this.browser.overview(List.of(source(topic)), false).get(0).topics().get(0);

		assertThat(overview.depth()).isEqualTo(600);
		assertThat(overview.oldest()).isEqualTo(Instant.ofEpochMilli(9_999));
		assertThat(overview.newest()).isEqualTo(Instant.ofEpochMilli(10_000));
	}

	@Test
	void readingLeavesNoTrace() {
		String topic = Broker.newTopic("browse-trace", 1);
		Broker.sendNumbers(topic, 1, 5);
		List<String> before = Broker.groups("browse");

		search(topic, LetterFilter.NONE, 2, null);
		find(topic, 0, 0);
		this.browser.overview(List.of(source(topic)), false);

		assertThat(Broker.groups("browse")).isEqualTo(before).doesNotContain("browse-application");
	}

	@Test
	void brokerThatDoesNotAnswerIsWaitedForUntilTheTimeout() {
		DeadLetterBrowser alone = browser(new SearchSettings(10, Duration.ofMillis(300), 20),
				Map.of(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, "localhost:1"));
		String topic = Broker.newTopic("browse-alone", 1);
		Broker.sendNumbers(topic, 1, 1);
		long start = System.nanoTime();

		assertThat(alone.overview(List.of(source(topic)), false).get(0).problem()).isNotBlank();
		assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(5));
	}

	@ParameterizedTest
	@ValueSource(strings = { "0:1", "trips-dlq", "other-dlq/0:1", "trips-dlq/0:x", "trips-dlq/0:1,", "trips-dlq/0:-1" })
	void cursorOfNoSearchHereIsRefused(String cursor) {
		assertThatExceptionOfType(InvalidParameterException.class)
			.isThrownBy(() -> search("trips-dlq", LetterFilter.NONE, 20, cursor))
			.withMessageContaining("nextCursor");
	}

	@Test
	void cursorIsReadAsItWasWritten() {
		Map<TopicPartition, Long> positions = Map.of(new TopicPartition("trips-dlq", 0), 4711L,
				new TopicPartition("trips-dlq", 10), 20L, new TopicPartition("cars-dlq", 1), 0L);

		String cursor = LetterCursor.write(positions);

		assertThat(cursor).isEqualTo("cars-dlq/1:0,trips-dlq/0:4711,10:20");
		assertThat(LetterCursor.read(cursor, Set.of("trips-dlq", "cars-dlq"))).isEqualTo(positions);
	}

	private LetterPage<String> search(String topic, LetterFilter filter, int limit, @Nullable String cursor) {
		return this.browser.search(source(topic), new LetterSearch(filter, false, limit, cursor), this::place);
	}

	private @Nullable String find(String topic, int partition, long offset) {
		return this.browser.find(source(topic), new TopicPartition(topic, partition), offset, this::place).orElse(null);
	}

	private String place(DeadLetter letter, boolean resolved) {
		return letter.record().partition() + "@" + letter.offset() + (resolved ? " resolved" : "");
	}

	private static LetterSource source(String topic) {
		return source(Set.of(topic), "browse");
	}

	private static LetterSource source(Set<String> topics, String group) {
		return new LetterSource(ReadAccess.toOwnTopics(Broker.cluster(Map.of())), topics, group, group,
				"trips"::equals);
	}

	private static SourceOverview overview(DeadLetterBrowser browser, LetterSource source) {
		return browser.overview(List.of(source), false).get(0);
	}

	private static DeadLetterBrowser browser(SearchSettings settings) {
		return browser(settings, Map.of());
	}

	/** As an application would be configured whose consumers are in a group. */
	private static DeadLetterBrowser browser(SearchSettings settings, Map<String, Object> more) {
		Map<String, Object> properties = new HashMap<>();
		properties.put(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, Broker.bootstrap());
		properties.put(ConsumerConfig.GROUP_ID_CONFIG, "browse-application");
		properties.put(ConsumerConfig.GROUP_INSTANCE_ID_CONFIG, "browse-1");
		properties.put(ConsumerConfig.GROUP_PROTOCOL_CONFIG, "consumer");
		properties.put(ConsumerConfig.GROUP_REMOTE_ASSIGNOR_CONFIG, "uniform");
		properties.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, true);
		properties.putAll(more);
		return new DeadLetterBrowser(
				(cluster) -> LetterScanner.open(
						new ReadAccess(
								new Clusters(() -> properties, Map::of,
										new ClientFactory(QueueThreads.SHARED, TimeSource.SYSTEM))
									.of(Map.of()),
								"read_committed".equals(properties.get("isolation.level"))
										? IsolationLevel.READ_COMMITTED : IsolationLevel.READ_UNCOMMITTED),
						System::nanoTime),
				settings, System::nanoTime);
	}

	private static ProducerRecord<byte[], byte[]> letter(String topic, int partition, long millis, String reason,
			String exception) {
		ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, partition, millis, null, Broker.bytes("v"));
		record.headers()
			.add(DeadLetterHeaders.REASON, Broker.bytes(reason))
			.add(KafkaHeaders.DLT_EXCEPTION_FQCN, Broker.bytes(exception));
		return record;
	}

	private static void resolve(String group, String topic, long watermark, long... range) {
		OffsetRanges.Builder above = new OffsetRanges.Builder();
		if (range.length > 0) {
			above.add(range[0], range[1]);
		}
		String metadata = new AckedSetCodec().encode(watermark, new AckedSet(above.build(), watermark + 1)).text();
		Broker.await(Broker.admin()
			.alterConsumerGroupOffsets(Resolved.group(group),
					Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(watermark, metadata)))
			.all());
	}

	private static KafkaProducer<byte[], byte[]> beginTransaction(String topic, String... values) {
		KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(
				Map.of(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, Broker.bootstrap(),
						ProducerConfig.TRANSACTIONAL_ID_CONFIG, topic),
				new ByteArraySerializer(), new ByteArraySerializer());
		producer.initTransactions();
		producer.beginTransaction();
		for (String value : values) {
			Broker.await(producer.send(new ProducerRecord<>(topic, 0, null, Broker.bytes(value))));
		}
		return producer;
	}

	private static void transaction(String topic, boolean commit, String... values) {
		try (KafkaProducer<byte[], byte[]> producer = beginTransaction(topic, values)) {
			if (commit) {
				producer.commitTransaction();
			}
			else {
				producer.abortTransaction();
			}
		}
	}

}
