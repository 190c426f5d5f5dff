package io.queuestarter.test;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import org.junit.jupiter.api.Test;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * A handler that asks for more time.
 */
class LongJobTests {

	private final Exports exports = new Exports();

	@Test
	void attemptLastsAsLongAsItsHandlerAsksUpToAnHour() {
		try (QueueSimulator queue = QueueSimulator.of(this.exports)) {
			queue.send("exports", "year");
			QueueContext context = this.exports.attempts.get(0);

			for (int minutes = 0; minutes < 50; minutes += 10) {
				assertThat(context.extend(Duration.ofMinutes(11))).isTrue();
				queue.advance(Duration.ofMinutes(10));
			}
			assertThat(context.extend(Duration.ofDays(1_000_000))).isFalse();
			queue.advance(Duration.ofMinutes(9));
			assertThat(context.isCancelled()).isFalse();
			queue.advance(Duration.ofSeconds(62));

			assertThat(context.isCancelled()).isTrue();
			assertThat(context.extend(Duration.ofSeconds(1))).isFalse();
			assertThat(this.exports.attempts).hasSize(2);
			assertThat(this.exports.attempts.get(1).remaining()).isLessThanOrEqualTo(Duration.ofSeconds(30));
		}
	}

	@Test
	void deadlineNeverMovesBack() {
		try (QueueSimulator queue = QueueSimulator.of(this.exports)) {
			queue.send("exports", "day");
			QueueContext context = this.exports.attempts.get(0);
			Instant deadline = context.deadline();

			assertThat(context.extend(Duration.ofSeconds(1))).isTrue();

			assertThat(context.deadline()).isEqualTo(deadline);
			assertThatIllegalArgumentException().isThrownBy(() -> context.extend(Duration.ofSeconds(-1)));
		}
	}

	static class Exports {

		final List<QueueContext> attempts = new ArrayList<>();

		@QueueListener(id = "exports", topics = "exports", groupId = "exports")
		CompletableFuture<Void> export(String period, QueueContext context) {
			this.attempts.add(context);
			return new CompletableFuture<>();
		}

	}

}
