package io.queuestarter.internal.autoconfigure.startup;

import java.net.URL;
import java.util.EnumSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks at startup that the libraries which the starter calls are new enough. Each
 * constant has the oldest minor version that the BOMs of a supported Spring Boot bring,
 * and a class by which its jar is found. With an older version, a missing method might
 * only show when the first record fails.
 */
public enum LibraryVersion {

	/** Spring Framework. */
	SPRING("spring-core", 6, 2, "org.springframework.core.SpringVersion"),

	/** Spring for Apache Kafka. */
	SPRING_KAFKA("spring-kafka", 3, 3, "org.springframework.kafka.core.ConsumerFactory"),

	/** Kafka's client. */
	KAFKA("kafka-clients", 3, 8, "org.apache.kafka.clients.consumer.Consumer"),

	/** The core of Resilience4j. */
	RESILIENCE4J("resilience4j-core", 2, 2, "io.github.resilience4j.core.Registry"),

	/** Resilience4j's circuit breaker. */
	CIRCUIT_BREAKER("resilience4j-circuitbreaker", 2, 2, "io.github.resilience4j.circuitbreaker.CircuitBreaker"),

	/** Micrometer's meters. */
	MICROMETER("micrometer-core", 1, 14, "io.micrometer.core.instrument.MeterRegistry"),

	/** Micrometer's observations. */
	OBSERVATION("micrometer-observation", 1, 14, "io.micrometer.observation.Observation"),

	/** Project Reactor. */
	REACTOR("reactor-core", 3, 7, "reactor.core.publisher.Mono"),

	/** The logging API. */
	SLF4J("slf4j-api", 2, 0, "org.slf4j.Logger"),

	/** Only called on Spring Boot 3. */
	JACKSON_2("jackson-databind", 2, 18, "com.fasterxml.jackson.databind.ObjectMapper"),

	/** Only called by push queues with a gRPC URL. */
	GRPC("grpc-netty-shaded", 1, 69, "io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder"),

	/** Only called by push queues with an OAuth2 client registration. */
	OAUTH2("spring-security-oauth2-client", 6, 4,
			"org.springframework.security.oauth2.client.OAuth2AuthorizedClientManager");

	private static final Logger LOGGER = LoggerFactory.getLogger(LibraryVersion.class);

	/** Confluent's build 7.8 of the client is Kafka 3.8. */
	private static final int CONFLUENT_MAJOR_OFFSET = 4;

	private final String artifact;

	private final int major;

	private final int minor;

	private final String className;

	LibraryVersion(String artifact, int major, int minor, String className) {
		this.artifact = artifact;
		this.major = major;
		this.minor = minor;
		this.className = className;
	}

	/** Checks the libraries that any queue may call. */
	static void checkCommon(ClassLoader loader, boolean isBoot3) {
		EnumSet.complementOf(EnumSet.of(JACKSON_2, GRPC, OAUTH2)).forEach((library) -> library.check(loader));
		if (isBoot3) {
			JACKSON_2.check(loader);
		}
	}

	String artifact() {
		return this.artifact;
	}

	String oldestLine() {
		return this.major + "." + this.minor;
	}

	/**
	 * Warns if the library is too old. Startup continues, because the application may
	 * never need what is missing. The version is read from the jar's name, because some
	 * manifests have no version, and the manifest of a merged jar has the application's.
	 * Without such a name, the check passes.
	 * @param loader finds the library
	 */
	public void check(ClassLoader loader) {
		URL classUrl = loader.getResource(this.className.replace('.', '/') + ".class");
		Matcher jar = Pattern.compile("/" + this.artifact + "-((\\d{1,6})\\.(\\d{1,6})[^/]*)\\.jar")
			.matcher(String.valueOf(classUrl));
		if (!jar.find()) {
			return;
		}
		int foundMajor = Integer.parseInt(jar.group(2))
				- (jar.group(1).matches(".*-(ccs|ce)") ? CONFLUENT_MAJOR_OFFSET : 0);
		if (foundMajor < this.major || (foundMajor == this.major && Integer.parseInt(jar.group(3)) < this.minor)) {
			LOGGER
				.warn("This application has {} {}, but Queue Starter needs {} or later. A queue may fail with a missing class or method. "
						+ "Raise or remove that version in your build. It may come from an imported BOM; 'mvn help:effective-pom -Dverbose' shows which.",
						this.artifact, jar.group(1), oldestLine());
		}
	}

}
