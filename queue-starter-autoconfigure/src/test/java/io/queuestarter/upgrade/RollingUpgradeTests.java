package io.queuestarter.upgrade;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.control.browse.resolved.MergeNotes;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An instance of the latest release and one of this version share a group under traffic.
 * <p>
 * One record of each partition fails until the end, so every handover depends on the
 * commit metadata. Each version ends a pause and continues a job of the other. The
 * upgrade is then rolled back. A push queue has an open gap meanwhile. A second upgrade
 * with a kill is a variant, and the long run adds the consumer protocol.
 * {@link DeferredKeysUpgradeTests} has the upgrade with key order.
 */
@Tag("slow")
class RollingUpgradeTests {

	private static final int PARTITIONS = 12;

	private static final Pattern PROCESSED = Pattern.compile("PROCESSED (\\S+) (\\d+) \\.");

	private final String topic = Broker.newTopic("rolling", PARTITIONS);

	/** Each value that was sent, with the earliest time at which it may run. */
	private final Map<String, Long> sent = new ConcurrentHashMap<>();

	private final AtomicInteger numbers = new AtomicInteger();

	private final List<ChildJvm> workers = new ArrayList<>();

	private final ScheduledExecutorService traffic = Executors.newSingleThreadScheduledExecutor();

	private final PushedBacklog backlog = new PushedBacklog();

	private final List<String> settings = new ArrayList<>();

	@TempDir
	private Path folder;

	@AfterEach
	void stop() {
		this.traffic.shutdownNow();
		this.workers.forEach(ChildJvm::close);
		this.backlog.close();
		this.workers.forEach((worker) -> worker.output()
			.lines()
			.filter(PROCESSED.asPredicate().negate())
			.forEach(System.out::println));
	}

