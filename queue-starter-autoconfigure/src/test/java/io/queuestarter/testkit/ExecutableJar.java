package io.queuestarter.testkit;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;

import org.springframework.boot.loader.tools.Library;
import org.springframework.boot.loader.tools.LibraryScope;
import org.springframework.boot.loader.tools.Repackager;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Packages a service of the tests for {@code java -jar}, as Spring Boot's plugin does.
 */
public final class ExecutableJar {

	private static final Pattern PORT = Pattern.compile("Tomcat started on port (\\d+) ");

	private ExecutableJar() {
	}

	/**
	 * Builds a jar with the package of the main class, the product, and those jars of the
	 * class path whose file name matches {@code library}.
	 */
	public static File build(Class<?> main, Pattern library, Path folder) throws IOException {
		File service = null;
		List<File> libraries = new ArrayList<>();
		for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
			File file = new File(entry);
			if (file.getName().equals("test-classes")) {
				service = pack(file, main.getPackageName().replace('.', '/'), folder);
			}
			else if (file.isDirectory()) {
				libraries.add(productJar(file, folder));
			}
			else if (library.matcher(file.getName()).matches()) {
				libraries.add(file);
			}
		}
		Repackager repackager = new Repackager(service);
		repackager.setMainClass(main.getName());
		repackager.repackage((jar) -> {
			for (File file : libraries) {
				jar.library(new Library(file, LibraryScope.COMPILE));
			}
		});
		return service;
	}

	/**
	 * Tests run before Maven builds the product's jar. The soak runs afterwards, and
	 * names that jar.
	 */
	private static File productJar(File classes, Path folder) throws IOException {
		String built = System.getProperty("product.jar");
		return (built != null) ? new File(built) : pack(classes, ".", folder);
	}

	private static File pack(File classes, String part, Path folder) throws IOException {
		Path jar = Files.createTempFile(folder, "classes", ".jar");
		assertThat(ToolProvider.findFirst("jar")
			.orElseThrow()
			.run(System.out, System.err, "cf0", jar.toString(), "-C", classes.toString(), part)).isZero();
		return jar.toFile();
	}

	/** Waits until the service has started. */
	public static Http awaitActuator(ChildJvm service, Class<?> main) {
		RigService.patiently()
			.atMost(Duration.ofMinutes(5))
			.failFast("The service has ended; its log says why", () -> !service.isAlive())
			.until(() -> service.output().contains("Started " + main.getSimpleName()));
		return Http.actuator(PORT.matcher(service.output()).results().findFirst().orElseThrow().group(1));
	}

}
