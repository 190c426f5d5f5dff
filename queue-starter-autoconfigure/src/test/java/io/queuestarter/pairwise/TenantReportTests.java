package io.queuestarter.pairwise;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.QueuePayloadMask;
import io.queuestarter.internal.actuate.answer.QueueDetail;
import io.queuestarter.internal.actuate.answer.QueueSummary;
import io.queuestarter.internal.actuate.answer.TenantDetail;
import io.queuestarter.internal.actuate.answer.TenantList;
import io.queuestarter.internal.actuate.content.ContentView;
import io.queuestarter.internal.actuate.content.GroupContents;
import io.queuestarter.internal.actuate.content.TenantNames;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.browse.scan.RecordLookup;
import io.queuestarter.internal.control.browse.search.ContentReader;
import io.queuestarter.internal.control.browse.search.LetterFilters;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.commands.TenantCommand;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.observe.QueuesHealth;
import io.queuestarter.internal.view.report.status.RecordDetail;
import io.queuestarter.internal.view.report.status.TenantState;
import io.queuestarter.internal.view.report.status.TenantStatus;
import io.queuestarter.internal.view.report.verdict.Group;
import io.queuestarter.internal.view.report.verdict.GroupSummary;
import io.queuestarter.internal.view.report.verdict.GroupTenants;
import io.queuestarter.internal.view.report.verdict.TenantVerdict;
import io.queuestarter.internal.view.report.verdict.Verdict;
import io.queuestarter.internal.view.search.Hit;
import io.queuestarter.internal.view.search.Query;
import io.queuestarter.internal.view.search.RecordSearch;
import io.queuestarter.internal.view.search.RecordStatus;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

