package io.queuestarter.test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.test.context.TestContextManager;

import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What one passing {@link QueueTest} prints, up to the end of its JVM.
 */
@Tag("slow")
class QueueTestOutputTests {

	@Test
	@Variant(of = "QueueTestTests#recordIsProcessed")
	void outputIsShortAndHasNoError(@TempDir Path folder) throws IOException {
		Path logging = Files.writeString(folder.resolve("logback.xml"), """
				<configuration>
					<include resource="org/springframework/boot/logging/logback/defaults.xml" />
					<include resource="org/springframework/boot/logging/logback/console-appender.xml" />
					<root level="INFO"><appender-ref ref="CONSOLE" /></root>
				</configuration>
				""");

		try (ChildJvm jvm = ChildJvm.start(Passing.class, folder.resolve("output"), List.of(logging.toString()))) {
			RigService.patiently().atMost(Duration.ofMinutes(5)).until(() -> !jvm.isAlive());

			assertThat(jvm.output()).contains("PASSED", "Cluster ID").doesNotContain(" ERROR ", "NoSuchFileException");
			assertThat(jvm.output().lines()).hasSizeLessThan(300);
		}
	}

	@QueueTest(classes = QueueTestTests.Application.class,
			properties = "logging.level.org.apache.kafka.clients.Metadata=info")
	public static class Passing {

		@Autowired
		QueueTester queues;

		public static void main(String[] arguments) throws Exception {
			ChildJvm.endWithParent();
			System.setProperty("logging.config", arguments[0]);
			Passing test = new Passing();
			new TestContextManager(Passing.class).prepareTestInstance(test);
			test.queues.send("billing", new QueueTestTests.Trip("visa")).awaitProcessed();
			System.out.println("PASSED");
			System.exit(0);
		}

	}

}
