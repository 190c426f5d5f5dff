package io.queuestarter.internal.control.commands;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

import io.queuestarter.internal.engine.admission.KeyOutcome;
import io.queuestarter.testkit.Fuzz;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Properties of the format of {@link CommandMetadata}.
 */
class CommandMetadataTests {

	@Test
	void idYieldsItsWholeTarget() {
		for (String target : List.of("", "east", "AZ east", "trips-0", "east/rate")) {
			Command command = new Command(Command.Action.PAUSE, target, Instant.EPOCH, null, "ops", "");
			assertThat(Command.targetOf(command.id())).isEqualTo(target);
		}
	}

	@ParameterizedTest
	@CsvSource({ "50, INC-7, 50, INC-7", "30/m, INC-7, 30%2Fm, INC-7", "2.5, '', 2.5, ''",
			"1, (30/m) before, 1, %281%29+%2830%2Fm%29+before" })
	void rateIsStoredAsItWasWritten(String rate, String reason, String stored, String storedReason) {
		CommandMetadata metadata = CommandMetadata.emptyOf("billing")
			.with(List.of(new Command(Command.Action.LIMIT, "eu/rate", Instant.EPOCH, null, "ops", reason, rate)));

		assertThat(metadata.text(false))
			.endsWith("RETRY LIMIT+" + stored + "+eu%2Frate 1970-01-01T00%3A00%3A00Z  ops " + storedReason);
		assertThat(read(metadata.text(false))).isEqualTo(metadata);
	}

	@Test
	void anySheetIsReadAsItWasWritten() {
		Fuzz.check("sheets", (fuzz) -> {
			CommandMetadata metadata = metadata(fuzz).shortened(fuzz.random().nextInt(5, 100));

			assertThat(read(metadata.text(fuzz.random().nextBoolean()))).isEqualTo(metadata);
		});
	}

	@Test
	void damagedLineIsKeptOrIsACommandThatCanBeCarriedOut() {
		Fuzz.check("damaged sheets", (fuzz) -> {
			String text = fuzz.damage(metadata(fuzz).text(false));

			CommandMetadata metadata = read(text);

			long headings = Stream.of(metadata.queue(), metadata.source()).filter(Objects::nonNull).count();
			assertThat(headings + metadata.commands().size() + metadata.unreadable().size()).as(text)
				.isEqualTo(text.lines().filter((line) -> !line.isBlank()).count());
			assertThat(metadata.commands())
				.allMatch((command) -> !command.action().isForRecord() || command.offset() >= 0);
		});
	}

	@Test
	void hundredKeyCommandsFitIntoOneCommit() {
		Instant now = Instant.parse("2026-01-01T00:00:00.123456Z");
		List<Command> commands = IntStream.range(0, 100)
			.mapToObj((key) -> new KeyCommand(KeyOutcome.SKIP, new TopicPartition("pause", 3), 5_000_000 + key,
					9_000_000 - key, 9_000_000 - key, now.toEpochMilli() - 900L * key, now.toEpochMilli() + 900L * key)
				.command(now.plusSeconds(key), "ann", "PAUSED accounts"))
			.toList();

		String text = CommandMetadata.EMPTY.with(commands).signed("billing", "writer", 1).text(false);

		assertThat(text).hasSizeLessThan(3_000);
		assertThat(read(text).commands()).isEqualTo(commands);
		assertThat(text.lines().skip(1)).hasSize(1);
		assertThat(read(text + ".1").unreadable()).hasSize(1);
	}

	@ParameterizedTest
	@EnumSource(mode = EnumSource.Mode.MATCH_ALL, names = ".*TENANT.*")
	void idOfACommandForATenantDoesNotNameIt(Command.Action action) {
		Command command = forTenant(action, "acme inc", Map.of(new TopicPartition("trips", 1), 7L))
			.command(Instant.EPOCH, null, "ann", "INC-7");

		assertThat(command.id()).doesNotContain("inc");
	}

	private static TenantCommand forTenant(Command.Action action, String name, Map<TopicPartition, Long> offsets) {
		String tenant = TenantCommand.nameOf(name);
		Map<TopicPartition, Long> ends = EndOffsetsText.read(EndOffsetsText.write(offsets));
		Map<String, String> topicIds = new TreeMap<>();
		ends.keySet().forEach((partition) -> topicIds.put(partition.topic(), "id"));
		TenantPlan plan = new TenantPlan(KeyOutcome.SKIP, tenant, 1, 2, List.of("ff"), topicIds, ends);
		assertThat(TenantPlan.parse(tenant, plan.text())).isEqualTo(plan);
		return switch (action) {
			case PAUSE_TENANT -> new TenantCommand(action, tenant, "");
			case LIMIT_TENANT -> new TenantCommand(action, tenant, "30/m");
			case END_TENANT -> new TenantCommand(action, tenant, plan.text());
			default -> TenantCommand.required(new TenantProgress(1, 2, ends.keySet()).note(tenant, Instant.EPOCH));
		};
	}

	private static CommandMetadata metadata(Fuzz fuzz) {
		List<Command> commands = Stream.generate(() -> command(fuzz)).limit(fuzz.random().nextInt(4)).toList();
		return CommandMetadata.EMPTY.forSource(new CommandMetadata.Source("trips", "id"))
			.with(commands)
			.signed(fuzz.text(), "writer", fuzz.number());
	}

	private static Command command(Fuzz fuzz) {
		Command.Action action = fuzz.oneOf(List.of(Command.Action.values()));
		if (action.concernsTenant()) {
			return forTenant(action, fuzz.text(), fuzz.offsets()).command(Instant.ofEpochMilli(fuzz.number()),
					fuzz.random().nextBoolean() ? Instant.ofEpochMilli(fuzz.number()) : null, fuzz.text(), fuzz.text());
		}
		boolean isLimit = action == Command.Action.LIMIT;
		String target = action.isForRecord() ? "trips-0@" + fuzz.number() : switch (action) {
			case LIMIT -> "/rate";
			case END_SEARCH -> Command.SEARCH;
			case RETRY_ALL -> Command.RETRY_DELAYS;
			case SKIP_KEY, DEAD_LETTER_KEY -> FailingKeysPlan.TARGET;
			default -> fuzz.text();
		};
		Instant since = Instant.parse("2026-01-01T00:00:00Z").plusMillis(fuzz.number());
		return new Command(action, target, since, fuzz.random().nextBoolean() ? since.plusNanos(1) : null, fuzz.text(),
				fuzz.text(), isLimit ? "5" : null);
	}

	private static CommandMetadata read(String text) {
		return CommandMetadata.of(new OffsetAndMetadata(0, text));
	}

}
