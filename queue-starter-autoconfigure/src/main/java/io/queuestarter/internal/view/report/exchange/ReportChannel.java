package io.queuestarter.internal.view.report.exchange;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.BrokerClock;
import io.queuestarter.internal.base.clock.ClockWatch;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.Compression;
import io.queuestarter.internal.base.cluster.CopyProducers;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.control.jobs.model.JobView;
import io.queuestarter.internal.engine.copies.WriterLabel;
import io.queuestarter.internal.view.report.status.Report;
import io.queuestarter.internal.view.report.transport.NoticeReader;
import io.queuestarter.internal.view.report.transport.ReportKey;
import io.queuestarter.internal.view.report.transport.ReportKey.Kind;
import io.queuestarter.internal.view.report.transport.ReportReader;
import io.queuestarter.internal.view.report.transport.ReportText;
import io.queuestarter.internal.view.report.transport.ReportTopic;

/**
 * Writes and reads the report topics of one cluster, with Kafka clients that all its
 * queues share. Each queue has a {@link Reporter}, which makes the reports to write and
 * keeps those of other instances. The topics also carry handover notices, with which the
 * former owner of a partition tells the new owner how its running calls end.
 * <em>Thread-safe</em>; one thread calls {@link #write}.
 */
public final class ReportChannel {

	private static final Logger LOGGER = LoggerFactory.getLogger(ReportChannel.class);

	private final Supplier<List<Reporter>> reporters;

	private final CopyProducers producers;

	private final ReportReader reader;

	private final NoticeReader notices;

	/** By name. */
	private final Map<String, ReportTopic> topics = new ConcurrentHashMap<>();

	/** The reporters, by group and id of their queue. */
	private final Map<List<String>, Reporter> reportersByQueue = new ConcurrentHashMap<>();

	/**
	 * Number of writes in flight, by topic. While there are any, no new reports are made
	 * for that topic.
	 */
	private final Map<String, AtomicInteger> unanswered = new ConcurrentHashMap<>();

	/** Topics whose last write has failed. */
	private final Set<String> failing = ConcurrentHashMap.newKeySet();

	/** When an unreadable report was last written, by topic. */
	private final Map<String, Instant> unreadable = new ConcurrentHashMap<>();

	/** Volatile; set once. */
	private volatile boolean isClosed;

	private final TimeSource time;

	private final BrokerClock brokerClock;

	/** Confined to the writer. */
	private final ClockWatch clock;

	private final KafkaCluster cluster;

	/** The cluster's generation that the producers belong to; confined to the writer. */
	private int generation;

	public ReportChannel(KafkaCluster cluster, Supplier<List<Reporter>> reporters) {
		this.cluster = cluster;
		this.time = cluster.time();
		this.brokerClock = cluster.clock();
		this.clock = new ClockWatch(this.time);

		this.reporters = reporters;
		this.producers = cluster.newReportProducers();
		this.reader = new ReportReader(cluster, this::received);
		this.notices = new NoticeReader(cluster);
	}

	NoticeReader notices() {
		return this.notices;
	}

	private @Nullable ReportTopic topicOf(Reporter reporter) {
		String name = reporter.topic();
		return (name != null) ? this.topics.computeIfAbsent(name, (added) -> new ReportTopic(name, this.time)) : null;
	}

	private @Nullable ReportTopic usableTopicOf(Reporter reporter) {
		ReportTopic topic = topicOf(reporter);
		return (topic != null && topic.problem() == null) ? topic : null;
	}

