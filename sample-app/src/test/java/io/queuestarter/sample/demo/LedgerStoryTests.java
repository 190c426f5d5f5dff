package io.queuestarter.sample.demo;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.http.MediaType;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.ActiveProfiles;
import org.springframework.test.context.bean.override.convention.TestBean;
import org.springframework.web.client.RestClient;
import tools.jackson.databind.JsonNode;

import io.queuestarter.QueueMonitor;
import io.queuestarter.sample.demo.LedgerQueues.Booked;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Follows the advice on the console. Only counts are judged here; the story judges how
 * many entries may wait.
 */
@Tag("slow")
@SpringBootTest(webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
		properties = { "demo.rate=200", "demo.tick=500ms", "demo.patience=2m" })
@ActiveProfiles({ "demo", "ledger" })
@DirtiesContext
class LedgerStoryTests {

	private static final ByteArrayOutputStream PRINTED = new ByteArrayOutputStream();

	private final RestClient http = RestClient.create();

	@TestBean
	private Console console;

	@Autowired
	private LedgerQueues queues;

	private Future<?> exercise;

	static Console console() {
		return new Console(new PrintStream(PRINTED, true, StandardCharsets.UTF_8));
	}

	@Test
	void operatorFreesOneStuckAccountAfterTheOther(@Autowired LedgerStory story, @Autowired LedgerExercise exercise,
			@Autowired QueueMonitor monitor) throws InterruptedException {
		LedgerStory.Ending ending = story.tell();

		assertThat(booked(LedgerQueues.IMPORTING)).isEqualTo(new Booked(30_000, 30_000, 0));
		assertThat(booked(ending.bad().account()).count()).isZero();
		await().atMost(Duration.ofMinutes(2)).until(() -> booked("account-0").equals(new Booked(5, 5, 0)));
		assertThat(this.queues.of(LedgerQueues.PLAIN).of("account-0").count()).isZero();
		try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
			this.exercise = thread.submit((Callable<Void>) () -> {
				exercise.repeat(ending.bad());
				return null;
			});
			try {
				free("account-7", "skip");
				free("account-8", "dead-letter");
			}
			finally {
				this.exercise.cancel(true);
			}
		}
		assertThat(monitor.find(LedgerQueues.DEFERRING).orElseThrow().deadLettered()).isOne();
	}

	@Test
	void onlyThisHostReachesThePage(@Value("${server.address}") String address) {
		assertThat(address).isEqualTo("localhost");
	}

	private void free(String account, String action) {
		MatchResult advice = awaitPrinted("free " + account + ".*?Open (\\S+).*?curl (\\S+) --json '(.*?)'");
		assertThat(this.http.get().uri(URI.create(advice.group(1))).retrieve().body(String.class)).contains("<html");
		eventually().untilAsserted(() -> assertThat(keys(advice.group(2))).anySatisfy((key) -> {
			assertThat(key.path("key").asString("")).isEqualTo(account);
			assertThat(key.path("message").asString("")).contains("Unknown currency");
			assertThat(key.path("records").asLong()).isGreaterThan(1);
			assertThat(key.path("actions").valueStream().map(JsonNode::asString)).contains(action);
		}));
		assertThat(printed()).doesNotContain(account + " is free");

		this.http.post()
			.uri(advice.group(2))
			.contentType(MediaType.APPLICATION_JSON)
			.body(advice.group(3).replace("skip", action))
			.retrieve()
			.toBodilessEntity();

		assertThat(awaitPrinted(account + " is free.*?(Entries.*?)\\R").group(1))
			.matches("Entries left out: 1\\. Later entries booked: [1-9]\\d*, all in order\\.");
	}

	private JsonNode keys(String endpoint) {
		return this.http.get().uri(endpoint + "/keys").retrieve().body(JsonNode.class).path("keys");
	}

	private MatchResult awaitPrinted(String regex) {
		Pattern pattern = Pattern.compile(regex, Pattern.DOTALL);
		eventually().untilAsserted(() -> assertThat(printed()).containsPattern(pattern));
		return pattern.matcher(printed()).results().findFirst().orElseThrow();
	}

	private ConditionFactory eventually() {
		return await().atMost(Duration.ofMinutes(2)).failFast(() -> {
			if (this.exercise.isDone()) {
				throw new AssertionError("The exercise has ended", this.exercise.exceptionNow());
			}
		});
	}

	private static String printed() {
		return PRINTED.toString(StandardCharsets.UTF_8);
	}

	private Booked booked(String account) {
		return this.queues.of(LedgerQueues.DEFERRING).of(account);
	}

}
