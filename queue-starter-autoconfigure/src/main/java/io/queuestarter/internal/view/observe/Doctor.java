package io.queuestarter.internal.view.observe;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.base.finding.Finding.Kind;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.topics.LogBoundsReader;
import io.queuestarter.internal.engine.outage.CircuitState;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Checks queues for missing topics, stuck partitions, failing commits, records close to
 * expiry and load that the brokers may not bear. Each finding is logged once when it
 * appears and once when it clears. <em>Thread-safe.</em>
 * <p>
 * Background tasks read log offsets and retention from the broker. Findings are computed
 * from snapshots and need no request.
 */
public final class Doctor {

	private static final Logger LOGGER = LoggerFactory.getLogger(Doctor.class);

	/** From this difference to the brokers' clock, records run too early or late. */
	private static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(10);

	private final Queues queues;

	/** Confined to the task that calls {@link #check()}. */
	private final SourceCheck sources = new SourceCheck();

	/** Confined to the task that calls {@link #check()}. */
	private final BrokerLoadCheck load = new BrokerLoadCheck();

	private final DoctorSettings settings;

	private final TimeSource time;

	/** By queue id; replaced by each check. */
	private volatile Map<String, List<Finding>> sourceFindings = Map.of();

	/** By queue id; replaced by each check. */
	private volatile Map<String, List<Finding>> loadFindings = Map.of();

	/** By queue id. */
	private final Map<String, ConcurrencyDemand> demands = new ConcurrentHashMap<>();

	/**
	 * The findings that are logged and have not cleared, by subject. Confined to the task
	 * that calls {@link #check()}.
	 */
	private Map<String, String> loggedFindings = Map.of();

	/**
	 * Queues for which {@link #checkNewGaps()} has already asked the broker, so that it
	 * does not repeat a failing request. Confined to that method's task.
	 */
	private List<Queue> askedForLogBounds = List.of();

	public Doctor(Queues queues, DoctorSettings settings, TimeSource time) {
		this.queues = queues;
		this.settings = settings;
		this.time = time;
		queues.onRemoval((queue) -> this.demands.remove(queue.id()));
	}

	/** Time between two calls of {@link #check()}. */
	public Duration interval() {
		return this.settings.interval();
	}

	/** Runs the checks that need no request, and whose result should show soon. */
	public void checkClockAndHeaders(Queue queue) {
		Duration skew = queue.time().skew();
		queue.findings()
			.report("clock", (skew.abs().compareTo(CLOCK_TOLERANCE) < 0) ? List.of()
					: List.of(Finding.of(Kind.CLOCK_SKEW, null, queue.time().brokerNow(), describe(skew))));
		queue.findings().report("heap", Kind.HEAP_LIMIT, queue.lanes().heapProblem().stream());
		queue.findings().report("headers", Kind.HEADER_MISSING, queue.lanes().missingHeaders().stream());
	}

	private static String describe(Duration skew) {
		return "the clock of an instance is " + skew.abs().plusMillis(500).toSeconds() + " s "
				+ (skew.isNegative() ? "behind" : "ahead of")
				+ " that of the brokers. Scheduled and delayed records follow the instance's clock; synchronize the hosts";
	}

	/**
	 * Notes how many slots each queue uses. From these samples, {@link #check()}
	 * estimates the concurrency that autoscaling should provide.
	 */
	public void sampleDemand() {
		for (Queue queue : this.queues.all()) {
			// An instance without a free processor is full, however few slots it uses.
			boolean computes = queue.figures().isShortOfProcessors();
			demand(queue).sample(computes ? queue.figures().maxInFlight() : queue.figures().inFlight(),
					computes || queue.figures().isShortOfSlots());
		}
	}

	/**
	 * Reads the log offsets and retention for queues that have a gap in a partition whose
	 * log start is still unknown. That cannot wait for the next regular check, because
	 * retention may be about to delete the gap's records.
	 */
	public void checkNewGaps() {
		List<Queue> behind = this.queues.all()
			.stream()
			.filter((queue) -> queue.partitions()
				.stream()
				.anyMatch((view) -> view.old().records() > 0 && view.log().start() < 0))
			.toList();
		if (!this.askedForLogBounds.containsAll(behind)) {
			readLogBounds(behind);
		}
		this.askedForLogBounds = behind;
	}

	/** Synchronized, because an older answer could otherwise replace a newer one. */
	private synchronized void readLogBounds(Collection<Queue> wanted) {
		LogBoundsReader.refresh(wanted);
	}

