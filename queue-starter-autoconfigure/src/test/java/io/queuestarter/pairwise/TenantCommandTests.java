package io.queuestarter.pairwise;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.actuate.answer.ProblemException;
import io.queuestarter.internal.control.browse.search.InvalidParameterException;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.commands.TenantCommand;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** An operator pauses and limits one tenant. */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class TenantCommandTests {

	private World world;

	private TenantRequests requests;

	private void start(Setup setup) {
		this.world = setup.withReports().start();
		this.requests = new TenantRequests(this.world);
		this.world.run(20_000);
	}

	private static Setup withTenants() {
		return new Setup().with("dispatch.tenant-header", "tenant");
	}

	private List<Trip> send(int count, String tenant) {
		return this.world.send(count, (trip, number) -> trip.tenant = tenant);
	}

	@Test
	void pauseHoldsAnyTenantThroughARestartUntilItIsResumed() {
		start(withTenants().on(2, 2));
		List<String> names = List.of("acme", "", "M\u00fcller & S\u00f6hne/\u6771\u4eac 100%", "x".repeat(5_000));
		names.forEach((name) -> assertThat(this.requests.act("pause", name).carriedOut()).isTrue());
		List.copyOf(this.world.instances).forEach(this.world::crash);
		names.forEach((name) -> send(2, " \"" + name + "\""));
		List<Trip> others = send(2, "Acme");
		this.world.join();
		this.world.run(30_000);
		assertThat(this.world.started).containsExactlyInAnyOrderElementsOf(others);

		names.forEach((name) -> assertThat(this.requests.act("resume", name).detail()).doesNotContain("No such"));
		this.world.finish(10_000);

		assertThat(this.requests.audited).hasSize(8).first().satisfies((event) -> {
			assertThat(event.getType()).isEqualTo("QUEUE_TENANT_PAUSED");
			assertThat(event.getPrincipal()).isEqualTo("ann");
			assertThat(event.getData()).containsEntry("tenant", "acme").containsEntry("reason", "INC-7");
		});
		assertThat(this.world.kafka.records(World.REPORTS)).noneMatch((report) -> report.value() != null
				&& new String(report.value(), StandardCharsets.UTF_8).contains("acme"));
	}

	@ParameterizedTest
	@CsvSource({ "false, false", "true, false", "false, true" })
	void reportsNameATenantThatIsDownOnlyIfTheyMayHaveMessages(boolean isCircuitKey, boolean hasMessages) {
		Setup setup = withTenants().with("reports.exception-messages", hasMessages);
		start(isCircuitKey ? setup.with("circuit-breaker.key-header", "tenant") : setup);
		this.world.isWatched = false;
		this.world.down.add("acme");
		for (int second = 0; second < 20; second++) {
			send(20, "acme");
			send(2, "globex");
			this.world.run(1_000);
		}

		Instance instance = this.world.instances.getFirst();
		assertThat(instance.reports.of(instance.queue).fresh().getFirst().status().outages())
			.containsExactly("billing.acme");
		assertThat(
				this.world.kafka.records(World.REPORTS)
					.stream()
					.anyMatch((report) -> report.value() != null
							&& new String(report.value(), StandardCharsets.UTF_8).contains("acme")))
			.isEqualTo(hasMessages);
	}

	@Test
	void rateOutlastsAPauseAndEndsWhenItIsReset() {
		start(withTenants());
		this.world.isWatched = false;
		this.requests.rate("acme", "30 per minute");
		this.requests.act("pause", "acme", "5s");
		this.world.run(6_000);
		List<Trip> trips = send(100, "acme");
		this.world.run(60_000);
		assertThat(trips.stream().filter(Trip::isFinished).count()).isBetween(29L, 32L);

		this.requests.rate("acme", "configured");
		this.world.run(2_000);

		assertThat(trips).allMatch(Trip::isFinished);
		assertThat(this.requests.audited.getFirst().getData()).containsEntry("value", "30/m");
		assertThat(stored()).doesNotContain("acme");
	}

	@ParameterizedTest
	@CsvSource({ "4096, 50, 50 pauses and rates", "1024, 8, Too many commands" })
	void statedNumberFitsIntoOnePartitionAndMoreAreRefused(int metadataLimit, int stated, String refusal) {
		start(withTenants());
		this.world.kafka.metadataLimit = metadataLimit;
		IntFunction<Command> pause = (
				number) -> new TenantCommand(Command.Action.PAUSE_TENANT, new UUID(0, number).toString(), "")
					.command(this.world.now(), this.world.now().plusSeconds(3_600), "a".repeat(40), "r".repeat(300));
		IntStream.range(0, stated).mapToObj(pause).forEach(this.world.operator::give);

		assertThatThrownBy(() -> IntStream.range(0, 10).forEach((number) -> this.requests.act("pause", "t" + number)))
			.hasMessageContaining(refusal);

		assertThat(this.world.instances.getFirst().commands.ofTenants()).hasSizeBetween(stated, 50);
		assertThat(this.requests.act("pause", new UUID(0, 1).toString()).carriedOut()).isTrue();
		this.world.operator.pause("");
		assertThat(this.requests.act("resume", new UUID(0, 0).toString()).carriedOut()).isTrue();
	}

	@Test
	void pauseIsRenewedEvenIfARaceHasExceededTheMaximum() {
		start(withTenants());
		IntStream.rangeClosed(0, TenantCommand.MAX_IN_FORCE)
			.forEach((number) -> this.world.operator.pauseTenant("t" + number));

		assertThat(this.requests.act("pause", "t0", "1h").carriedOut()).isTrue();
		assertThatExceptionOfType(ProblemException.class).isThrownBy(() -> this.requests.rate("t0", "5"));
	}

	@Test
	void badRequestsAreRefusedWithTheFix() {
		start(new Setup());
		Stream.of("pause", "resume", "skip-tenant", "dead-letter-tenant")
			.forEach((action) -> assertThatExceptionOfType(ProblemException.class)
				.isThrownBy(() -> this.requests.act(action, "acme"))
				.satisfies((ex) -> assertThat(ex.getProblem().toString()).contains("Set dispatch.tenant-header")));
		assertThatExceptionOfType(ProblemException.class).isThrownBy(() -> this.requests.rate("acme", "5"));
		Stream.of("0", "fast", "")
			.forEach((rate) -> assertThatExceptionOfType(InvalidParameterException.class)
				.isThrownBy(() -> this.requests.rate("acme", rate)));
		assertThatExceptionOfType(InvalidParameterException.class)
			.isThrownBy(() -> this.requests.act("retry-all", "acme"));
		assertThatExceptionOfType(InvalidParameterException.class)
			.isThrownBy(() -> this.requests.act("skip-tenant", null));
		assertThat(this.requests.audited).isEmpty();
	}

	private String stored() {
		return this.world.instances.getFirst().queue.cluster().groups().commits(World.GROUP + ".control").toString();
	}

}
