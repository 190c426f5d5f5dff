package io.queuestarter.internal.control.commands;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.engine.admission.KeyOutcome;
import io.queuestarter.upgrade.StoredText;

/** Commands for the recorded data of releases. */
public final class CommandSamples {

	private static final Instant NOW = Instant.parse("2027-01-01T00:00:00Z");

	private static final TopicPartition PARTITION = new TopicPartition("trips", 1);

	private CommandSamples() {
	}

	public static Stream<StoredText<?>> all() {
		TenantPlan plan = new TenantPlan(KeyOutcome.SKIP, "acme", 1, 2, List.of("ff"), Map.of("trips", "id"),
				Map.of(PARTITION, 7L));
		return Stream.of(sample("rate below one", rate("30/m", "INC-7")), sample("whole rate", rate("50", "INC-7")),
				sample("reason like a rate", rate("1", "(30/m) was too slow")), sample("one key", keys(1)),
				sample("many keys", keys(13)),
				sample("failing keys",
						new FailingKeysCommand(KeyOutcome.DEAD_LETTER, PARTITION, 1, 0, 99, 2, 3, 1, List.of(5L, 8L))
							.command(NOW, "ann", "INC-7"),
						new Command(Command.Action.SKIP_KEY, FailingKeysPlan.TARGET, NOW, null, "ann", "INC-7")),
				sample("marked partitions",
						new Command(Command.Action.CANCEL_JOB, "/marked/trips/", NOW, null, "queue", "", "03")),
				sample("tenant", tenant(Command.Action.PAUSE_TENANT, ""), tenant(Command.Action.LIMIT_TENANT, "30/m"),
						tenant(Command.Action.END_TENANT, plan.text()),
						new TenantProgress(1, 2, Set.of(PARTITION)).note("acme", NOW)));
	}

	private static Command rate(String rate, String reason) {
		return new Command(Command.Action.LIMIT, "/rate", NOW, null, "ann", reason, rate);
	}

	private static Command[] keys(int count) {
		return IntStream.range(0, count)
			.mapToObj((key) -> new KeyCommand(KeyOutcome.SKIP, PARTITION, key, 90 + key, 90 + key, 7, 8).command(NOW,
					"ann", "Paused accounts"))
			.toArray(Command[]::new);
	}

	private static Command tenant(Command.Action action, String argument) {
		return new TenantCommand(action, "acme", argument).command(NOW, NOW.plusSeconds(60), "ann", "Pause for INC-7");
	}

	private static StoredText<List<Command>> sample(String name, Command... commands) {
		return new StoredText<>("command: " + name, List.of(commands),
				() -> CommandMetadata.emptyOf("billing").with(List.of(commands)).text(false),
				(text) -> CommandMetadata.of(new OffsetAndMetadata(0, text)).commands());
	}

}
