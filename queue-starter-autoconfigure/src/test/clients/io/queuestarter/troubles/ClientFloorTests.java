package io.queuestarter.troubles;

import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Updates;
import io.github.resilience4j.ratelimiter.RateLimiter;
import io.github.resilience4j.ratelimiter.RateLimiterConfig;
import org.bson.Document;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.util.function.ThrowingConsumer;
import redis.clients.jedis.Jedis;

import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.ServerProcess;

/**
 * The whole table of {@link FloorTests}, with the rows that need large clients and
 * servers. Here, {@code WebClient} uses Reactor Netty.
 */
class ClientFloorTests {

	static Stream<Row> rows() {
		return Stream.concat(Stream.of(new Row("DynamoDB throttles", 400, false, ClientFloorTests::throttledTable),
				new Row("a mail server takes ten connections", 400, false,
						(scene) -> Clients.mail(new MailServer(new Semaphore(10), "250 OK").start(scene))),
				new Row("MongoDB reports write conflicts", 400, false, ClientFloorTests::writeConflicts),
				// The SDK's own retries would outlast this short outage.
				new Row("the AWS SDK gets status 503", 100, false,
						(scene) -> Clients.dynamoDb(scene,
								scene.failingHttp((exchange) -> Scene.answer(exchange, 503, "{}")), false)),
				new Row("Redis is read-only for Lettuce", 100, false, ClientFloorTests::lettuce),
				new Row("Redis is read-only for Jedis", 100, false, ClientFloorTests::jedis)), Rows.all());
	}

	@ParameterizedTest
	@MethodSource("rows")
	void queueFinishesNoFewerRecordsThanAPlainListener(Row row) throws Exception {
		Floor.check(row);
	}

	private static ThrowingConsumer<Integer> throttledTable(Scene scene) throws IOException {
		RateLimiter capacity = RateLimiter.of("table",
				RateLimiterConfig.custom()
					.limitForPeriod(2)
					.limitRefreshPeriod(Duration.ofMillis(100))
					.timeoutDuration(Duration.ZERO)
					.build());
		URI server = scene.http((exchange) -> {
			boolean hasRoom = capacity.acquirePermission();
			Scene.answer(exchange, hasRoom ? 200 : 400,
					hasRoom ? "{}" : "{\"__type\":\"ProvisionedThroughputExceededException\"}");
		});
		return Clients.dynamoDb(scene, server, true);
	}

	/** Transactions update five accounts. */
	private static ThrowingConsumer<Integer> writeConflicts(Scene scene) {
		String address = Scene.HOST + ":" + scene.closing(ServerProcess.mongoDb()).port();
		MongoClient client = scene.closing(MongoClients.create("mongodb://" + address + "/?directConnection=true"));
		client.getDatabase("admin")
			.runCommand(
					Document.parse("{replSetInitiate: {_id: 'test', members: [{_id: 0, host: '" + address + "'}]}}"));
		QueueApp.eventually()
			.until(() -> client.getDatabase("admin")
				.runCommand(new Document("hello", 1))
				.getBoolean("isWritablePrimary"));
		MongoCollection<Document> accounts = client.getDatabase("shop").getCollection("accounts");
		accounts.insertMany(IntStream.range(0, 5).mapToObj((id) -> new Document("_id", id)).toList());
		return (number) -> {
			try (ClientSession session = client.startSession()) {
				session.startTransaction();
				accounts.updateOne(session, new Document("_id", number % 5), Updates.inc("balance", 1));
				Scene.work(Duration.ofMillis(20));
				session.commitTransaction();
			}
		};
	}

	private static ThrowingConsumer<Integer> lettuce(Scene scene) throws IOException {
		LettuceConnectionFactory connections = new LettuceConnectionFactory(Scene.HOST, readOnlyRedis(scene));
		connections.start();
		scene.closing(connections::destroy);
		StringRedisTemplate redis = new StringRedisTemplate(connections);
		redis.hasKey("connected");
		return (number) -> redis.opsForValue().set("order" + number, "paid");
	}

	private static ThrowingConsumer<Integer> jedis(Scene scene) throws IOException {
		int port = readOnlyRedis(scene);
		return (number) -> {
			try (Jedis redis = new Jedis(Scene.HOST, port)) {
				redis.set("order" + number, "paid");
			}
		};
	}

	/** A replica whose primary is down, and that is promoted after a while. */
	private static int readOnlyRedis(Scene scene) throws IOException {
		int port = scene.closing(ServerProcess.redis()).port();
		Jedis admin = scene.closing(new Jedis(Scene.HOST, port));
		admin.replicaof(Scene.HOST, scene.refusingPort());
		scene.after(Scene.WHILE).thenRun(admin::replicaofNoOne);
		return port;
	}

}
