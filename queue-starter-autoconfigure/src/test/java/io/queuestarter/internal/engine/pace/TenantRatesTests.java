package io.queuestarter.internal.engine.pace;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.QueueTenantRate;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.Scoping;
import io.queuestarter.internal.engine.gate.Scope;
import io.queuestarter.internal.engine.ledger.Digests;
import io.queuestarter.test.ManualClock;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Which rate is in force for a tenant, and what instances tell each other about it.
 */
class TenantRatesTests {

	private final ManualClock clock = new ManualClock();

	/** The threads of the bean, which the test runs. */
	private final Deque<Runnable> threads = new ArrayDeque<>();

	private TenantRates rates;

	@Test
	void commandOutranksTheBeanAlsoForALongName() {
		String name = "x".repeat(65);
		create(2.0, (queue, tenant) -> 5);
		assertThat(pace(name)).isEqualTo(new TenantPace(null, TenantHold.UNKNOWN_RATE));
		pass(100);
		this.threads.remove().run();
		assertThat(pace(name)).isEqualTo(new TenantPace(5.0, null));

		this.rates.set(Map.of(name, new TenantDirective(false, 9.0)));
		assertThat(pace(name)).isEqualTo(new TenantPace(9.0, null));
		this.rates.set(Map.of(name, new TenantDirective(true, null)));
		assertThat(pace(name)).isEqualTo(new TenantPace(5.0, TenantHold.PAUSE));
	}

	@ParameterizedTest
	@ValueSource(doubles = { -1, Double.NaN })
	void invalidAnswerIsNoAnswer(double answer) {
		create(null, (queue, tenant) -> answer);
		pace("a");
		pass(100);
		this.threads.remove().run();
		assertThat(pace("a").rate()).isEqualTo(1);
	}

	@Test
	void hangingCallHoldsItsTenantForTenSecondsAndNoOther() {
		create(2.0, (queue, tenant) -> {
			if (tenant.equals("hangs")) {
				whileTheCallHangs();
			}
			return 7;
		});
		pace("hangs");
		pass(100);
		this.threads.remove().run();
		assertThat(pace("hangs").rate()).isEqualTo(7);
	}

	private void whileTheCallHangs() {
		pace("other");
		pass(100);
		this.threads.remove().run();
		assertThat(pace("other").rate()).isEqualTo(7);
		for (int second = 0; second < 10; second++) {
			assertThat(pace("hangs").hold()).isEqualTo(TenantHold.UNKNOWN_RATE);
			pass(1_000);
		}
		assertThat(pace("hangs")).isEqualTo(new TenantPace(2.0, null));
		assertThat(this.threads).as("it is not asked twice at a time").isEmpty();
	}

	@Test
	void tenantWaitsForItsTurnWhileASlowBeanAnswersOthers() {
		List<String> tenants = IntStream.range(0, 20).mapToObj((number) -> "held" + number).toList();
		List<TenantHold> holds = new ArrayList<>();
		create(2.0, (queue, tenant) -> {
			if (tenants.stream().anyMatch((each) -> pace(each).hold() != TenantHold.ZERO_RATE)) {
				tenants.forEach((each) -> holds.add(pace(each).hold()));
				pass(2_000);
			}
			return 0;
		});
		tenants.forEach(this::pace);
		pass(100);

		this.threads.remove().run();

		assertThat(holds).hasSizeGreaterThan(20 * 10 / 2).containsOnly(TenantHold.UNKNOWN_RATE, TenantHold.ZERO_RATE);
	}

	@Test
	void beanThatHangsForAllHoldsNoTenantForLong() {
		List<TenantPace> paces = new ArrayList<>();
		List<String> tenants = IntStream.range(0, 20).mapToObj(String::valueOf).toList();
		create(2.0, (queue, tenant) -> {
			if (paces.isEmpty()) {
				pass(100);
				// Further calls begin within this one, and the last outlasts the
				// patience.
				if (!this.threads.isEmpty()) {
					this.threads.remove().run();
					return 7;
				}
				for (int second = 0; second < 12; second++) {
					tenants.forEach(this::pace);
					pass(1_000);
				}
				tenants.forEach((each) -> paces.add(pace(each)));
			}
			return 7;
		});
		tenants.forEach(this::pace);
		pass(100);

		this.threads.remove().run();

		assertThat(paces).hasSize(20).containsOnly(new TenantPace(2.0, null));
	}

	@Test
	void beanThatNeverAnswersGetsFewThreadsAndIdleTenantsAreForgotten() {
		create(null, (queue, tenant) -> 1);
		IntStream.range(0, 100_000).forEach((number) -> pace("tenant" + number));
		for (int step = 0; step < 12; step++) {
			pass(450);
		}
		assertThat(this.threads).hasSize(8);
		assertThat(this.rates.size()).isZero();
	}

	@Test
	void reportsAreBoundedAndNoPartIsGivenTwice() {
		Map<String, Double> needs = new HashMap<>();
		IntStream.range(0, 3_000).forEach((number) -> needs.put("key" + number, 1.0));
		TenantShares borrower = new TenantShares();
		TenantShares lender = new TenantShares();
		TenantLoans loans = TenantLoans.NONE;
		long now = 0;
		for (int second = 0; second < 8; second++) {
			now = Duration.ofSeconds(second).toNanos();
			TenantLoans lacks = borrower.exchange("one", 0.5, needs, List.of(peer("two", loans)), now);
			assertThat(lacks.lacks()).hasSize(TenantShares.MAX_LACKS);
			loans = lender.exchange("two", 0.5, Map.of(), List.of(peer("one", lacks)), now);
		}
		long end = now;
		assertThat(needs.keySet()).allMatch((key) -> borrower.partOf(key, 0.5, end) + lender.partOf(key, 0.5, end) == 1)
			.filteredOn((key) -> borrower.partOf(key, 0.5, end) == 1)
			.hasSize(TenantShares.MAX_LACKS);

		List<TenantLoans.Peer> many = IntStream.range(0, 10)
			.mapToObj(
					(number) -> peer("peer" + number, new TenantShares().exchange("peer", 0.05, needs, List.of(), end)))
			.toList();
		TenantLoans toMany = lender.exchange("two", 0.5, Map.of(), many, end + Duration.ofSeconds(5).toNanos());
		assertThat(toMany.loans().values().stream().mapToInt(Map::size).sum()).isEqualTo(TenantShares.MAX_LOANS);
	}

	private static TenantLoans.Peer peer(String instance, TenantLoans report) {
		return new TenantLoans.Peer(instance, Duration.ZERO, report);
	}

	private void create(Double setting, QueueTenantRate bean) {
		this.rates = new TenantRates("hooks", setting, bean, this.threads::add, () -> 1, this.clock);
		this.rates.add(new Dispatcher<String>(1, 0, Runnable::run, (task, slot) -> true, () -> {
		}, null, null, new Scoping<>(Scope::ofTenant, true, this.clock::nanoTime)));
	}

	private void pass(long millis) {
		this.clock.advance(Duration.ofMillis(millis));
		this.rates.updateIfDue();
	}

	/** The pace of a tenant that has a waiting record. */
	private TenantPace pace(String name) {
		String tenant = Digests.ifLong(name);
		TenantBudget budget = this.rates.activate(tenant, this.clock.nanoTime());
		budget.fullName = name;
		return new TenantPace(this.rates.rateOf(tenant, budget),
				this.rates.holdOf(tenant, budget, false, (known) -> known.hasToken(this.clock.nanoTime())));
	}

}
