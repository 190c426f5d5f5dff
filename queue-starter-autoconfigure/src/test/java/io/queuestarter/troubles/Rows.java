package io.queuestarter.troubles;

import java.io.IOException;
import java.net.URI;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

import com.sun.net.httpserver.HttpExchange;
import org.springframework.http.client.SimpleClientHttpRequestFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.Assert;
import org.springframework.util.function.ThrowingConsumer;
import org.springframework.web.client.RestClient;
import org.springframework.web.reactive.function.client.WebClient;

/**
 * The troubles that need no large client library. {@code ClientFloorTests} adds the
 * others.
 */
final class Rows {

	static final List<Row> OF_EACH_RUN = List.of(
			new Row("WebClient gets status 522", 100, false,
					(scene) -> webClient(scene.failingHttp((exchange) -> Scene.answer(exchange, 522, "{}")))),
			new Row("the sender's transaction commits late", 20, true, Rows::lateCommit));

	static final List<Row> VARIANTS = List.of(
			new Row("WebClient's response breaks off", 100, false,
					(scene) -> webClient(scene.failingHttp(Rows::breakOff))),
			new Row("a runner fills a cache", 150, true, Rows::coldCache),
			new Row("the only provider is down", 100, false, (scene) -> providerDown(scene, 1)),
			new Row("one of two providers is down", 200, false, (scene) -> providerDown(scene, 2)));

	private Rows() {
	}

	static Stream<Row> all() {
		return Stream.concat(OF_EACH_RUN.stream(), VARIANTS.stream());
	}

	private static ThrowingConsumer<Integer> webClient(URI server) {
		WebClient client = WebClient.create(server.toString());
		return (number) -> client.post().retrieve().bodyToMono(String.class).block();
	}

	private static void breakOff(HttpExchange exchange) throws IOException {
		exchange.sendResponseHeaders(200, 1000);
		exchange.getResponseBody().write('{');
		exchange.getResponseBody().flush();
		Scene.work(Duration.ofMillis(20));
		throw new IOException("The server hangs up");
	}

	private static ThrowingConsumer<Integer> providerDown(Scene scene, int providers) throws IOException {
		URI down = URI.create("http://" + Scene.HOST + ":" + scene.refusingPort());
		URI up = scene.http((exchange) -> Scene.answer(exchange, 200, "{}"));
		CompletableFuture<Void> end = scene.after(Scene.WHILE);
		RestClient client = RestClient.builder().requestFactory(new SimpleClientHttpRequestFactory()).build();
		return (number) -> client.get()
			.uri((number % providers == 0 && !end.isDone()) ? down : up)
			.retrieve()
			.toBodilessEntity();
	}

	private static ThrowingConsumer<Integer> lateCommit(Scene scene) throws SQLException {
		DriverManagerDataSource database = new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID());
		Connection sender = scene.closing(database.getConnection());
		JdbcTemplate jdbc = new JdbcTemplate(database);
		jdbc.execute("create table orders (id int primary key)");
		sender.setAutoCommit(false);
		sender.createStatement().execute("insert into orders select x from system_range(0, 19)");
		scene.after(Duration.ofMillis(400)).thenAccept(ThrowingConsumer.of((none) -> sender.commit()));
		return (number) -> jdbc.queryForObject("select id from orders where id = ?", Integer.class, number);
	}

	private static ThrowingConsumer<Integer> coldCache(Scene scene) {
		AtomicBoolean isFilled = new AtomicBoolean();
		scene.runner = (arguments) -> {
			Scene.work(Scene.WHILE);
			isFilled.set(true);
		};
		return (number) -> Assert.state(isFilled.get(), "No such price");
	}

}