	@ParameterizedTest
	@MethodSource("cases")
	void nothingIsLostOrEarly(String protocol) throws Exception {
		String released = Release.latestClassPath();
		String current = System.getProperty("java.class.path");
		this.settings.addAll(this.backlog.create());
		send("down", PARTITIONS);
		ChildJvm old = start(released, protocol);
		Future<?> sending = this.traffic.scheduleWithFixedDelay(this::sendSome, 0, Effort.of(500, 50),
				TimeUnit.MILLISECONDS);
		awaitWork(old);
		this.backlog.requireOpenGap();
		ChildJvm upgraded = start(current, protocol);
		awaitWork(upgraded);
		Stream.of(old, upgraded).forEach(RollingUpgradeTests::awaitReportsOfAll);

		requireOutcomeKnown(old, upgraded);
		requireOutcomeKnown(upgraded, old);
		assertThat(http(upgraded).post("queues/billing/max-in-flight", Map.of("value", 77, "reason", "INC-7"))
			.at("/command/carriedOut")).isEqualTo("true");
		assertThat(
				http(upgraded).post("queues/billing", Map.of("action", "end-search", "reason", "GC pauses")).status())
			.isEqualTo(200);
		assertThat(http(upgraded).post("queues/billing/rate", Map.of("value", "90000/m", "reason", "INC-7")).status())
			.isEqualTo(200);
		RigService.patiently()
			.untilAsserted(() -> assertThat(http(old).get("queues/billing").json().get("limits").valueStream())
				.anyMatch((limit) -> limit.get("value").asString("").equals("90000/m")));
		pause(old, upgraded);
		pause(upgraded, old);
		assertThat(http(upgraded).get("queues/billing").at("/limits/0/value")).as("after commands of the old instance")
			.isEqualTo("77");
		send("bad", 30);
		DeadLetter.await(this.topic, 30);
		writeMergeNotes();
		assertThat(List.of(merge(old, 10), merge(upgraded, 10), merge(old, 5), merge(upgraded, 99), merge(old, 99)))
			.containsExactly(10, 10, 5, 5, 0);

		upgraded.terminate();
		upgraded.awaitEnd();
		awaitWork(old);
		ChildJvm last = Effort.HAS_VARIANTS ? start(current, protocol) : old;
		awaitWork(last);
		this.backlog.requireOpenGap();
		assertThat(runs().map(Map.Entry::getKey)).as("without a kill").doesNotHaveDuplicates();
		if (last != old) {
			old.kill();
		}
		this.backlog.requireOpenGap();
		this.backlog.finish(http(last));
		assertThat(sending).isNotDone();
		this.traffic.shutdown();
		assertThat(this.traffic.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
		Files.createFile(this.folder.resolve("repaired"));

		RigService.patiently().pollInterval(Duration.ofSeconds(1)).untilAsserted(() -> {
			Set<String> missing = new TreeSet<>(this.sent.keySet());
			runs().map(Map.Entry::getKey).forEach(missing::remove);
			assertThat(missing).isEmpty();
		});
		assertThat(runs().filter((run) -> run.getValue() < this.sent.get(run.getKey()))).as("early").isEmpty();
		RigService.patiently()
			.untilAsserted(
					() -> assertThat(Broker.lag(Broker.admin(), this.topic + ".control").values()).containsOnly(0L));
		assertThat(this.workers.stream().flatMap((worker) -> worker.output().lines()))
			.noneMatch(Pattern.compile("Cannot read the command|Commit metadata of|STATE_UNREADABLE").asPredicate());
		System.out.println(this.sent.size() + " records, " + runs().count() + " runs");
	}

	static Stream<String> cases() {
		return Stream.of("classic", "consumer").limit(Effort.of(1, 2));
	}

	/** Each version must find in the other's journal what became of a record. */
	private static void requireOutcomeKnown(ChildJvm processing, ChildJvm asked) {
		String value = runs(processing).map(Map.Entry::getKey)
			.filter((each) -> each.startsWith("ok-"))
			.reduce((earlier, later) -> later)
			.orElseThrow();
		RigService.patiently()
			.pollInterval(Duration.ofSeconds(1))
			.untilAsserted(
					() -> assertThat(http(asked).get("queuesearch/billing?key=" + value).at("/records/0/outcome/kind"))
						.isEqualTo("PROCESSED"));
	}

	private static void awaitReportsOfAll(ChildJvm worker) {
		RigService.patiently()
			.untilAsserted(
					() -> assertThat(http(worker).get("queues/billing").at("/summary/all/instances")).isEqualTo("2"));
	}

	private ChildJvm start(String classPath, String protocol) {
		List<String> properties = new ArrayList<>(List.of("topic=" + this.topic,
				"repaired=" + this.folder.resolve("repaired"), "spring.kafka.bootstrap-servers=" + Broker.bootstrap(),
				"spring.kafka.consumer.properties.group.protocol=" + protocol,
				"kafka-queue.defaults.retry.max-interval=2s",
				"management.endpoints.web.exposure.include=queues,queuedlq,queuejobs,queuesearch",
				"kafka-queue.dlq.show-payloads=always", "management.endpoints.access.default=unrestricted"));
		properties.addAll(this.settings);
		properties.add("kafka-queue.security.write-roles=*");
		if (protocol.equals("classic")) {
			properties.add("spring.kafka.consumer.properties.session.timeout.ms=20000");
		}
		ChildJvm worker = ChildJvm.start(classPath, UpgradeWorker.class,
				this.folder.resolve(this.workers.size() + ".log"), properties);
		this.workers.add(worker);
		RigService.duringStartup().until(() -> worker.output().contains("PORT "));
		return worker;
	}

	private static Http http(ChildJvm worker) {
		return Http.actuator(
				Pattern.compile("PORT (\\d+)").matcher(worker.output()).results().findFirst().orElseThrow().group(1));
	}

	private static void awaitWork(ChildJvm worker) {
		long before = runs(worker).count();
		RigService.patiently().until(() -> runs(worker).count() >= before + 50);
	}

	private void sendSome() {
		send("ok", 13);
		send("flaky", 2);
		send("scheduled", 4);
	}

	private List<String> send(String kind, int count) {
		List<String> values = new ArrayList<>();
		Broker.sendAll(IntStream.generate(this.numbers::getAndIncrement).limit(count).mapToObj((number) -> {
			String value = kind + "-" + number;
			ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(this.topic, number % PARTITIONS,
					Broker.bytes(value), Broker.bytes(value));
			long due = kind.equals("scheduled") ? System.currentTimeMillis() + 2_000 + 1_000L * (number % 17) : 0;
			if (due > 0) {
				record.headers().add(QueueSchedule.HEADER, Broker.bytes(Long.toString(due)));
			}
			this.sent.put(value, due);
			values.add(value);
			return record;
		}));
		return values;
	}

	/** Records that are sent during the pause must not run before it ends. */
	private void pause(ChildJvm pausing, ChildJvm resuming) {
		assertThat(http(pausing).post("queues/billing", Map.of("action", "pause", "reason", "INC-7")).status())
			.isEqualTo(200);
		RigService.patiently().until(() -> http(resuming).get("queues/billing").at("/pauses/0/reason").equals("INC-7"));
		List<String> held = send("held", 2 * PARTITIONS);
		RigService.patiently()
			.during(Duration.ofSeconds(3))
			.until(() -> Stream.of(pausing, resuming)
				.allMatch((worker) -> http(worker).get("queues/billing").at("/summary/state").equals("PAUSED")));
		held.forEach((value) -> this.sent.put(value, System.currentTimeMillis()));
		assertThat(http(resuming).post("queues/billing", Map.of("action", "resume")).status()).isEqualTo(200);
		awaitWork(pausing);
	}

	/** The release must take them neither for letters nor for lists of resolved ones. */
	private void writeMergeNotes() {
		Broker.sendAll(IntStream.range(0, PARTITIONS)
			.mapToObj((partition) -> new TopicPartition(this.topic + "-dlq", partition))
			.flatMap((partition) -> MergeNotes.taking(this.topic, "crashed", partition, List.of(0L, 1L)).stream()));
	}

	/** Returns the number of merged dead letters. */
	private int merge(ChildJvm worker, int most) {
		return http(worker).runJob("billing",
				Map.of("action", "merge", "max", Integer.toString(most), "confirm", this.topic + "-dlq"));
	}

	private Stream<Map.Entry<String, Long>> runs() {
		return this.workers.stream().flatMap(RollingUpgradeTests::runs);
	}

	private static Stream<Map.Entry<String, Long>> runs(ChildJvm worker) {
		return PROCESSED.matcher(worker.output())
			.results()
			.map((line) -> Map.entry(line.group(1), Long.parseLong(line.group(2))));
	}

}
