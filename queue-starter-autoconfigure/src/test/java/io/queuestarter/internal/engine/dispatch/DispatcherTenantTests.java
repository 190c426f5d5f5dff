package io.queuestarter.internal.engine.dispatch;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import io.queuestarter.internal.engine.gate.Obstacle;
import io.queuestarter.internal.engine.gate.Scope;
import io.queuestarter.internal.engine.limit.TenantSlots;
import io.queuestarter.testkit.Effort;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tenants share the slots. A task is named by its tenant, a colon and a number, and keeps
 * its slot until the test ends it.
 */
class DispatcherTenantTests {

	private final Deque<Runnable> workers = new ArrayDeque<>();

	private final Map<String, Integer> running = new LinkedHashMap<>();

	private final List<String> started = new ArrayList<>();

	private Dispatcher<String> dispatcher;

	private long nanos;

	private int sent;

	@Test
	void freeSlotGoesToTheTenantWithTheFewestWhateverItsQueue() {
		TaskQueue<String> source = open(3, 99);
		submit(this.dispatcher.openUnbuffered(0), "slow", 10);
		submit(source, "slow", 10);
		submit(source, "quick", 10);

		end("slow");
		IntStream.range(0, 9).forEach((round) -> end("quick"));

		assertThat(this.started.subList(3, 13)).allMatch((task) -> task.startsWith("quick"));
	}

	@Test
	void onlyATenantWithoutACallPassesAFullGate() {
		TaskQueue<String> queue = open(250, 999);
		this.dispatcher.limitCalls(new CallGate() {

			@Override
			public int allowed(int wanted, int running) {
				return Math.min(wanted, Math.max(0, -running));
			}

		});
		submit(queue, "slow", 10);
		submit(queue, "quick", 10);

		assertThat(this.started).containsExactly("slow:0", "quick:10");
	}

	@Test
	void equalTenantsTakeTurns() {
		TaskQueue<String> queue = open(1, 99);
		List.of("a", "b", "c").forEach((tenant) -> submit(queue, tenant, 3));

		IntStream.range(0, 8).forEach((round) -> end(""));

		assertThat(String.join("", this.started.stream().map(DispatcherTenantTests::tenantOf).toList()))
			.isEqualTo("abcabcabc");
	}

	@Test
	void largeTenantLeavesAReserveUntilItIsAlone() {
		TaskQueue<String> queue = open(250, 999);
		submit(queue, "quick", 1);
		end("quick");

		submit(queue, "slow", 400);
		pass(29);
		assertThat(this.running).hasSize(235);
		this.dispatcher.catchUp();
		assertThat(this.workers).isEmpty();

		pass(1);
		assertThat(this.running).hasSize(250);
	}

	@Test
	void tenantsThatCameAndWentAreForgotten() {
		TaskQueue<String> queue = open(8, 99);
		for (int tenant = 0; tenant < 10_000; tenant++) {
			submit(queue, "t" + tenant, 1);
			end("");
		}
		assertThat(this.dispatcher.shares()).hasSize(256);

		pass(30);
		assertThat(this.dispatcher.shares()).isEmpty();
	}

	@Test
	void lowerRankGetsNoReservedSlot() {
		TaskQueue<String> high = open(16, 99);
		this.dispatcher.useRanks(true);
		submit(high, "quick", 1);
		end("quick");
		submit(high, "slow", 20);

		submit(this.dispatcher.open(0, -1), "other", 1);
		assertThat(this.running).hasSize(15);

		high.close();
		work();
		assertThat(inFlight("other")).isEqualTo(1);
	}

	@Test
	void retriesKeepTheirShareAlsoIfTheirTenantHasFewest() {
		TaskQueue<String> queue = open(16, 99);
		submit(queue, "large", 100);
		submit(this.dispatcher.openForRetries(), "failing", 100);

		IntStream.range(0, 16).forEach((round) -> end("large"));

		assertThat(inFlight("failing")).isEqualTo(2);
	}

	@Test
	void retriesAndNewTasksOfOneTenantTakeTurns() {
		TaskQueue<String> queue = open(250, 1);
		submit(queue, "a", 10);
		submit(this.dispatcher.openForRetries(), "a", 10);

		for (int round = 0; round < 10; round++) {
			submit(queue, "other" + round, 1);
			end("a");
		}

		assertThat(queue.waiting()).isEqualTo(4);
	}

	@Test
	void tasksOfATenantAtItsLimitStartNoWorkerAndFillNoBuffer() {
		TaskQueue<String> queue = open(250, 2);
		submit(queue, "a", 10);

		queue.submit("a:last");

		assertThat(this.workers).isEmpty();
		assertThat(this.dispatcher.buffered()).isZero();
		assertThat(queue.waiting()).isEqualTo(9);
		assertThat(queue.obstacle("a:last")).isEqualTo(Obstacle.SCOPE_SLOTS);
	}