	/**
	 * Writes the reports that are due. Queues whose status depends on those of other
	 * instances read these first. Waits for the broker.
	 */
	public void write(Supplier<List<JobView>> jobs) {
		this.notices.closeIfUnused();
		// Kafka's client would stall until the clock has caught up.
		if (this.clock.wasSetBack() || this.generation != this.cluster.generation()) {
			this.generation = this.cluster.generation();
			this.producers.reset();
		}
		List<Reporter> all = this.reporters.get();
		forgetTopicsExcept(all);
		try {
			for (Reporter reporter : all) {
				register(reporter);
				ReportTopic topic = topicOf(reporter);
				if (topic != null) {
					topic.checkIfDue(reporter.queue());
				}
			}
		}
		catch (ClusterException ex) {
			LOGGER.debug("Report topics are checked again later; the queues report a missing broker", ex);
		}
		Instant now = this.time.now();
		List<JobView> current = jobs.get();
		List<Reporter> due = all.stream()
			.filter((reporter) -> isReadyToWrite(usableTopicOf(reporter)) && reporter.isDue(now, current))
			.toList();
		read(due.stream().filter(Reporter::needsOtherStatuses).toList(), Kind.STATUS);
		List<Runnable> sends = new ArrayList<>();
		for (Reporter reporter : due) {
			reporter.exchangeRates();
			reporter.take(current).forEach((key, report) -> {
				byte[] value = ReportText.write(report);
				sends.add(() -> send(reporter, key, value));
			});
		}
		// All reports are made first and then sent together, so that they share a
		// request.
		sends.forEach(Runnable::run);
	}

	/** Each removed queue may have had a report topic of its own. */
	private void forgetTopicsExcept(List<Reporter> current) {
		Set<String> used = current.stream().map(Reporter::topic).filter(Objects::nonNull).collect(Collectors.toSet());
		this.unanswered.entrySet().removeIf((each) -> !used.contains(each.getKey()) && each.getValue().get() == 0);
		Stream.of(this.topics.keySet(), this.failing, this.unreadable.keySet())
			.forEach((names) -> names.retainAll(used));
	}

	private boolean isReadyToWrite(@Nullable ReportTopic topic) {
		return topic != null && unanswered(topic).get() == 0;
	}

	private void register(Reporter reporter) {
		this.reportersByQueue.put(List.of(reporter.queue().group(), reporter.queue().id()), reporter);
	}

	private AtomicInteger unanswered(ReportTopic topic) {
		return this.unanswered.computeIfAbsent(topic.name(), (name) -> new AtomicInteger());
	}

	private void send(Reporter reporter, ReportKey key, byte @Nullable [] value) {
		ReportTopic topic = usableTopicOf(reporter);
		if (topic == null || this.isClosed) {
			reporter.failed();
			return;
		}
		long sentNanos = this.time.nanoTime();
		unanswered(topic).incrementAndGet();
		append(topic.name(), key, value, (written, error) -> answered(reporter, key, topic, sentNanos, written, error));
	}

	/**
	 * Writes a handover notice. The result is its offset, or -1 if the write fails. No
	 * warning is logged, because the regular reports to the same topic already warn of
	 * such failures.
	 */
	CompletableFuture<Long> sendNotice(Reporter reporter, ReportKey key, byte[] value) {
		String topic = Objects.requireNonNull(reporter.topic());
		if (this.isClosed) {
			return CompletableFuture.completedFuture(-1L);
		}
		CompletableFuture<Long> offset = new CompletableFuture<>();
		append(topic, key, value, (written, error) -> {
			if (error != null) {
				LOGGER.debug("A handover notice could not be written to '{}'; it is written again", topic, error);
			}
			offset.complete((written != null) ? written.offset() : -1);
		});
		return offset;
	}

	/** Sends a record. The callback gets either its metadata or an error. */
	private void append(String topic, ReportKey key, byte @Nullable [] value,
			BiConsumer<@Nullable RecordMetadata, @Nullable Exception> answer) {
		try {
			Future<?> unused = this.producers.of(topic, Compression.CONFIGURED)
				.send(WriterLabel.internal(key.group())
					.addTo(new ProducerRecord<>(topic, key.kind().partition, key.bytes(), value)),
						(written, error) -> answer.accept((error != null) ? null : written, error));
		}
		catch (KafkaException | QueueException | IllegalStateException ex) {
			answer.accept(null, ex);
		}
	}

