package io.queuestarter.internal.view.report.exchange;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.names.ReportPartitions;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.commands.Commands;
import io.queuestarter.internal.control.jobs.model.JobView;
import io.queuestarter.internal.engine.consumer.snapshot.KeyFigures;
import io.queuestarter.internal.engine.consumer.snapshot.KeyQuestion;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.journal.JournalBlock;
import io.queuestarter.internal.engine.outage.CircuitState;
import io.queuestarter.internal.engine.pace.RateShare;
import io.queuestarter.internal.engine.pace.TenantDelays;
import io.queuestarter.internal.engine.pace.TenantLoans;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.observe.BreakerNames;
import io.queuestarter.internal.view.observe.DeadLetterWatch;
import io.queuestarter.internal.view.observe.Doctor;
import io.queuestarter.internal.view.observe.OutcomeCounts;
import io.queuestarter.internal.view.observe.OutcomeWatch;
import io.queuestarter.internal.view.observe.QueuesHealth;
import io.queuestarter.internal.view.report.journal.JournalPage;
import io.queuestarter.internal.view.report.journal.JournalPages;
import io.queuestarter.internal.view.report.status.Application;
import io.queuestarter.internal.view.report.status.Keys;
import io.queuestarter.internal.view.report.status.MessagePolicy;
import io.queuestarter.internal.view.report.status.PartitionStatus;
import io.queuestarter.internal.view.report.status.PartitionStatuses;
import io.queuestarter.internal.view.report.status.Report;
import io.queuestarter.internal.view.report.status.ReportedMessages;
import io.queuestarter.internal.view.report.status.Sample;
import io.queuestarter.internal.view.report.status.Sampler;
import io.queuestarter.internal.view.report.status.Status;
import io.queuestarter.internal.view.report.status.StuckCalls;
import io.queuestarter.internal.view.report.status.TenantStatuses;
import io.queuestarter.internal.view.report.status.Tenants;
import io.queuestarter.internal.view.report.transport.ReceivedReports;
import io.queuestarter.internal.view.report.transport.ReportKey;
import io.queuestarter.internal.view.report.transport.ReportKey.Kind;

/**
 * Makes the reports of one queue on this instance, and keeps those of the other
 * instances. It reports the queue's {@link Status}, a {@link Sample} for the charts every
 * ten seconds, its jobs, and the pages of its journal, which say what has happened to
 * each record. {@link ReportChannel} sends them. <em>Thread-safe</em>; one thread takes
 * samples, and one, the writer, takes the reports to write.
 */
public final class Reporter {

	private final Queue queue;

	private final Instance instance;

	private final ReceivedReports receivedReports;

	private final Sampler sampler;

	private final OutcomeWatch outcomes;

	/**
	 * A random id in the keys of the journal pages, which distinguishes them from those
	 * of other queues and instances.
	 */
	private final String pageWriter;

	/**
	 * Actions of operators have their own pages, in the partition of the jobs. They may
	 * come days after a record, so a search cannot find them by the record's time, and
	 * reads that whole partition.
	 */
	private final Map<Kind, JournalPages> pages = new EnumMap<>(
			Map.of(Kind.SAMPLE, new JournalPages(), Kind.JOB, new JournalPages()));

	private final AtomicReference<@Nullable Sample> unwrittenSample = new AtomicReference<>();

	private final AtomicBoolean isUrgent = new AtomicBoolean();

	private final Questions wantedTenants = new Questions(20, 100, (status) -> status.tenants().wanted());

	/** Few, because each answer may have a page of keys with their messages. */
	private final Questions wantedKeys = new Questions(8, 8, (status) -> status.keys().wanted());

	/** Volatile; whether the latest status has left out tenants. */
	private volatile boolean hasUnlistedTenants;

	/** Ids of ended jobs whose last report is written, or is on its way. */
	private final Set<String> reportedEndedJobs = ConcurrentHashMap.newKeySet();

	/** Volatile; the result of the last {@link #exchangeRates()}. */
	private volatile Map<String, RateShare.Use> rates = Map.of();

	/** Volatile; the same for the rates of tenants. */
	private volatile TenantLoans tenantLoans = TenantLoans.NONE;

	/** Volatile; until then, samples name the start of the application. */
	private volatile boolean hasWrittenSample;

	/** Confined to the writer; the epoch second of the last report. */
	private long lastReportSecond;

