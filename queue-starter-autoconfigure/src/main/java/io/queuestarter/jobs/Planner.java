package io.queuestarter.jobs;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

import io.queuestarter.browse.DeadLetter;
import io.queuestarter.browse.DeadLetterBrowser;
import io.queuestarter.browse.LetterPage;
import io.queuestarter.browse.LetterSearch;
import io.queuestarter.browse.LetterSource;
import io.queuestarter.cluster.KafkaCluster;
import io.queuestarter.queue.Queue;

/**
 * Creates plans (dry runs) of jobs. <em>Thread-safe.</em>
 */
public final class Planner {

	private final DeadLetterBrowser browser;

	private final MergeRules rules;

	/**
	 * Creates a planner.
	 * @param browser reads dead letters
	 * @param rules which dead letters can be merged
	 */
	public Planner(DeadLetterBrowser browser, MergeRules rules) {
		this.browser = browser;
		this.rules = rules;
	}

	/**
	 * Creates a plan. Reads no more records than a search may.
	 * @param queue queue of the dead letters
	 * @param request parameters of the job
	 * @return the plan; its job stops at the current end offsets
	 */
	public Plan plan(Queue queue, JobRequest request) {
		KafkaCluster cluster = queue.cluster();
		// Ids first: end offsets must not come from an older topic than the ids.
		Map<String, Uuid> ids = new TopicIds(cluster, queue.deadLetterTopics(), Map.of()).ids();
		Map<TopicPartition, Long> ends = cluster.topics()
			.offsets(cluster.topics().partitions(ids.keySet()), OffsetSpec.latest());
		LetterJudge judge = new LetterJudge(queue, request, this.rules, cluster);
		Count count = new Count(request);
		LetterPage<Boolean> page = this.browser.search(
				new LetterSource(queue.cluster(), Set.copyOf(queue.deadLetterTopics()), queue.group()),
				new LetterSearch(request.filter(), false, Integer.MAX_VALUE, null),
				(letter, resolved) -> count.add(letter, judge));
		Map<String, String> obstacles = new TreeMap<>();
		if (request.isPurgeOfAll()) {
			new PrefixPurge(cluster.topics())
				.obstacles(ends.keySet().stream().filter(request.filter()::admits).toList())
				.forEach((partition, obstacle) -> obstacles.put(partition.toString(), obstacle));
		}
		return new Plan(request.until(new PlanEnds(count.isFull() ? count.reached : ends, ids)), page.records().size(),
				page.scanned(), page.complete(), count.perException, count.perTarget, count.old, count.skipped,
				(request.rate() > 0) ? Duration.ofSeconds(-Math.floorDiv(-count.moves, request.rate())) : null,
				obstacles);
	}

	private static final class Count {

		private final JobRequest request;

		private final Map<String, Long> perException = new TreeMap<>();

		private final Map<String, Long> perTarget = new TreeMap<>();

		private final Map<String, Long> skipped = new TreeMap<>();

		/** Where the dead letters end that are counted. */
		private final Map<TopicPartition, Long> reached = new HashMap<>();

		private long moves;

		private long old;

		Count(JobRequest request) {
			this.request = request;
		}

		Boolean add(DeadLetter letter, LetterJudge judge) {
			SkipReason reason = judge.reasonToStay(letter);
			if (reason != null) {
				this.skipped.merge(reason.tag(), 1L, Long::sum);
			}
			else if (this.moves < this.request.max()) {
				this.moves++;
				this.old += judge.isOld(letter) ? 1 : 0;
				this.reached.put(letter.partition(), letter.offset() + 1);
				this.perException.merge(letter.kind(), 1L, Long::sum);
				this.perTarget.merge(target(letter), 1L, Long::sum);
			}
			return reason == null;
		}

		/**
		 * Whether the maximum ends the job, and not the end of the topics. The job then
		 * ends there, too, even if somebody repeats it.
		 */
		boolean isFull() {
			return this.moves == this.request.max();
		}

		private String target(DeadLetter letter) {
			if (this.request.action() == JobAction.PURGE) {
				return letter.partition().topic();
			}
			return (this.request.target().kind() == JobTarget.Kind.SOURCE) ? String.valueOf(letter.originTopic())
					: this.request.target().toString();
		}

	}

}
