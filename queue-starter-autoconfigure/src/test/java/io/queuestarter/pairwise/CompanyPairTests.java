package io.queuestarter.pairwise;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.topics.GroupPartition;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.LogLines;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The short form of the simulation on the company rig, because only a real broker assigns
 * partitions. Two instances share two partitions.
 */
@Tag("slow")
class CompanyPairTests {

	private static final String KEYS = "kafka-queue.defaults.";

	private static final int SCALE = Effort.of(1, 10);

	private final CompanyRig rig = CompanyRig.standard();

	private final RigService service = RigService.on(this.rig).grantAll();

	private final Book book = new Book();

	@ParameterizedTest
	@Cases(value = "classic", variants = "consumer")
	@Variant(of = "FeaturePairTests#mergedRecordNeverRunsBesideOneOfItsKey")
	void orderRateAndPauseHoldForScheduledAndMergedRecords(String protocol) {
		Supplier<QueueApp> start = () -> app(protocol).with(KEYS + "ordering", "key")
			.with(KEYS + "dispatch.rate.records", 200 * SCALE)
			.start();
		try (QueueApp first = start.get(); QueueApp second = start.get()) {
			awaitOneSourcePartitionEach(first, second);
			send("bad", 10, (record) -> record);
			this.service.awaitCommitted(10);

			Instant due = Instant.now().plusSeconds(18);
			send("later", 200 * SCALE, (record) -> QueueSchedule.at(due, record));
			Charges.pause(first, this.service.name() + "-1");
			RigService.patiently().until(() -> this.book.values("later").size() == 100 * SCALE);

			assertThat(this.book.runs).filteredOn((run) -> run.value().startsWith("later"))
				.allMatch((run) -> run.partition() == 0 && !run.time().isBefore(due));
			awaitOneSourcePartitionEach(first, second);
			QueueControl.of(second.queue(Charges.ID)).commands().end(this.service.name() + "-1");
			this.book.isRepaired = true;
			send("live", 200, (record) -> record);
			assertThat(Charges.mergeSuperseded(first)).isEqualTo(10);
			RigService.patiently().until(() -> this.book.runs.size() == 210 + 200 * SCALE);

			assertThat(this.book.overlaps).isEmpty();
			assertInOrder("later");
			assertInOrder("live");
			assertThat(this.book.runs.stream().map((run) -> List.of(run.partition(), run.instance())).distinct())
				.hasSize(2);
			assertCalm(first, second);
		}
	}

	@ParameterizedTest
	@Cases(value = "consumer", variants = "classic")
	@Variant(of = "SwitchToOrderTests#movedRecordsRunBeforeNewerOnesOfTheirKey")
	void movedRecordsFollowTheirPartitionToTheNextInstance(String protocol) {
		Supplier<QueueApp> start = () -> app(protocol).with(KEYS + "dispatch.tenant-header", "tenant")
			.with(KEYS + "dispatch.max-in-flight", 8)
			.with(KEYS + "dispatch.rate.records", 100 * SCALE)
			.with(KEYS + "buffer.max-size", "200KB")
			.start();
		try (QueueApp first = start.get()) {
			try (QueueApp second = start.get()) {
				awaitOneSourcePartitionEach(first, second);
				for (String tenant : List.of("a", "b")) {
					send(tenant, 1_000 * SCALE, (record) -> with(record, "tenant", tenant));
				}

				RigService.patiently().until(() -> this.book.values("b").size() >= 100 * SCALE);

				assertThat(this.book.values("a")).hasSizeLessThan(800 * SCALE);
				RigService.patiently()
					.until(() -> Stream.of(first, second)
						.allMatch((app) -> app.queue(Charges.ID).partitions().size() == 2));
				assertThat(GroupPartition.all(first.queue(Charges.ID).cluster(), this.service.name(),
						first.queue(Charges.ID).topics().sidePartitions()))
					.hasSize(4)
					.allMatch((each) -> each.reader() != null);
			}
			RigService.patiently().until(() -> this.book.runs.size() >= 2_000 * SCALE);

			assertThat(this.book.values("")).hasSize(2_000 * SCALE).doesNotHaveDuplicates();
			assertCalm(first);
		}
	}

	@Test
	@Variant(of = "FeaturePairTests#pausedLaneOfAnOrderedQueueDoesNotStopTheOthers")
	void pausedLaneOfAnOrderedQueueWaitsInItsLog() {
		try (QueueApp app = app("classic").with(KEYS + "ordering", "key")
			.with(KEYS + "lanes.header", "lane")
			.with(KEYS + "lanes.named.test.values", "test")
			.start()) {
			Charges.pause(app, "test");
			String padding = "x".repeat(10_000);
			send("test", 1_200 * SCALE, (record) -> with(with(record, "lane", "test"), "padding", padding));

			send("live", 100, (record) -> record);
			RigService.patiently().until(() -> this.book.runs.size() == 100);
			QueueControl.of(app.queue(Charges.ID)).commands().end("test");
			this.service.awaitCommitted(100 + 1_200 * SCALE);

			assertThat(this.book.values("test")).hasSize(1_200 * SCALE);
			assertInOrder("test");
			assertThat(this.rig.records(this.service.side())).isZero();
		}
	}