	/**
	 * Confined to the writer; a hash of the queue's state and its assigned partitions.
	 */
	private int stateHash;

	/**
	 * Confined to the writer; whether the queue has had a partition. Earlier samples are
	 * not written, as {@link ReportPartitions#SAMPLES} promises.
	 */
	private boolean hasConsumed;

	public Reporter(Queue queue, Instance instance) {
		this.queue = queue;

		this.instance = instance;
		this.pageWriter = queue.randomness().newId();
		this.receivedReports = new ReceivedReports(queue.time());
		this.sampler = new Sampler(queue);
		this.outcomes = new OutcomeWatch(queue, instance.deadLetters());
	}

	public Queue queue() {
		return this.queue;
	}

	public OutcomeCounts latestOutcomes() {
		return this.outcomes.recent().counts();
	}

	/** See {@link Sampler#unchangedSince}. */
	public Instant unchangedSince() {
		return this.sampler.unchangedSince(this.queue.time().brokerNow());
	}

	public ReceivedReports receivedReports() {
		return this.receivedReports;
	}

	/** Name of the report topic, or null for none. */
	public @Nullable String topic() {
		return this.queue.settings().reportTopicOf(this.queue.group());
	}

	/** Moves the latest events from the queue's journal to the pages. */
	private synchronized void collectJournal() {
		List<JournalBlock> blocks = this.queue.journal().take();
		this.outcomes.add(blocks);
		blocks.stream()
			.sorted(Comparator.comparingLong((block) -> block.key().start()))
			.collect(Collectors.groupingBy(
					(block) -> (block.key().action() != null || block.key().isMerged()) ? Kind.JOB : Kind.SAMPLE))
			.forEach((kind, some) -> Objects.requireNonNull(this.pages.get(kind)).add(some, this.queue.time().now()));
	}

	public List<JournalPage> pagesInMemory() {
		collectJournal();
		return this.pages.values().stream().flatMap((some) -> some.inMemory().stream()).toList();
	}

	/** Notes that the broker has acknowledged a report. */
	void written(ReportKey key) {
		if (key.isOfPage()) {
			Objects.requireNonNull(this.pages.get(key.kind())).written(Long.parseLong(key.item()));
		}
	}

	/**
	 * Updates the journal pages and the recent outcomes, and takes a sample if a new step
	 * of ten seconds has begun. Called every second, unless the queue is idle.
	 */
	public void sampleIfDue(Instant now) {
		collectJournal();
		this.outcomes.refresh();
		Sample sample = this.sampler.sampleIfDue(now);
		if (sample != null) {
			Sample marked = this.hasWrittenSample ? sample : sample.withStart(this.instance.application());
			this.receivedReports.add(this.instance.run(), marked);
			this.unwrittenSample.set(marked);
		}
	}

	/** Asks all instances to list a tenant in their next reports. */
	public void want(String tenantId) {
		this.wantedTenants.add(tenantId, this.queue.time().nanoTime());
	}

	/** Asks all instances to answer a question in their next reports. */
	public void want(KeyQuestion question) {
		this.wantedKeys.add(question.text(), this.queue.time().nanoTime());
	}

	/**
	 * Whether the next status depends on those of the other instances: they share a rate
	 * limit or tenants, or may want a tenant or key that this instance does not list.
	 */
	boolean needsOtherStatuses() {
		return this.hasUnlistedTenants || this.queue.lanes().rates().isDivided()
				|| this.queue.lanes().tenantRates().isDivided() || this.queue.figures().keys().known() > 0;
	}

	/** Makes the next report due at once. */
	public void requestReport() {
		this.isUrgent.set(true);
	}

	/**
	 * Whether to write a report now; after a true result, that report counts as written.
	 * A report is due on request, after a change of state or partitions, and otherwise
	 * every two seconds. The interval is one second while a job runs, or while this
	 * instance lends or wants to borrow a part of a rate limit. It is four seconds while
	 * the queue is idle. Intervals are aligned to the clock, so that the reports of all
	 * queues share a request.
	 */
	boolean isDue(Instant now, List<JobView> jobs) {
		int current = Objects.hash(this.queue.state(),
				this.queue.partitions().stream().map(PartitionView::partition).toList());
		boolean changesQuickly = !jobsToReport(jobs).isEmpty() || !this.tenantLoans.equals(TenantLoans.NONE)
				|| this.rates.values().stream().anyMatch((use) -> use.lack() > 0 || !use.loans().isEmpty());
		collectJournal();
		boolean isIdle = this.queue.figures().isIdle()
				&& this.pages.values().stream().noneMatch(JournalPages::hasUnwritten);
		long seconds = changesQuickly ? 1 : isIdle ? 4 : 2;
		boolean isDue = this.isUrgent.getAndSet(false) || current != this.stateHash
				|| now.getEpochSecond() / seconds != this.lastReportSecond / seconds;
		this.stateHash = current;
		this.lastReportSecond = isDue ? now.getEpochSecond() : this.lastReportSecond;
		return isDue;
	}