	/**
	 * Handles the broker's answer to a report. After a success, the record's timestamp
	 * updates the estimate of the brokers' clock. After a failure, the topic is not used
	 * until its next check, unless the producers can avoid the cause in the next write,
	 * for example with other settings.
	 */
	private void answered(Reporter reporter, ReportKey key, ReportTopic topic, long sentNanos,
			@Nullable RecordMetadata written, @Nullable Exception error) {
		if (written != null) {
			if (written.partition() == Kind.STATUS.partition) {
				this.brokerClock.observe(topic.name(), sentNanos, written.timestamp());
			}
			topic.measureSkew(sentNanos, written.timestamp());
			reporter.written(key);
			reporter.queue().lanes().rates().reported();
			reporter.queue().lanes().tenantRates().reported();
			// A topic that was created again has lost the reports on ended jobs.
			if (written.partition() == Kind.STATUS.partition && topic.wasRecreated(written.offset())) {
				this.reportersByQueue.values().forEach(Reporter::failed);
			}
			this.failing.remove(topic.name());
		}
		else if (error != null && this.producers.onWriteFailure(topic.name(), error)) {
			reporter.failed();
		}
		else {
			reporter.failed();
			topic.fail("Reports could not be written to '" + topic.name() + "': " + error);
			if (this.failing.add(topic.name()) && !this.isClosed) {
				LOGGER.warn(
						"Reports could not be written to '{}': {}; records are processed as usual, and other instances do not show this one",
						topic.name(), String.valueOf(error));
			}
		}
		unanswered(topic).decrementAndGet();
	}

	/**
	 * Reads the new reports of one kind, and passes them to the reporters of their
	 * queues.
	 * @return why the reports may be incomplete, or null
	 */
	public @Nullable String read(List<Reporter> wanted, Kind kind) {
		wanted.forEach(this::register);
		Set<ReportTopic> usable = wanted.stream()
			.map(this::usableTopicOf)
			.filter(Objects::nonNull)
			.collect(Collectors.toSet());
		return usable.isEmpty() ? null : this.reader.read(usable, kind);
	}

	/** Whether a queue has a report topic, and no check or write of it has failed. */
	public boolean mayWrite(Reporter reporter) {
		ReportTopic topic = topicOf(reporter);
		return topic != null && !topic.hasFailed();
	}

	/** Why the report topic of a queue cannot be used, or null. */
	public @Nullable String topicProblem(Reporter reporter) {
		return (usableTopicOf(reporter) != null) ? null : problem(reporter);
	}

	/**
	 * Why a queue's reports are not exchanged, or null. Unlike {@link #topicProblem},
	 * this includes reports that this version cannot read.
	 */
	public @Nullable String problem(Reporter reporter) {
		ReportTopic topic = topicOf(reporter);
		if (topic == null) {
			return "Reports are off, because 'reports.topic' is 'none'.";
		}
		boolean isUnreadable = this.unreadable.getOrDefault(topic.name(), Instant.MIN)
			.isAfter(this.time.brokerNow().minus(Report.SILENT_AFTER));
		return (topic.problem() == null && isUnreadable)
				? "Topic '" + topic.name()
						+ "' has reports that this version cannot read. Ask an instance of the newest version."
				: topic.problem();
	}

	/**
	 * Passes a record to the reporter of its queue. Records of unknown queues are
	 * ignored, and so are this instance's own statuses and samples.
	 */
	private void received(ReportTopic topic, ConsumerRecord<byte[], byte[]> record) {
		Instant written = topic.toOwnClock(record.timestamp());
		try {
			ReportKey key = ReportKey.of(record.key());
			Reporter reporter = this.reportersByQueue.get(List.of(key.group(), key.queue()));
			if (reporter != null && !key.run().equals(reporter.statusKey().run())) {
				reporter.receivedReports().add(key, record.value(), written);
			}
		}
		catch (IllegalArgumentException ex) {
			LOGGER.debug("Report {}-{}@{} cannot be read", record.topic(), record.partition(), record.offset(), ex);
			this.unreadable.put(topic.name(), written);
		}
	}

	/** Writes how the jobs have ended, and that this instance is gone. */
	public void close(List<JobView> jobs) {
		this.reporters.get().forEach((reporter) -> leave(reporter, jobs));
		this.isClosed = true;
		this.producers.reset();
		this.reader.close();
		this.notices.close();
	}

	/** Writes the last reports of a queue, and deletes its status. */
	public void leave(Reporter reporter, List<JobView> jobs) {
		this.reportersByQueue.values().remove(reporter);
		if (usableTopicOf(reporter) != null) {
			reporter.take(jobs)
				.forEach((key, report) -> send(reporter, key,
						(key.kind() != Kind.STATUS) ? ReportText.write(report) : null));
		}
	}

}