	@Test
	@Timeout(60)
	void batchDoesNotLingerForSlotsThatItsTenantCannotHave() {
		List<Integer> sizes = new ArrayList<>();
		Batching<String> batching = new Batching<>(100, TimeUnit.HOURS.toNanos(1), (batch) -> {
			sizes.add(batch.size());
			return batch;
		}, Integer.MAX_VALUE);
		this.dispatcher = new Dispatcher<>(100, 0, this.workers::add, (task, slot) -> true, () -> {
		}, null, batching, new Scoping<>((task) -> Scope.ofTenant(tenantOf(task)), true, () -> 0));
		this.dispatcher.gate().add(new TenantSlots<>(this.dispatcher.usage(), 30));

		submit(this.dispatcher.open(0), "a", 60);

		assertThat(sizes).containsExactly(30, 30);
	}

	@Test
	void countsAndLimitsHoldThroughRandomChanges() {
		long first = Long.getLong("queue.seed", 1);
		for (long seed = first; seed < first + Effort.of(100, 5_000); seed++) {
			SplittableRandom random = new SplittableRandom(seed);
			int limit = 1 + random.nextInt(12);
			List<TaskQueue<String>> queues = List.of(open(1 + random.nextInt(20), limit), this.dispatcher.open(0, -1),
					this.dispatcher.openUnbuffered(0), this.dispatcher.openForRetries(),
					this.dispatcher.openSecondary(0));
			Map<String, TaskQueue<String>> waiting = new HashMap<>();
			for (int step = 0; step < 200; step++) {
				change(queues.get(random.nextInt(queues.size())), waiting, random);
				forgetStarted(waiting);
				long counted = waiting.entrySet()
					.stream()
					.filter((task) -> task.getValue().regular && !task.getValue().isPaused()
							&& inFlight(tenantOf(task.getKey())) < limit)
					.count();
				assertThat(this.dispatcher.waiting()).as("seed %d", seed).isEqualTo(counted);
				assertThat(this.running.keySet()).as("seed %d", seed)
					.allMatch((task) -> inFlight(tenantOf(task)) <= limit);
				assertThat(counted == 0 || this.running.size() + this.dispatcher.reserved() == this.dispatcher.limit())
					.as("only the reserve is idle, seed %d", seed)
					.isTrue();
			}
			queues.forEach((queue) -> queue.pause(false));
			work();
			while (!this.running.isEmpty()) {
				end("");
			}
			forgetStarted(waiting);
			assertThat(waiting).as("seed %d", seed).isEmpty();
		}
	}

	private void change(TaskQueue<String> queue, Map<String, TaskQueue<String>> waiting, SplittableRandom random) {
		String tenant = "t" + random.nextInt(4);
		switch (random.nextInt(12)) {
			case 0 -> queue.pause(random.nextBoolean());
			case 1 -> queue.yieldToOthers(random.nextBoolean());
			case 2 -> this.dispatcher.useRanks(random.nextBoolean());
			case 3 -> queue.drop((task) -> task.hashCode() % 3 == 0 && waiting.remove(task) != null);
			case 4 -> pass(random.nextInt(20));
			case 5, 6 -> submit(queue, tenant, 1 + random.nextInt(6)).forEach((task) -> waiting.put(task, queue));
			default -> end(tenant);
		}
		work();
	}

	private void forgetStarted(Map<String, TaskQueue<String>> waiting) {
		this.started.forEach((task) -> assertThat(waiting.remove(task)).as("%s starts once", task).isNotNull());
		this.started.clear();
	}

	private TaskQueue<String> open(int slots, int limit) {
		this.dispatcher = new Dispatcher<>(slots, 0, this.workers::add, (task, slot) -> {
			this.running.put(task, slot);
			this.started.add(task);
			return false;
		}, () -> {
		}, null, null, new Scoping<>((task) -> Scope.ofTenant(tenantOf(task)), true, () -> this.nanos));
		this.dispatcher.gate().add(new TenantSlots<>(this.dispatcher.usage(), limit));
		return this.dispatcher.open(0);
	}

	private static String tenantOf(String task) {
		return task.substring(0, task.indexOf(':'));
	}

	private List<String> submit(TaskQueue<String> queue, String tenant, int count) {
		List<String> tasks = Stream.generate(() -> tenant + ":" + this.sent++).limit(count).toList();
		queue.submit(tasks);
		work();
		return tasks;
	}

	private void end(String tenant) {
		this.running.keySet()
			.stream()
			.filter((task) -> task.startsWith(tenant))
			.findFirst()
			.map(this.running::remove)
			.ifPresent(this.dispatcher::release);
		work();
	}

	private long inFlight(String tenant) {
		return this.running.keySet().stream().filter((task) -> task.startsWith(tenant)).count();
	}

	private void pass(int seconds) {
		this.nanos += TimeUnit.SECONDS.toNanos(seconds);
		this.dispatcher.catchUp();
		work();
	}

	private void work() {
		while (!this.workers.isEmpty()) {
			this.workers.remove().run();
		}
	}

}
