package io.queuestarter.pairwise;

import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.http.HttpStatus;
import org.springframework.web.client.HttpClientErrorException;
import org.springframework.web.client.HttpServerErrorException;

import io.queuestarter.QueueBatchException;
import io.queuestarter.QueueBusyException;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.testkit.Cases;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A search index that is busy or down gets its bulks again, and not a request for each
 * document.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class BulkTests {

	private static final long MINUTE = 60_000;

	private static final int SIZE = 100;

	/** The size of each request. */
	private final List<Integer> requests = new ArrayList<>();

	private final List<Trip> stored = new ArrayList<>();

	private World world;

	@ParameterizedTest
	@Cases(value = { "429, plain", "503, plain", "busy, keys", "executor, plain", "connection, partition",
			"all named, plain", "429, tenants", "503, lanes" },
			variants = { "429, keys", "429, partition", "503, keys", "busy, plain", "executor, keys", "all named, keys",
					"connection, plain", "429, lanes", "503, tenants", "busy, tenants", "503, circuit keys",
					"429, circuit keys" })
	void twoFailedBulksAreSentAgainAsBulks(String answer, String feature) {
		start(feature, answer, (bulk) -> this.requests.size() <= 2);

		send(2 * SIZE);
		finish(MINUTE);

		assertThat(this.requests).containsExactly(SIZE, SIZE, SIZE, SIZE);
	}

	@ParameterizedTest
	@Cases(value = { "503, 2, keys", "429, 20, plain" },
			variants = { "503, 2, plain", "busy, 20, keys", "executor, 20, plain", "all named, 20, plain" })
	void onlyBulkStaysTogether(String answer, int failures, String feature) {
		start(feature, answer, (bulk) -> this.requests.size() <= failures);

		send(SIZE);
		finish(2 * MINUTE);

		assertThat(this.requests).hasSize(failures + 1).containsOnly(SIZE);
	}

	/** In a pause, one record a second tries the service. */
	@ParameterizedTest
	@Cases(value = { "503, plain, 1", "connection, keys, 10", "503, small window, 10", "429, tenants, 4" },
			variants = { "503, plain, 30", "429, plain, 30", "busy, keys, 10", "503, partition, 10", "503, tenants, 10",
					"503, lanes, 10", "503, circuit keys, 10", "429, circuit keys, 10", "all named, plain, 10",
					"executor, plain, 10", "busy, small window, 10" })
	void recordsComeBackInBulksAfterALongOutage(String answer, String feature, int bulks) {
		start(feature, answer, (bulk) -> !this.world.down.isEmpty());
		// The rules must know why records wait.
		this.world.down.add("a");
		this.world.later(MINUTE, this.world.down::clear);
		send(bulks * SIZE);

		this.world.runUntil(2 * MINUTE, this.world.down::isEmpty);
		int failed = this.requests.size();
		finish(MINUTE);

		assertThat(failed).as("requests in the outage, of %s", this.requests).isLessThan(75);
		assertThat(this.requests.size() - failed).as("requests after it, of %s", this.requests)
			.isLessThanOrEqualTo(bulks + 5);
	}

	@ParameterizedTest
	@Cases(value = { "503, plain, false", "503, keys, true", "429, plain, true" },
			variants = { "503, plain, true", "503, keys, false", "503, tenants, true", "503, tenants, false" })
	void recordThatLooksLikeAnOutageHoldsItsNeighboursForSeconds(String answer, String feature, boolean hasTraffic) {
		start(feature, answer, (bulk) -> bulk.contains(this.world.trips.get(SIZE - 1)));
		List<Trip> bulk = send(SIZE);

		for (int round = 0; round < (answer.equals("429") ? 40 : 16); round++) {
			this.world.run(500);
			if (hasTraffic) {
				this.world.send(3, (trip, number) -> trip.key = "other");
			}
		}

		assertThat(this.stored).containsAll(bulk.subList(0, SIZE - 1)).doesNotContain(bulk.getLast());
	}

	@Test
	void bulksThatAllHaveABadRecordCauseOnePause() {
		start("plain", "503", (bulk) -> bulk.stream().anyMatch((trip) -> trip.offset % 50 == 7));

		send(10 * SIZE);
		this.world.run(10_000);

		assertThat(this.stored).hasSize(980);
	}

	@ParameterizedTest
	@ValueSource(strings = { "bug", "read timeout" })
	void otherFailuresSplitAtOnce(String answer) {
		start("plain", answer, (bulk) -> this.requests.size() == 1);

		send(SIZE);
		finish(MINUTE);

		assertThat(this.requests).hasSize(1 + SIZE);
	}

	@ParameterizedTest
	@ValueSource(strings = { "plain", "partition" })
	void skippedRecordsDoNotHoldTheirBulk(String feature) {
		start(feature, "busy", (bulk) -> this.requests.size() == 1);
		List<Trip> bulk = send(SIZE);
		this.world.runUntil(MINUTE, () -> !this.requests.isEmpty());

		for (Trip skipped : List.of(bulk.get(0), bulk.get(50))) {
			this.world.operator.command(Command.Action.SKIP, skipped);
			// The rules know no other end of a record than a success and a dead letter.
			skipped.processed = this.world.millis();
		}
		this.world.run(10_000);

		assertThat(this.requests).containsExactly(SIZE, SIZE - 2);
	}

	@Test
	void supersededRecordsDoNotHoldTheirBulk() {
		start("latest", "busy", (bulk) -> this.requests.size() == 1);
		this.world.send(SIZE, (trip, number) -> trip.key = "document" + number);
		this.world.runUntil(MINUTE, () -> !this.requests.isEmpty());

		this.world.send(2, (trip, number) -> trip.key = "document" + 50 * number);
		this.world.finish(10_000);

		assertThat(this.stored).hasSize(SIZE);
		assertThat(this.requests).hasSizeLessThanOrEqualTo(3);
	}

	private void start(String feature, String answer, Predicate<List<Trip>> fails) {
		Setup setup = new Setup().withBatches(SIZE);
		Setup chosen = switch (feature) {
			case "keys" -> setup.with("ordering", "key");
			case "partition", "latest" -> setup.with("ordering", feature);
			case "tenants" -> setup.with("dispatch.tenant-header", "tenant");
			case "circuit keys" -> setup.with("circuit-breaker.key-header", "tenant");
			case "lanes" -> setup.withLanes();
			case "small window" -> setup.with("ledger.capacity", 3 * SIZE);
			default -> setup;
		};
		this.world = chosen.start();
		this.world.bulkFailure = (bulk) -> {
			this.requests.add(bulk.size());
			if (fails.test(bulk)) {
				if (answer.equals("429") || answer.equals("busy")) {
					// For the rules only: the tenant may now have a limit.
					this.world.busyUntil.put("a", this.world.millis());
				}
				return exception(answer, bulk.size());
			}
			this.stored.addAll(bulk);
			return null;
		};
	}

	/** Each bulk has its own keys, with five versions of each. */
	private List<Trip> send(int count) {
		return this.world.send(count, (trip, number) -> {
			trip.key = "document" + number / 5;
			trip.millis = 0;
		});
	}

	private void finish(long mostMillis) {
		this.world.finish(mostMillis);
		assertThat(this.stored).hasSameSizeAs(this.world.trips).doesNotHaveDuplicates();
		if (this.world.settings.properties().isOrdered()) {
			assertThat(this.stored.stream().collect(Collectors.groupingBy((trip) -> trip.key)).values())
				.allSatisfy((versions) -> assertThat(versions).extracting((trip) -> trip.offset).isSorted());
		}
	}

	private static Exception exception(String answer, int size) {
		return switch (answer) {
			case "429" -> new HttpClientErrorException(HttpStatus.TOO_MANY_REQUESTS);
			case "503" -> new HttpServerErrorException(HttpStatus.SERVICE_UNAVAILABLE);
			case "connection" -> new ConnectException("Connection refused");
			case "read timeout" -> new SocketTimeoutException("Read timed out");
			case "busy" -> new QueueBusyException(Duration.ofSeconds(3), null);
			case "executor" -> new RejectedExecutionException();
			case "all named" -> {
				Exception ofEach = exception("429", size);
				yield new QueueBatchException(IntStream.range(0, size)
					.boxed()
					.collect(Collectors.toMap((index) -> index, (index) -> ofEach)));
			}
			default -> new IllegalStateException(answer);
		};
	}

}