/** What an instance shows of the tenants of the whole group. */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class TenantReportTests {

	private final TenantNames names = new TenantNames();

	private World world;

	@Test
	void tenantThatIsDownComesFirstWithItsWholeBacklogOldestRecordAndException() {
		start(tenants().with("reports.exception-messages", true));
		this.world.down.add("acme");
		Instant sent = this.world.now();
		this.world.send(3_000, (trip, number) -> {
			trip.tenant = "acme";
			trip.partition = number % 2;
		});
		runBesideHealthyTenant(20);

		for (Instance instance : this.world.instances) {
			TenantList list = worst(instance, true);
			TenantDetail acme = list.tenants().getFirst();
			assertThat(list.tenants()).extracting(TenantDetail::name).containsExactly("acme", "healthy");
			assertThat(acme.state()).isEqualTo(TenantState.DOWN);
			assertThat(acme.backlog()).isEqualTo(3_000);
			assertThat(acme.oldest()).isBetween(sent.minusSeconds(1), sent.plusSeconds(1));
			assertThat(acme.error()).startsWith("java.io.IOException");
			assertThat(acme.failed()).isAfter(this.world.now().minusSeconds(6));
			assertThat(acme.message()).isNotEmpty();
			assertThat(acme.instances()).hasSize(2);
			assertThat(list.tenants().getLast().perSecond()).isBetween(15.0, 25.0);
			assertThat(verdict(instance, true).text()).contains("Tenant 'acme' is paused by an outage.");
		}
		assertThat(verdict(other(), false).text()).contains("1 tenant is paused by an outage.").doesNotContain("acme");
		assertThat(worst(other(), false).tenants().getFirst())
			.extracting(TenantDetail::name, TenantDetail::exactName, TenantDetail::message, TenantDetail::backlog)
			.containsExactly("***", false, "***", 3_000L);
		assertThat(new QueuesHealth(other().queues, other().doctor).of(other().queue.id()).toString())
			.contains("'billing.***' is open")
			.doesNotContain("acme");
		assertThat(detail(other(), false).toString()).contains("'billing.***' is open").doesNotContain("acme");
		assertThat(detail(other(), true).toString()).contains("'billing.acme' is open", "name=billing.acme");
	}

	@Test
	void tenantsWhoseRecordsAreDeadLettersAlreadyKeepTheirExceptionAndTheirLongNames() {
		start(tenants());
		String prefix = "customer-".repeat(8);
		this.world.send(10, (trip, number) -> {
			trip.tenant = prefix + number;
			trip.partition = 0;
			trip.isUnreadable = true;
		});
		this.world.run(6_000);

		assertThat(worst(other(), true).tenants()).hasSize(10).allSatisfy((tenant) -> {
			assertThat(tenant.name()).matches(prefix + "\\d");
			assertThat(tenant).extracting(TenantDetail::state, TenantDetail::backlog, TenantDetail::atLeast)
				.containsExactly(TenantState.FAILING, 0L, false);
			assertThat(tenant.error()).isNotNull();
		});
		assertThat(statuses()).noneMatch((report) -> report.contains("customer-"));
		assertThat(TenantList
			.worst(contents(other(), other().reports.of(other().queue), true,
					(queue, part, text) -> part.equals("header:tenant") ? "masked" : text), this.names)
			.tenants()).extracting(TenantDetail::name, TenantDetail::exactName).containsOnly(tuple("masked", false));
	}

	@Test
	void reportsListFewOfManyTenantsAndAnyOtherIsFoundByName() {
		start(tenants());
		this.world.operator.pause("");
		this.world.send(400, (trip, number) -> {
			trip.tenant = "customer-" + Math.min(number, 397);
			trip.partition = 0;
		});
		this.world.send(10, (trip, number) -> {
			trip.tenant = "largest";
			trip.partition = 0;
		});
		this.world.run(10_000);

		assertThat(statuses()).allMatch((report) -> report.length() < 12_000);
		TenantList list = worst(other(), true);
		assertThat(list.truncated()).isTrue();
		assertThat(list.tenants()).hasSize(20);
		String unlisted = IntStream.range(0, 397)
			.mapToObj((number) -> "customer-" + number)
			.filter((name) -> list.tenants().stream().noneMatch((tenant) -> name.equals(tenant.name())))
			.findFirst()
			.orElseThrow();
		assertThat(TenantList.named(unlisted, contents(other(), other().reports.of(other().queue), true)).tenants())
			.as("before the owner is asked")
			.extracting(TenantDetail::state, TenantDetail::atLeast)
			.containsExactly(tuple(TenantState.UNKNOWN, true));
		assertThat(find(unlisted)).extracting(TenantDetail::state, TenantDetail::backlog, TenantDetail::atLeast)
			.containsExactly(TenantState.WAITING, 1L, false);
		assertThat(find("nobody")).extracting(TenantDetail::state, TenantDetail::backlog, TenantDetail::atLeast)
			.containsExactly(TenantState.IDLE, 0L, false);
	}

	@Test
	void limitedTenantIsReportedBesideManyHeldOnes() {
		Setup setup = tenants();
		setup.tenantRate = (queue, tenant) -> tenant.startsWith("held") ? 0 : 1.0 / 3_600;
		start(setup);
		hold("limited", TenantState.LIMITED);
		hold("idle", TenantState.LIMITED);
		this.world.run(6_000);
		this.world.send(50, (trip, number) -> {
			trip.tenant = "held-" + number / 2;
			trip.partition = number % 2;
		});
		this.world.send(60, (trip, number) -> {
			trip.tenant = (number < 40) ? "limited" : "slow";
			trip.partition = number % 2;
		});
		this.world.run(6_000);

		List<TenantDetail> listed = worst(other(), true).tenants();
		for (String name : List.of("limited", "slow", "idle")) {
			long unfinished = this.world.trips.stream()
				.filter((trip) -> trip.tenant.equals(name) && !trip.isFinished())
				.count();
			assertThat(listed).filteredOn((tenant) -> name.equals(tenant.name()))
				.extracting(TenantDetail::state, TenantDetail::backlog, TenantDetail::atLeast)
				.containsExactly(tuple((unfinished > 0) ? TenantState.LIMITED : TenantState.IDLE, unfinished, false));
		}
		assertThat(listed.getFirst().state()).isEqualTo(TenantState.LIMITED);
	}

	@Test
	void backlogIsALowerBoundWhileRecordsAreUnread() {
		start(tenants().with("buffer.max-records", 20));
		this.world.operator.pause("");
		this.world.send(3_000, (trip, number) -> trip.partition = 0);
		this.world.run(10_000);

		TenantList list = worst(other(), true);
		assertThat(list.unread()).isPositive();
		assertThat(list.unread() + find("a").backlog()).isEqualTo(3_000);
		assertThat(find("a").atLeast()).isTrue();
	}

	@ParameterizedTest
	@Cases(value = "26000", variants = "0")
	void searchCountsAMovedRecordOnce(int laterRecords) {
		start(tenants().with("dispatch.tenant-max-in-flight", 5));
		for (int count : List.of(20, 1_480)) {
			this.world.send(count, (trip, number) -> {
				trip.tenant = "acme";
				trip.partition = 0;
				trip.millis = 20_000;
			});
			runBesideHealthyTenant(6);
		}
		assertThat(other().summary().load().moved()).isGreaterThan(1_000);
		// These push the originals into a later step than their copies.
		this.world.operator.pause("");
		this.world.send(laterRecords, (trip, number) -> trip.partition = 0);

		Query query = new Query(LetterFilters.parse(Map.of("header", "tenant=acme")), null, false, false);
		Instance searcher = other();
		List<RecordSearch.Step> steps = new ArrayList<>();
		do {
			steps.add(RecordSearch.step(searcher.queue, query, steps.isEmpty() ? null : steps.getLast().cursor(),
					searcher.reports, searcher.browser, new ContentReader(searcher.queue),
					(record) -> new Hit.Excerpts(null, null, null)));
		}
		while (steps.getLast().cursor() != null);

		assertThat(steps.stream().mapToLong(RecordSearch.Step::matched).sum()).isEqualTo(1_500);
		assertThat(steps).flatMap(RecordSearch.Step::hits).extracting(Hit::position).doesNotHaveDuplicates();
		assertThat(steps).flatMap(RecordSearch.Step::hits)
			.extracting((hit) -> hit.status().state())
			.doesNotContain(RecordStatus.State.SETTLED);
		assertThat(steps.getFirst().hits()).hasSize(50)
			.extracting((hit) -> hit.status().state())
			.doesNotContain(RecordStatus.State.SETTLED, RecordStatus.State.PROCESSED);
	}

	@ParameterizedTest
	@Cases(value = "DOWN", variants = { "PAUSED", "LIMITED" })
	@Variant(of = "tenantThatIsDownComesFirstWithItsWholeBacklogOldestRecordAndException")
	void deferredTenantIsCountedAndIsNeitherAKeyNorAStuckPartition(TenantState state) {
		start(withSmallWindow());
		hold("acme", state);
		runBesideHealthyTenant(2);
		for (int count : List.of(100, 2_900)) {
			this.world.send(count, (trip, number) -> {
				trip.tenant = "acme";
				trip.partition = 0;
			});
			runBesideHealthyTenant(5);
		}
		for (int round = 0; round < 32; round++) {
			runBesideHealthyTenant(1);
			this.world.run(9_000);
		}

		long unfinished = this.world.trips.stream().filter((trip) -> trip.processed == Trip.NEVER).count();
		TenantDetail acme = worst(other(), true).tenants().getFirst();
		assertThat(acme)
			.extracting(TenantDetail::name, TenantDetail::state, TenantDetail::backlog, TenantDetail::estimated)
			.containsExactly("acme", state, unfinished, true);
		assertThat(other().summary().load().backlog()).isEqualTo(unfinished);
		Group group = other().reports.of(other().queue);
		assertThat(group.partitions().values()).map(Group.Owned::status).allSatisfy((partition) -> {
			assertThat(partition.deferredKeys()).isZero();
			assertThat(partition.records()).noneMatch(RecordDetail::deferred);
			assertThat(partition.stuck()).isZero();
		});
		assertThat(group.reports()).flatMap((report) -> report.status().findings())
			// An outage that holds the commit of a source partition is still a finding.
			.filteredOn((finding) -> state != TenantState.DOWN || !World.TOPIC.equals(finding.topic()))
			.noneMatch((finding) -> finding.kind() == Finding.Kind.WATERMARK_STUCK
					|| finding.kind() == Finding.Kind.KEYS_BLOCKING);
		assertThat(verdict(other(), true).partition()).isNull();
	}

	@ParameterizedTest
	@Cases(value = "300, paused tenants", variants = "0, the limits of tenants")
	void verdictBlamesNoRateThatTheQueueLacks(int paused, String cause) {
		start(tenants().with("ordering", "key"));
		hold("acme", TenantState.PAUSED);
		hold("slow", TenantState.LIMITED);
		this.world.run(6_000);
		this.world.send(paused + 40, (trip, number) -> {
			trip.tenant = (number < paused) ? "acme" : "slow";
			trip.key = trip.tenant + number % 5;
		});
		this.world.run(6_000);

		assertThat(verdict(other(), true).text())
			.endsWith(" behind, mostly because of " + cause + ". Tenant 'acme' is paused by an operator.");
	}

	@Test
	void verdictNamesPausedTenantsEvenWithoutRecords() {
		start(tenants());
		List.of("a", "b", "c", "d", "e", "f", "g").forEach(this.world.operator::pauseTenant);
		this.world.run(5_000);

		assertThat(verdict(other(), true).text())
			.matches("Tenants ('[a-g]', ){4}'[a-g]' and 2 more are paused by an operator\\.");
		assertThat(verdict(other(), false)).extracting(Verdict::level, Verdict::text)
			.containsExactly(Verdict.Level.WAITING, "7 tenants are paused by an operator.");
		assertThat(find("a").actions()).containsExactly("resume", "rate", "dead-letter-tenant", "skip-tenant");
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void verdictSaysIfOtherTenantsShareTheKeysOfAPausedOne(boolean isShared) {
		start(tenants().with("ordering", "key"));
		this.world.kafka.metadataLimit = 1_024;
		this.world.operator.pauseTenant("acme");
		this.world.send(16_000, (trip, number) -> {
			trip.tenant = (number < 8_000) ? "acme" : "globex";
			trip.key = "key-" + (isShared ? number % 8_000 : number);
			trip.partition = 0;
		});
		runBesideHealthyTenant(20);

		boolean isStopped = this.world.trips.stream()
			.anyMatch((trip) -> trip.tenant.equals("healthy") && trip.processed == Trip.NEVER
					&& trip.sent < this.world.millis() - 5_000);
		Verdict verdict = verdict(other(), true);
		assertThat(isStopped).as(verdict.text()).isEqualTo(isShared);
		assertThat(verdict.level()).as(verdict.text()).isEqualTo(isStopped ? Verdict.Level.BAD : Verdict.Level.WAITING);
		assertThat(verdict.text()).endsWith("Tenant 'acme' is paused by an operator.");
		assertThat(verdict.text()
			.contains(
					"trips-0 has stopped for all tenants, because tenant 'acme' is held, and other tenants share its keys."))
			.as(verdict.text())
			.isEqualTo(isStopped);
		assertThat(find("acme").backlog()).isEqualTo(8_000);
	}

	private void hold(String tenant, TenantState state) {
		switch (state) {
			case PAUSED -> this.world.operator.pauseTenant(tenant);
			case DOWN -> this.world.down.add(tenant);
			default -> this.world.operator.give(new TenantCommand(Command.Action.LIMIT_TENANT, tenant, "1/h")
				.command(this.world.now(), null, "operator", "test"));
		}
	}

	private static Setup tenants() {
		return new Setup().withReports().with("dispatch.tenant-header", "tenant").on(2, 2);
	}

	/** So a few thousand records are enough to be deferred. */
	private static Setup withSmallWindow() {
		return tenants().with("ledger.capacity", 2_000);
	}

	private void start(Setup setup) {
		this.world = setup.start();
		this.world.isWatched = false;
		this.world.run(5_000);
	}

	/** It has 20 records a second. */
	private void runBesideHealthyTenant(int seconds) {
		for (int step = 0; step < seconds * 10; step++) {
			this.world.send(2, (trip, number) -> {
				trip.tenant = "healthy";
				trip.key = "healthy-" + number;
				trip.partition = number;
			});
			this.world.run(100);
		}
	}

	/** The instance that does not own the first partition. */
	private Instance other() {
		return this.world.instances.stream()
			.filter((instance) -> instance.queue.partitions()
				.stream()
				.noneMatch((view) -> view.partition().toString().equals("trips-0")))
			.findAny()
			.orElseThrow();
	}

	private TenantList worst(Instance instance, boolean isShown) {
		return TenantList.worst(contents(instance, instance.reports.of(instance.queue), isShown), this.names);
	}

	private static QueueDetail detail(Instance instance, boolean isShown) {
		Queue queue = instance.queue;
		Group group = instance.reports.of(queue);
		return QueueDetail.of(queue, QueueSummary.of(queue, null, GroupSummary.of(group, queue)),
				instance.doctor.findings(queue), null, group, null, contents(instance, group, isShown).view());
	}

	private TenantDetail find(String name) {
		Instance asked = other();
		Group group = this.world.operator.request(asked,
				() -> asked.reports.withTenant(asked.queue, TenantStatus.idOf(asked.queue, name)));
		List<TenantDetail> found = TenantList.named(name, contents(asked, group, true)).tenants();
		assertThat(found).hasSize(1);
		return found.getFirst();
	}

	private Verdict verdict(Instance instance, boolean isShown) {
		GroupContents contents = contents(instance, instance.reports.of(instance.queue), isShown);
		return GroupSummary
			.of(instance.queue,
					new TenantVerdict(GroupTenants.of(contents.group(), instance.queue),
							(tenant) -> this.names.inVerdict(tenant, contents)))
			.verdict();
	}

	private static GroupContents contents(Instance instance, Group group, boolean isShown, QueuePayloadMask... masks) {
		RecordLookup lookup = instance.browser.records();
		return new GroupContents(instance.queue, group,
				new ContentView(instance.queue.id(), isShown, List.of(masks), 200, new ContentReader(instance.queue)),
				lookup, lookup.deadline());
	}

	private List<String> statuses() {
		return this.world.kafka.records(World.REPORTS)
			.stream()
			.filter((report) -> new String(report.key(), StandardCharsets.UTF_8).contains("STATUS"))
			.map((report) -> new String(report.value(), StandardCharsets.UTF_8))
			.toList();
	}

}
