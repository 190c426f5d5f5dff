package io.queuestarter.internal.control.jobs.plan;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.control.browse.resolved.ListenerProgress;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.control.jobs.model.Edit;
import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.MergeRules;
import io.queuestarter.internal.control.jobs.run.LetterSelector;
import io.queuestarter.internal.control.jobs.run.PrefixPurge;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Creates plans (dry runs) of jobs. <em>Thread-safe.</em>
 */
public final class Planner {

	/**
	 * How long a partial count is kept for the next request. This also limits the number
	 * of partial counts, because it takes a whole search timeout to make one.
	 */
	private static final Duration PARTIAL_COUNT_LIFETIME = Duration.ofMinutes(5);

	private final Map<List<Object>, Unfinished> unfinished = new ConcurrentHashMap<>();

	private final DeadLetterBrowser browser;

	private final MergeRules rules;

	public Planner(DeadLetterBrowser browser, MergeRules rules) {
		this.browser = browser;
		this.rules = rules;
	}

	/**
	 * Creates a plan. If not all dead letters can be read and checked within the search
	 * timeout, the plan is partial, and repeating the request continues the count.
	 * @return the plan; its job covers the counted letters and no others
	 */
	public Plan plan(Queue queue, JobRequest request) {
		LetterSource source = LetterSource.of(queue);
		List<Object> key = List.of(queue.id(), request.action(), request.filter().parsedValues(), request.target(),
				request.rate(), request.max(), request.options(), describe(request.edit()));
		this.unfinished.values().removeIf((other) -> other.expires().isBefore(queue.time().now()));
		Unfinished earlier = this.unfinished.remove(key);
		PlanCount count = (earlier != null) ? earlier.count() : null;
		// The count starts over if letters were resolved, or a topic was created again,
		// since the earlier request.
		if (count == null || !this.browser.advance(source, count.pass())) {
			count = new PlanCount(queue, request, new LetterSelector(queue, request, this.rules),
					awaitsListener(queue, request));
			this.browser.advance(source, count.pass());
		}
		check(queue, count);
		Map<String, String> obstacles = request.isPurgeOfAll()
				? new PrefixPurge(source.cluster().topics()).obstacles(count.pass().positions().keySet()) : Map.of();
		Plan plan = count.plan(obstacles);
		if (!plan.complete()) {
			this.unfinished.put(key, new Unfinished(count, queue.time().now().plus(PARTIAL_COUNT_LIFETIME)));
		}
		return plan;
	}

	/** Of a new value, only its presence affects the counts. */
	private static List<Object> describe(@Nullable Edit edit) {
		return (edit != null) ? List.of(edit.value() != null, edit.headers()) : List.of();
	}

	private void check(Queue queue, PlanCount count) {
		if (count.needsCheck()) {
			this.browser.lend(ReadAccess.of(queue), (scanner) -> count.check(scanner,
					new Deadline(this.browser.settings().timeout(), queue.time()::nanoTime)));
		}
	}

	/**
	 * Returns a test for letters that the dead-letter listener must finish before they
	 * are deleted. Only a purge of all deletes letters, so the test is false for other
	 * jobs.
	 */
	private static Predicate<DeadLetter> awaitsListener(Queue queue, JobRequest request) {
		return request.isPurgeOfAll() ? new ListenerProgress(queue)::needs : (letter) -> false;
	}

	private record Unfinished(PlanCount count, Instant expires) {
	}

}