	/**
	 * Asks the broker, and logs the findings that have changed. While all queues are idle
	 * and no logged finding remains, only every other call asks the broker.
	 */
	public void check() {
		if (!QueueControl.skips(this.queues.all(), "doctor") || !this.loggedFindings.isEmpty()) {
			this.sourceFindings = this.sources.check(this.queues.all());
			readLogBounds(this.queues.all());
			this.loadFindings = this.load.check(this.queues.all(), this.time.now());
		}
		this.queues.all()
			.forEach((queue) -> demand(queue).update(ConcurrencyDemand.Counts.of(queue), this.time.nanoTime()));
		logChanges();
	}

	private ConcurrencyDemand demand(Queue queue) {
		return this.demands.computeIfAbsent(queue.id(),
				(id) -> new ConcurrencyDemand(ConcurrencyDemand.Counts.of(queue), this.time.nanoTime()));
	}

	/** Number of records that a queue should have in flight on this instance. */
	double wantedConcurrency(Queue queue) {
		ConcurrencyDemand demand = this.demands.get(queue.id());
		return (demand != null) ? demand.wanted() : 0;
	}

	/**
	 * Number of instances that are needed for the partitions of this instance. It is at
	 * most the number of these partitions, because each instance needs one.
	 */
	double wantedInstances(Queue queue) {
		return Math.min(wantedConcurrency(queue) / queue.figures().maxInFlight(),
				(double) queue.partitions()
					.stream()
					.filter((view) -> queue.topics().consumes(view.partition().topic()))
					.count());
	}

	private void logChanges() {
		Map<String, String> current = new HashMap<>();
		for (Queue queue : this.queues.all()) {
			for (Finding finding : unloggedFindings(queue)) {
				String problem = finding.kind() + " of queue '" + queue.id() + "'";
				current.put(finding.subjectIn(queue.id()), problem + ": " + finding);
			}
		}
		current.forEach((subject, text) -> {
			if (!this.loggedFindings.containsKey(subject)) {
				LOGGER.warn("{}", text);
			}
		});
		this.loggedFindings.keySet().forEach((subject) -> {
			if (!current.containsKey(subject)) {
				LOGGER.info("{}: cleared", subject);
			}
		});
		this.loggedFindings = current;
	}

	/** The current findings of a queue; empty if it is healthy. */
	public List<Finding> findings(Queue queue) {
		List<Finding> findings = new ArrayList<>();
		for (CircuitState circuit : queue.figures().circuitStates()) {
			if (circuit.since() != null) {
				findings.add(new Finding(Kind.PAUSED, null, null, null, circuit.since(),
						BreakerNames.BEFORE_NAME + circuit.name() + BreakerNames.AFTER_NAME
								+ ((circuit.reason() != null) ? "; last failure: " + circuit.reason() : "")));
			}
		}
		for (Command pause : QueueControl.of(queue).commands().pauses()) {
			findings.add(new Finding(Kind.PAUSED, null, null, null, pause.since(), pause.toString()));
		}
		Set<String> paused = queue.pausesAndLimits().container().targets();
		if (!paused.isEmpty()) {
			findings.add(new Finding(Kind.PAUSED, null, null, null, queue.pausesAndLimits().container().since(),
					"the application has paused " + (paused.contains("") ? "the queue" : "partitions")
							+ " on one or more instances. Only the application can resume its listener container"));
		}
		findings.addAll(PartitionCheck.crashSearches(queue));
		findings.addAll(unloggedFindings(queue));
		// If the broker is unreachable, findings about unknown state add nothing.
		boolean isConnected = findings.stream().noneMatch((finding) -> finding.kind() == Kind.BROKER);
		queue.findings()
			.all()
			.stream()
			.filter((finding) -> isConnected || finding.kind() != Kind.STATE_UNKNOWN)
			.forEach(findings::add);
		return findings;
	}

	/** Findings that the queue does not log itself. */
	private List<Finding> unloggedFindings(Queue queue) {
		List<Finding> findings = new ArrayList<>(this.sourceFindings.getOrDefault(queue.id(), List.of()));
		findings.addAll(this.loadFindings.getOrDefault(queue.id(), List.of()));
		findings.addAll(StuckHandlerCheck.findings(queue));
		findings.addAll(SlowRecordCheck.findings(queue));
		findings.addAll(OrderCheck.failingKeys(queue));
		String isolation = (queue.settings().properties().sharingHeader() != null) ? "dispatch.tenant-max-in-flight"
				: "circuit-breaker.key-header";
		queue.figures()
			.partialOutages()
			.stream()
			.min(Comparator.naturalOrder())
			.ifPresent((since) -> findings.add(new Finding(Kind.PARTIAL_OUTAGE, null, null, null, since,
					"many records time out, so a service may hang. They are retried"
							+ (queue.settings().holdsKeys() ? ". " : " up to retry.give-up-after. ")
							+ "If they delay the others, set " + isolation + " or a shorter timeout")));
		findings.addAll(PartitionCheck.findings(queue, this.settings));
		return findings;
	}

}