	private List<JobView> jobsToReport(List<JobView> jobs) {
		return jobs.stream()
			.filter((job) -> job.queue().equals(this.queue.id()) && !this.reportedEndedJobs.contains(job.id()))
			.toList();
	}

	/**
	 * Lends the unused part of a group-wide rate limit to other instances, or borrows
	 * from them. Also follows the delays of their tenants. Call it after their reports
	 * were read.
	 */
	void exchangeRates() {
		List<Report> others = this.receivedReports.reports().stream().filter(Report::isFresh).toList();
		forEachDelays((lane, delays) -> others.forEach(
				(report) -> delays.follow(report.status().tenantDelays().getOrDefault(lane, Map.of()), report.age())));
		this.tenantLoans = this.queue.lanes()
			.tenantRates()
			.exchange(this.instance.run(), others.stream()
				.map((report) -> new TenantLoans.Peer(report.run(), report.age(), report.status().tenantLoans()))
				.toList());
		this.rates = this.queue.lanes()
			.rates()
			.exchange(this.instance.run(),
					(lane) -> others.stream()
						.flatMap((report) -> Stream.ofNullable(report.status().rates().get(lane))
							.map((use) -> new RateShare.Peer(report.run(), report.age(), use)))
						.toList());
	}

	/**
	 * Returns the reports to write now: the status, the changed journal pages, a new
	 * sample, and the jobs. An ended job is reported only once. A job's conditions on the
	 * content of records are hidden, because reports must hold no keys or payloads.
	 */
	Map<ReportKey, Record> take(List<JobView> jobs) {
		Map<ReportKey, Record> reports = new LinkedHashMap<>();
		reports.put(statusKey(), status(false));
		collectJournal();
		this.pages.forEach((kind, some) -> some.unwritten()
			.forEach((number, page) -> reports.put(ReportKey.ofPage(kind, this.queue.group(), this.pageWriter, number),
					page)));
		Sample sample = this.unwrittenSample.getAndSet(null);
		this.hasConsumed = this.hasConsumed || !this.queue.partitions().isEmpty();
		if (sample != null && this.hasConsumed) {
			reports.put(key(Kind.SAMPLE, this.instance.run(), Long.toString(sample.indexInHour())), sample);
			this.hasWrittenSample = true;
		}
		this.reportedEndedJobs.retainAll(jobs.stream().map(JobView::id).collect(Collectors.toSet()));
		for (JobView job : jobsToReport(jobs)) {
			reports.put(key(Kind.JOB, "", job.id()), job.withContent((condition, text) -> JobView.HIDDEN));
			if (job.status().isEnded()) {
				this.reportedEndedJobs.add(job.id());
			}
		}
		return reports;
	}

	/** Notes that reports may have been lost, so that ended jobs are reported again. */
	void failed() {
		this.reportedEndedJobs.clear();
	}

	ReportKey statusKey() {
		return key(Kind.STATUS, this.instance.run(), "");
	}

	private ReportKey key(Kind kind, String run, String item) {
		return new ReportKey(kind, this.queue.group(), this.queue.id(), run, item);
	}

	/**
	 * The reports of all instances. The first is that of this instance, and is made now.
	 */
	public List<Report> reports() {
		return Stream
			.concat(Stream.of(new Report(this.instance.run(), Duration.ZERO, status(true))),
					this.receivedReports.reports().stream())
			.toList();
	}

