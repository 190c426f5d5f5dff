package io.queuestarter;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

import ch.qos.logback.classic.Level;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.LogLines;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Spring Boot's developer tools restart an application in the same process, and load its
 * own classes anew. The starter stays loaded.
 */
@Tag("broker")
class DevtoolsRestartTests {

	@Test
	void queueWorksAfterEachRestartAndLeavesNothingBehind() throws Exception {
		String topic = Broker.newTopic("restarted", 1);
		Broker.createTopic(topic + "-dlq", 1, Map.of());
		ClassLoader before = Thread.currentThread().getContextClassLoader();
		try (LogLines lines = LogLines.of("ROOT", Level.WARN)) {
			for (int start = 1; start <= 3; start++) {
				Method main = new Restarted().loadClass(Application.class.getName()).getMethod("start", String.class);
				int records = start;
				try (AutoCloseable app = (AutoCloseable) main.invoke(null, topic)) {
					Broker.send(topic, null, "{\"amount\":" + start + "}");
					QueueApp.eventually().until(() -> Handled.CHARGES.size() == records);
					assertThat(members(topic)).isOne();
				}
				assertThat(members(topic)).isZero();
			}

			assertThat(Handled.CHARGES).containsExactly("Charge[amount=1]", "Charge[amount=2]", "Charge[amount=3]");
			assertThat(lines.textsFrom(Level.WARN))
				.noneMatch((line) -> line.contains("MBean") || line.contains("queue"));
		}
		finally {
			Thread.currentThread().setContextClassLoader(before);
		}
	}

	private static int members(String group) {
		ConsumerGroupDescription description = Broker.await(Broker.admin().describeConsumerGroups(List.of(group)).all())
			.get(group);
		return (description != null) ? description.members().size() : 0;
	}

	/** Loads the classes of the application itself, the others as before. */
	private static final class Restarted extends ClassLoader {

		Restarted() {
			super(DevtoolsRestartTests.class.getClassLoader());
		}

		@Override
		protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
			if (!name.startsWith(DevtoolsRestartTests.class.getName()) || name.equals(Handled.class.getName())) {
				return super.loadClass(name, resolve);
			}
			synchronized (getClassLoadingLock(name)) {
				Class<?> loaded = findLoadedClass(name);
				return (loaded != null) ? loaded : define(name);
			}
		}

		private Class<?> define(String name) throws ClassNotFoundException {
			try (InputStream in = getResourceAsStream(name.replace('.', '/') + ".class")) {
				if (in == null) {
					throw new ClassNotFoundException(name);
				}
				byte[] bytes = in.readAllBytes();
				return defineClass(name, bytes, 0, bytes.length);
			}
			catch (IOException ex) {
				throw new UncheckedIOException(ex);
			}
		}

	}

	/** Loaded once, unlike the application. */
	public static final class Handled {

		/** What was charged, by all of its starts. */
		public static final Queue<String> CHARGES = new ConcurrentLinkedQueue<>();

		private Handled() {
		}

	}

	/** The application, with its payload. */
	public static class Application {

		/** Starts it. */
		public static AutoCloseable start(String topic) {
			Thread.currentThread().setContextClassLoader(Application.class.getClassLoader());
			return QueueApp.of(Application.class).with("topic", topic).start();
		}

		@QueueListener(id = "restarted", topics = "${topic}", groupId = "${topic}")
		public void handle(Charge charge) {
			Handled.CHARGES.add(charge.toString());
		}

		/** A payload. */
		public record Charge(int amount) {

		}

	}

}
