package io.queuestarter.docs;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The Java examples of README and manual, each compiled into a package of its own.
 */
final class Examples {

	static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

	/** A block may begin with a comment such as this, if it needs another library. */
	private static final String NOT_OURS = "<!-- needs another library -->";

	static final Pattern BLOCK = Pattern.compile("(?s)(" + NOT_OURS + "\\n)?```(\\w*)\\n(.*?)```");

	private static final Pattern TYPE = Pattern.compile("(?m)^(public class|class|record|interface) ");

	private static final Pattern MEMBER = Pattern.compile("(?m)^(@|static |CompletableFuture<)");

	private static final String IMPORTS = """
			import java.nio.ByteBuffer;
			import java.nio.charset.StandardCharsets;
			import java.time.*;
			import java.util.*;
			import java.util.concurrent.CompletableFuture;
			import io.queuestarter.*;
			import io.queuestarter.docs.Shop;
			import io.queuestarter.docs.Shop.*;
			import io.queuestarter.test.*;
			import org.apache.kafka.clients.consumer.ConsumerRecord;
			import org.apache.kafka.clients.producer.ProducerRecord;
			import org.springframework.messaging.handler.annotation.Header;
			import org.jspecify.annotations.Nullable;
			import org.junit.jupiter.api.Test;
			import org.springframework.beans.factory.annotation.Autowired;
			import org.springframework.boot.ApplicationRunner;
			import org.springframework.boot.SpringApplication;
			import org.springframework.boot.actuate.endpoint.web.WebServerNamespace;
			import org.springframework.boot.security.autoconfigure.actuate.web.servlet.EndpointRequest;
			import org.springframework.context.annotation.Bean;
			import org.springframework.beans.factory.annotation.Value;
			import org.springframework.web.client.*;
			import org.springframework.http.*;
			import org.springframework.http.client.JdkClientHttpRequestFactory;
			import org.springframework.jdbc.core.simple.JdbcClient;
			import org.springframework.kafka.annotation.*;
			import org.springframework.kafka.core.KafkaTemplate;
			import org.springframework.kafka.listener.*;
			import org.springframework.kafka.listener.adapter.RecordFilterStrategy;
			import org.springframework.kafka.support.*;
			import org.springframework.security.config.Customizer;
			import org.springframework.security.config.annotation.web.builders.HttpSecurity;
			import org.springframework.security.web.SecurityFilterChain;
			import org.springframework.security.web.csrf.*;
			import org.springframework.security.web.util.matcher.*;
			import org.springframework.stereotype.Component;
			import org.springframework.transaction.annotation.Transactional;
			import org.springframework.util.backoff.FixedBackOff;
			import static org.assertj.core.api.Assertions.*;
			import static org.mockito.ArgumentMatchers.any;
			import static org.mockito.BDDMockito.*;
			""";

	private Examples() {
	}

	static List<Path> pages() throws IOException {
		try (Stream<Path> manual = Files.walk(ROOT.resolve("src/docs"))) {
			return Stream
				.concat(Stream.of("README.md", "CONTRIBUTING.md", "SECURITY.md", "CHANGELOG.md", "src/README.md")
					.map(ROOT::resolve), manual.filter((file) -> file.toString().endsWith(".md")))
				.sorted()
				.toList();
		}
	}

	/** All examples, except those that begin a recipe, which {@link Recipe} runs. */
	static List<Example> withoutRecipes() throws IOException {
		return in((page, text) -> page.getParent().endsWith("recipes")
				? text.substring(Recipe.beginningOf(text).length()) : text);
	}

	private static List<Example> in(BiFunction<Path, String, String> part) throws IOException {
		List<Example> examples = new ArrayList<>();
		for (Path page : pages()) {
			Matcher block = BLOCK.matcher(part.apply(page, Files.readString(page)));
			while (block.find()) {
				// Whole files belong to "Get started", which .ci/quick-start follows.
				if (block.group(2).equals("java") && block.group(1) == null && !block.group(3).startsWith("package ")) {
					examples.add(new Example(page.getFileName().toString().replaceAll("\\W", "_") + examples.size(),
							block.group(3).replace("{ ... }", "{ }")));
				}
			}
		}
		return examples;
	}

	static List<Example> compile(Path folder) throws IOException {
		return compile(in((page, text) -> text), folder);
	}

	static List<Example> compile(List<Example> examples, Path folder) {
		DiagnosticCollector<JavaFileObject> problems = new DiagnosticCollector<>();
		ToolProvider.getSystemJavaCompiler()
			.getTask(null, null, problems,
					List.of("-proc:none", "-parameters", "-d", folder.toString(), "-classpath",
							System.getProperty("java.class.path")),
					null, examples.stream().map((example) -> new Unit(example.name(), example.source())).toList())
			.call();
		assertThat(problems.getDiagnostics()).filteredOn((problem) -> problem.getKind() == Diagnostic.Kind.ERROR)
			.isEmpty();
		return examples;
	}

	/** One block: types, members of a bean, or statements. */
	record Example(String name, String code) {

		boolean isStatements() {
			return !TYPE.matcher(this.code).find() && !MEMBER.matcher(this.code).find();
		}

		private String source() {
			String start = "package examples." + this.name + ";\n" + IMPORTS;
			if (this.code.contains("@QueueTest")) {
				return start + this.code
						+ "@org.springframework.boot.SpringBootConfiguration class Application extends BillingApplication {}";
			}
			if (TYPE.matcher(this.code).find()) {
				return start + this.code;
			}
			String type = start + "class Example extends Shop ";
			return isStatements() ? type + "implements Runnable { public void run() {\n" + this.code + "}}"
					: type + "{\n" + this.code + "}";
		}

	}

	private static final class Unit extends SimpleJavaFileObject {

		private final String code;

		Unit(String name, String code) {
			super(URI.create("string:///examples/" + name + "/Example.java"), Kind.SOURCE);
			this.code = code;
		}

		@Override
		public CharSequence getCharContent(boolean ignoreEncodingErrors) {
			return this.code;
		}

		/** Types of an example need no file of their name. */
		@Override
		public boolean isNameCompatible(String simpleName, Kind kind) {
			return kind == Kind.SOURCE;
		}

	}

}
