package io.queuestarter;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.kafka.listener.adapter.RecordFilterStrategy;

import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.control.browse.scan.BrowseException;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.control.commands.RetryAll;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.view.report.Reports;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.BDDMockito.willThrow;
import static org.mockito.Mockito.spy;

/** A filter for duplicates cannot drop a record that it has passed before. */
@Tag("broker")
class FilterOnceTests {

	private final String topic = Broker.newTopic("filter-once", 1);

	private final Payments payments = new Payments();

	@ParameterizedTest
	@Cases(value = { "SOURCE" }, variants = "HANDLER")
	void mergedLetterIsFilteredOnlyIfItHasNotPassed(JobTarget.Kind target) {
		this.payments.failure = new QueueRejectException("Declined");
		Stream.of("fails", "unwanted and breaks the filter", "fine", "fine").forEach(this::send);
		try (QueueApp app = app().start()) {
			DeadLetter.await(this.topic, 2);
			this.payments.failure = null;

			Charges.runJob(app, JobAction.MERGE, new JobTarget(target, null));

			awaitSettled(app, 4);
			assertThat(this.payments.paid).containsExactlyInAnyOrder("fine", "fails");
		}
	}

	@Test
	@Variant(of = "mergedLetterIsFilteredOnlyIfItHasNotPassed")
	void retryFromTheScheduleTopicIsNotFiltered() {
		this.payments.failure = new QueueRetryException(Duration.ofHours(1));
		send("fails");
		try (QueueApp app = app().start()) {
			QueueApp.eventually().until(() -> Broker.committedSum(this.topic, this.topic) == 1);
			this.payments.failure = null;

			QueueControl.of(app.queue(Charges.ID))
				.commands()
				.give(RetryAll.command(app.queue(Charges.ID), "ops", "INC-7"));

			awaitSettled(app, 1);
			assertThat(this.payments.paid).containsExactly("fails");
		}
	}

	@Test
	@Variant(of = "mergedLetterIsFilteredOnlyIfItHasNotPassed")
	void mergedLetterOfABatchIsNotFiltered() {
		this.payments.failure = new QueueRejectException("Declined");
		Stream.of("fails", "unwanted", "fine").forEach(this::send);
		try (QueueApp app = QueueApp.of()
			.prepare((context) -> context.registerBean("batches", Batches.class, () -> new Batches(this.payments)))
			.with("topic", this.topic)
			.start()) {
			QueueApp.eventually().until(() -> Broker.committedSum(this.topic, this.topic) == 3);
			this.payments.failure = null;

			Charges.runJob(app, JobAction.MERGE, new JobTarget(JobTarget.Kind.HANDLER, null));

			assertThat(this.payments.paid).containsExactlyInAnyOrder("fine", "fails");
		}
	}

	/** The later records of the key have waited, but have not been filtered. */
	@ParameterizedTest
	@Cases(value = { "restart" }, variants = { "rebalance", "busy" })
	void nextOwnerFiltersOnlyTheRecordsThatHaveNotPassed(String change) {
		this.payments.failure = new QueueRetryException(Duration.ofSeconds(50));
		Stream.of("fails", "unwanted", "follows").forEach((value) -> Broker.send(this.topic, "card", value));
		send("fine");
		QueueApp.Builder ordered = app().with("kafka-queue.defaults.ordering", "key");
		List<QueueApp> next = new ArrayList<>();
		try (QueueApp first = ordered.start()) {
			QueueApp.eventually()
				.until(() -> first.queue(Charges.ID).outcomes().retriedCount() > 0
						&& this.payments.paid.contains("fine")
						&& first.bean(Reports.class).of(first.queue(Charges.ID)).problem() == null);
			this.payments.failure = null;
			if (change.equals("rebalance")) {
				next.add(ordered.start());
			}
		}
		if (change.equals("busy")) {
			ordered.prepare((context) -> context.getBeanFactory().addBeanPostProcessor(new BusyScanners()));
		}
		try (QueueApp second = next.isEmpty() ? ordered.start() : next.get(0)) {
			QueueApp.eventually().until(() -> Broker.committedSum(this.topic, this.topic) == 4);

			assertThat(this.payments.paid).containsExactly("fine", "fails", "follows");
		}
	}

	private void send(String value) {
		Broker.send(this.topic, null, value);
	}

	private QueueApp.Builder app() {
		return QueueApp.of()
			.prepare((context) -> context.registerBean("payments", Payments.class, () -> this.payments))
			.with("topic", this.topic);
	}

	private static void awaitSettled(QueueApp app, int count) {
		QueueApp.eventually().until(() -> app.queue(Charges.ID).outcomes().acknowledgedCount() == count);
	}

	/** Refuses the first read of the journal. */
	static class BusyScanners implements BeanPostProcessor {

		@Override
		public Object postProcessAfterInitialization(Object bean, String name) {
			if (!(bean instanceof DeadLetterBrowser browser)) {
				return bean;
			}
			DeadLetterBrowser busy = spy(browser);
			willThrow(new BrowseException("Too many searches", null)).willCallRealMethod()
				.given(busy)
				.lend(any(ReadAccess.class), any());
			return busy;
		}

	}

	public record Batches(Payments payments) {

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}", batchSize = "10",
				filter = "#{__listener.payments().filter}")
		void pay(List<String> batch) {
			batch.forEach(this.payments::pay);
		}

	}

	/** Outlives an instance, as a filter with a database does. */
	public static class Payments {

		final List<String> paid = new CopyOnWriteArrayList<>();

		volatile RuntimeException failure;

		private final Set<Object> seen = ConcurrentHashMap.newKeySet();

		public RecordFilterStrategy<Object, Object> getFilter() {
			return (record) -> {
				String value = record.value().toString();
				if (value.endsWith("breaks the filter") && this.failure != null) {
					throw this.failure;
				}
				return value.startsWith("unwanted") || !this.seen.add(value);
			};
		}

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}", filter = "#{__listener.filter}")
		void pay(String payment) {
			RuntimeException error = this.failure;
			if (payment.equals("fails") && error != null) {
				throw error;
			}
			this.paid.add(payment);
		}

	}

}