	@Test
	void deletedSideTopicIsReportedAndCreatedAgain() {
		try (QueueApp app = app("classic").start();
				LogLines log = LogLines.of("io.queuestarter.internal.control.topics.SidePlacement", Level.INFO)) {
			// The records stay in their side partitions while the queue is paused.
			Charges.pause(app, "");
			send("lost", 2, (record) -> QueueSchedule.at(Instant.now().plusSeconds(5), record));
			RigService.patiently()
				.until(() -> app.queue(Charges.ID)
					.partitions()
					.stream()
					.filter((view) -> view.partition().topic().equals(this.service.side()) && view.outstanding() == 1)
					.count() == 2);

			this.rig.ask((admin) -> admin.deleteTopics(List.of(this.service.side())).all());

			RigService.patiently()
				.untilAsserted(() -> assertThat(log.texts(Level.ERROR))
					.anyMatch((line) -> line.endsWith("2 of this instance are lost")));
			QueueControl.of(app.queue(Charges.ID)).commands().end("");
			send("later", 2, (record) -> QueueSchedule.at(Instant.now().plusSeconds(5), record));
			RigService.patiently().until(() -> this.book.values("later").size() == 2);
		}
	}

	@Test
	@Variant(of = "FeaturePairTests#recordsOfAPausedLaneThatWaitForASlotLeaveAFullSideWindow")
	void smallTenantPassesTwoLargeOnesThatTakeTurns() {
		int large = Effort.of(30_000, 75_000);
		for (String tenant : List.of("a", "b", "c")) {
			send(tenant, tenant.equals("c") ? 200 : large,
					(record) -> with(new ProducerRecord<>(record.topic(), 0, record.key(), record.value()), "tenant",
							tenant));
		}

		try (QueueApp app = app("classic").with(KEYS + "dispatch.tenant-header", "tenant")
			.with(KEYS + "dispatch.max-in-flight", 10)
			.with(KEYS + "dispatch.rate.records", 100)
			.start()) {
			RigService.patiently().until(() -> this.book.values("c").size() == 200);
			int before = this.book.runs.size();
			RigService.patiently().until(() -> this.book.runs.size() >= before + 600);

			List<Run> later = List.copyOf(this.book.runs).subList(before, before + 600);
			assertThat(later.stream().filter((run) -> run.value().startsWith("a")).count()).isBetween(200L, 400L);
			assertThat(app.queue(Charges.ID).partitions()).noneMatch((view) -> view.commit().truncated());
		}
	}

	private QueueApp.Builder app(String protocol) {
		return this.service.app(Payments.class)
			.with("spring.kafka.consumer.properties.group.protocol", protocol)
			.prepare((context) -> context.registerBean(Book.class, () -> this.book));
	}

	/** Each partition has two keys. */
	private void send(String prefix, int count, UnaryOperator<ProducerRecord<String, String>> change) {
		this.service.send(prefix + "-", count, (record) -> change.apply(new ProducerRecord<>(record.topic(),
				record.partition(), "card" + number(record.value()) % 4, record.value())));
	}

	private static ProducerRecord<String, String> with(ProducerRecord<String, String> record, String name,
			String value) {
		record.headers().add(name, value.getBytes(StandardCharsets.UTF_8));
		return record;
	}

	private static int number(String value) {
		return Integer.parseInt(value.substring(value.indexOf('-') + 1));
	}

	private void assertInOrder(String prefix) {
		assertThat(this.book.values(prefix)
			.stream()
			.map(CompanyPairTests::number)
			.collect(Collectors.groupingBy((number) -> number % 4))
			.values()).allSatisfy((numbers) -> assertThat(numbers).isSorted());
	}

	private void awaitOneSourcePartitionEach(QueueApp... apps) {
		RigService.patiently()
			.until(() -> Stream.of(apps)
				.allMatch((app) -> app.queue(Charges.ID)
					.partitions()
					.stream()
					.filter((view) -> view.partition().topic().equals(this.service.name()))
					.count() == 1));
	}

	private void assertCalm(QueueApp... apps) {
		for (QueueApp app : apps) {
			RigService.patiently()
				.untilAsserted(() -> assertThat(app.queue(Charges.ID).partitions())
					.allMatch((view) -> view.backlog() + view.notDue() == 0));
			RigService.patiently().untilAsserted(() -> assertThat(Charges.findings(app)).isEmpty());
		}
		assertThat(this.rig.denials(this.service.name())).isEmpty();
	}

	record Run(String value, int partition, Instant time, Object instance) {
	}

	/** What the handlers of all instances have seen. */
	static final class Book {

		final List<Run> runs = Collections.synchronizedList(new ArrayList<>());

		final Set<String> running = ConcurrentHashMap.newKeySet();

		final List<String> overlaps = new CopyOnWriteArrayList<>();

		volatile boolean isRepaired;

		List<String> values(String prefix) {
			return List.copyOf(this.runs).stream().map(Run::value).filter((value) -> value.startsWith(prefix)).toList();
		}

	}

	static class Payments {

		private final Book book;

		Payments(Book book) {
			this.book = book;
		}

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}")
		CompletableFuture<Void> charge(ConsumerRecord<String, String> record) {
			if (record.value().startsWith("bad") && !this.book.isRepaired) {
				throw new QueueRejectException("Declined");
			}
			if (!this.book.running.add(record.key())) {
				this.book.overlaps.add(record.value());
			}
			Run run = new Run(record.value(), record.partition(), Instant.now(), this);
			return CompletableFuture.runAsync(() -> {
				this.book.runs.add(run);
				this.book.running.remove(record.key());
			}, CompletableFuture.delayedExecutor(2, TimeUnit.MILLISECONDS, Runnable::run));
		}

	}

}