	/**
	 * The current status. It changes no record: {@code deadLetterPaused(true)} only
	 * counts.
	 * @param staysHere whether it is not written to the report topic
	 */
	private Status status(boolean staysHere) {
		Queue own = this.queue;
		List<Report> others = this.receivedReports.reports();
		List<String> keyQuestions = this.wantedKeys.own(own.time().nanoTime());
		KeyFigures keys = own.figures()
			.keys(this.wantedKeys.ofGroup(keyQuestions, others)
				.stream()
				.flatMap((text) -> Stream.ofNullable(KeyQuestion.parse(text, Keys.saltOf(own))))
				.toList());
		ReportedMessages messages = new ReportedMessages(own, staysHere, this.instance.messagePolicy().get());
		keys.listed().forEach((key) -> messages.add(key.partition(), key.first()));
		PartitionStatuses partitions = new PartitionStatuses(own, messages);
		List<PartitionView> views = own.partitions();
		List<PartitionStatus> described = partitions.describe(views);
		List<String> wanted = this.wantedTenants.own(own.time().nanoTime());
		Tenants tenants = TenantStatuses.of(own, messages, wanted, this.wantedTenants.ofGroup(wanted, others));
		keys.answers().values().forEach((answer) -> answer.forEach(messages::addWanted));
		this.hasUnlistedTenants = tenants.unlisted() > 0;
		BreakerNames names = new BreakerNames(own, messages::tenant);
		return new Status(this.instance.name(), own.state(), load(views), own.figures().limitReason(),
				partitions.waiting(), names.inFindings(this.instance.doctor().findings(own)), errors(),
				names.inCircuits(own.figures().circuitStates().stream().filter(CircuitState::paused).toList())
					.stream()
					.map(CircuitState::name)
					.toList(),
				own.consumers().partitionCounts(), described,
				own.servedLanes()
					.stream()
					.map((lane) -> new Status.Lane(lane.name(), lane.inFlight(), lane.limit(), lane.outstanding(),
							lane.outcomes().acknowledgedCount()))
					.toList(),
				followed(), this.rates, this.tenantLoans, tenantDelays(), this.instance.deadLetters().depth(own),
				this.instance.deadLetters().age(), tenants, this.outcomes.recent(), StuckCalls.of(own),
				this.instance.application(), Keys.of(keys, keyQuestions), messages.byPosition());
	}

	/** The counts come last, so that they are final if a result says "done". */
	private Status.Followed followed() {
		Commands commands = QueueControl.of(this.queue).commands();
		return new Status.Followed(commands.followed().stream().map(Command::id).toList(), commands.results(),
				this.queue.deadLetterPaused(true), commands.keyCommands().counts().report());
	}

	private Map<String, Map<String, Long>> tenantDelays() {
		Map<String, Map<String, Long>> byLane = new LinkedHashMap<>();
		forEachDelays((lane, delays) -> byLane.put(lane, delays.report()));
		byLane.values().removeIf(Map::isEmpty);
		return byLane;
	}

	private void forEachDelays(BiConsumer<String, TenantDelays> visitor) {
		for (LaneEngine engine : this.queue.engines()) {
			TenantDelays delays = engine.tenantDelays();
			if (delays != null) {
				visitor.accept(engine.lane(), delays);
			}
		}
	}

	private Status.Load load(List<PartitionView> views) {
		ToLongFunction<PartitionView> due = (view) -> view.unfinished() - view.early();
		return new Status.Load(views.stream().mapToLong(due).sum(),
				views.stream()
					.filter((view) -> !this.queue.topics().consumes(view.partition().topic()))
					.mapToLong(due)
					.sum(),
				views.stream().mapToLong(PartitionView::early).sum(), this.queue.figures().inFlight(),
				this.queue.figures().limit(), this.sampler.perSecond(), this.queue.figures().freshFirst());
	}

	private List<String> errors() {
		return Stream
			.of(error("The queue stopped", QueuesHealth.failure(this.queue)),
					error("Polling fails", this.queue.consumers().pollProblem()),
					error(Status.COMMITS_FAIL, this.queue.consumers().commitProblem()),
					error("Dead letters cannot be written", this.queue.copyWriter().problem()))
			.flatMap(Function.identity())
			.toList();
	}

	private static Stream<String> error(String what, @Nullable String why) {
		return Stream.ofNullable(why).map((text) -> what + ": " + text);
	}

	/**
	 * This instance.
	 *
	 * @param name its name for operators
	 * @param run its id; a restart changes it
	 * @param application what it runs
	 * @param doctor provides its findings
	 * @param deadLetters provides its counts of dead letters
	 * @param messagePolicy returns {@code null} until the application's masks are known
	 */
	public record Instance(String name, String run, Application application, Doctor doctor, DeadLetterWatch deadLetters,
			Supplier<@Nullable MessagePolicy> messagePolicy) {
	}

}
