package io.queuestarter.testkit;

import java.util.regex.Pattern;
import java.util.stream.Collectors;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.context.annotation.ImportCandidates;

/**
 * Values for {@code spring.autoconfigure.exclude} in the web applications of tests. The
 * patterns fit each Spring Boot line.
 */
final class UnusedConfigurations {

	static final String SECURITY = matching("\\.security\\.");

	/** A database, and endpoints and meters that are not about queues. */
	static final String EXTRAS = matching(
			"\\.(aop|jdbc|transaction|persistence|dao|sql|info|logging|sbom|startup|scheduling|management|beans|condition)\\.",
			"\\.(Jvm|System|Logback|Log4J2|Ssl|TaskExecutor|Tomcat|Kafka)Metrics",
			"Mappings|HttpExchanges|Multipart|DiskSpace|SslHealth|(WebMvc|ScheduledTasks)Observation");

	private UnusedConfigurations() {
	}

	private static String matching(String... patterns) {
		return ImportCandidates.load(AutoConfiguration.class, null)
			.getCandidates()
			.stream()
			.filter((name) -> name.startsWith("org.springframework."))
			.filter(Pattern.compile(String.join("|", patterns)).asPredicate())
			.collect(Collectors.joining(","));
	}

}
