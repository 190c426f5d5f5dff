package io.queuestarter.docs;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.config.YamlPropertiesFactoryBean;
import org.springframework.context.annotation.Bean;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.stereotype.Component;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.util.ClassUtils;

import io.queuestarter.docs.Examples.Example;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.QueueApp;

/**
 * Runs the code, settings and SQL with which a recipe of the manual begins. Each
 * interface of the code becomes a bean that notes its calls. Topics and groups get other
 * names, because tests share the broker.
 */
final class Recipe implements AutoCloseable {

	private final String prefix = "r" + UUID.randomUUID().toString().substring(0, 8) + "-";

	private final List<String> calls = new CopyOnWriteArrayList<>();

	private final Map<String, Function<Object[], Object>> answers = new HashMap<>();

	private final Map<String, Object> settings = new HashMap<>();

	private final Path folder;

	private String text;

	private List<Class<?>> types;

	private boolean hasEndpoints;

	private QueueApp app;

	Recipe(String name, Path folder, String... topics) throws IOException {
		this.folder = folder;
		this.text = beginningOf(pageOf(name)).replaceAll("(groupId = \"|groupId\\(\"|group: )", "$1" + this.prefix);
		for (String topic : topics) {
			Broker.createTopic(named(topic), 1, Map.of());
			this.text = this.text.replaceAll(
					"(?m)(\"\\[?|topics: |^  |listeners\\.)" + Pattern.quote(topic) + "(?=[\":.\\]]|$)",
					"$1" + named(topic));
		}
	}

	static String pageOf(String name) throws IOException {
		return Files.readString(Examples.ROOT.resolve("src/docs/recipes/" + name + ".md"));
	}

	/** The page up to its first subheading. */
	static String beginningOf(String page) {
		return page.split("\n## ", 2)[0];
	}

	/** The name that a topic or group of the recipe has in this test. */
	String named(String name) {
		return this.prefix + name;
	}

	/** Adds a setting, or replaces that of the recipe. */
	Recipe with(String key, Object value) {
		this.settings.put(key, value);
		return this;
	}

	Recipe withEndpoints() {
		this.hasEndpoints = true;
		return this;
	}

	/** Says what a method of an interface does with its arguments. Others return null. */
	Recipe answering(String method, Function<Object[], Object> answer) {
		this.answers.put(method, answer);
		return this;
	}

	Recipe start() throws IOException {
		String code = blocks("java");
		ClassLoader loader = new URLClassLoader(new URL[] { this.folder.toUri().toURL() }, getClass().getClassLoader());
		if (!code.isEmpty()) {
			Examples.compile(List.of(new Example("recipe", code)), this.folder);
		}
		this.types = Pattern.compile("(?m)^(?:class|record|interface) (\\w+)")
			.matcher(code)
			.results()
			.<Class<?>>map((type) -> ClassUtils.resolveClassName("examples.recipe." + type.group(1), loader))
			.toList();
		boolean hasDatabase = code.matches("(?s).*(JdbcClient|QueueOutbox).*");
		QueueApp.Builder builder = QueueApp
			.of(Stream
				.concat(components(),
						hasDatabase ? Stream.of(Database.Beans.class, Transactions.class) : Stream.empty())
				.toArray(Class<?>[]::new))
			.prepare((context) -> {
				context.setClassLoader(loader);
				this.types.stream()
					.filter(Class::isInterface)
					.forEach((type) -> context.getBeanFactory()
						.registerSingleton(type.getSimpleName(), notingCalls(type)));
			});
		if (hasDatabase) {
			builder.with("url", createDatabase());
		}
		if (this.hasEndpoints) {
			Checkout.exposed(builder);
		}
		YamlPropertiesFactoryBean yaml = new YamlPropertiesFactoryBean();
		yaml.setResources(new ByteArrayResource(Broker.bytes(blocks("yaml"))));
		yaml.getObject().forEach((key, value) -> builder.with(key.toString(), value));
		this.settings.forEach(builder::with);
		this.app = builder.start();
		return this;
	}

	private String blocks(String language) {
		return Examples.BLOCK.matcher(this.text)
			.results()
			.filter((block) -> block.group(2).equals(language))
			.map((block) -> block.group(3))
			.collect(Collectors.joining());
	}

	private Stream<Class<?>> components() {
		return this.types.stream().filter((type) -> type.isAnnotationPresent(Component.class));
	}

	private String createDatabase() {
		String url = Database.h2() + ";MODE=PostgreSQL";
		new JdbcTemplate(new DriverManagerDataSource(url)).execute(blocks("sql"));
		return url;
	}

	private Object notingCalls(Class<?> type) {
		return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] { type }, (proxy, method, arguments) -> {
			if (method.getDeclaringClass() == Object.class) {
				return method.invoke(type, arguments);
			}
			this.calls.add(method.getName() + Arrays.toString(arguments));
			return this.answers.getOrDefault(method.getName(), (unused) -> null).apply(arguments);
		});
	}

	/** Sends JSON with single quotes. Names and values of headers take turns. */
	void send(String topic, @Nullable String key, @Nullable String json, String... headers) {
		Broker.send(record(topic, key, json, Duration.ZERO, headers));
	}

	ProducerRecord<byte[], byte[]> record(String topic, @Nullable String key, @Nullable String json, Duration age,
			String... headers) {
		ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(named(topic), 0,
				Instant.now().minus(age).toEpochMilli(), Broker.bytes(key),
				Broker.bytes((json != null) ? json.replace('\'', '"') : null));
		for (int index = 0; index < headers.length; index += 2) {
			record.headers().add(headers[index], Broker.bytes(headers[index + 1]));
		}
		return record;
	}

	/** Calls a method of the recipe's component. */
	Object call(String method, Object... arguments) {
		return ReflectionTestUtils.invokeMethod(this.app.bean(components().findFirst().orElseThrow()), method,
				arguments);
	}

	/** Creates a Java record of the recipe. */
	Object create(String type, Object... components) {
		return BeanUtils.instantiateClass(this.types.stream()
			.filter((each) -> each.getSimpleName().equals(type))
			.findFirst()
			.orElseThrow()
			.getDeclaredConstructors()[0], components);
	}

	/** The calls so far, such as {@code charge[Trip[card=visa, cents=5]]}. */
	List<String> calls() {
		return List.copyOf(this.calls);
	}

	List<String> awaitCalls(int count) {
		return QueueApp.eventually().until(this::calls, (all) -> all.size() >= count);
	}

	void awaitCommit(String group, String topic, long offset) {
		QueueApp.eventually().until(() -> Broker.committedOffset(named(group), named(topic), 0) == offset);
	}

	List<ConsumerRecord<byte[], byte[]>> awaitRecords(String topic, int count) {
		return QueueApp.eventually().until(() -> Broker.records(named(topic)), (all) -> all.size() >= count);
	}

	JdbcClient db() {
		return this.app.bean(JdbcClient.class);
	}

	QueueApp app() {
		return this.app;
	}

	@Override
	public void close() {
		if (this.app != null) {
			this.app.close();
		}
	}

	@EnableTransactionManagement
	static class Transactions {

		@Bean
		static JdbcClient db(DataSource database) {
			return JdbcClient.create(database);
		}

	}

}
