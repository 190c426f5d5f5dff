package io.queuestarter.internal.autoconfigure.startup;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

import ch.qos.logback.classic.Level;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.asm.ClassReader;
import org.springframework.asm.Type;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The oldest versions of libraries. The stages for Spring Boot 3.4 and 4.0 have them on
 * their class path.
 */
class LibraryVersionTests {

	/** The starter uses these only with the versions that have them. */
	private static final Pattern OPTIONAL = Pattern.compile(
			"ConsumerRecords.(nextOffsets|<init>.Ljava/util/Map;Ljava)|ContainerProperties.getObservationRegistry|RecordMessageConverter.toMessage|AuthorizationManagerFactory|FactorGrantedAuthority|Authentication(\\$Builder|.toBuilder)");

	/** The tags of fields, methods and interface methods in a constant pool. */
	private static final Set<Integer> MEMBER_TAGS = Set.of(9, 10, 11);

	@TempDir
	private Path folder;

	@ParameterizedTest
	@CsvSource({ "3.7.2, true", "2.10.0, true", "7.7.1-ccs, true", "3.8.0, false", "3.10.0, false",
			"4.0.0-SNAPSHOT, false", "7.8.0-ce, false", "renamed, false" })
	void olderLibraryIsReportedWithItsNameAndTheVersionNeeded(String version, boolean isOld) throws IOException {
		Path jar = this.folder.resolve("kafka-clients-" + version + ".jar");
		try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(jar))) {
			zip.putNextEntry(new ZipEntry("org/apache/kafka/clients/consumer/Consumer.class"));
		}

		try (URLClassLoader loader = new URLClassLoader(new URL[] { jar.toUri().toURL() }, null);
				LogLines log = LogLines.of(LibraryVersion.class.getName(), Level.WARN)) {
			LibraryVersion.checkCommon(loader, true);

			assertThat(log.texts(Level.WARN)).hasSize(isOld ? 1 : 0)
				.allMatch((line) -> line
					.contains("has kafka-clients " + version + ", but Queue Starter needs 3.8 or later"));
		}
	}

	@Test
	void guideStatesEachOldestVersion() throws IOException {
		List<String> guide = Files.readAllLines(Path.of("../src/docs/reference/limits.md"));

		assertThat(LibraryVersion.values()).allMatch((library) -> guide.stream()
			.anyMatch((row) -> row.contains("`" + library.artifact() + "`")
					&& row.contains("| " + library.oldestLine() + " |")));
	}

	/** Also finds a missing method on a path that no other test of a stage takes. */
	@Test
	void librariesOnTheClassPathHaveEachMemberThatTheStarterUses() throws IOException {
		Set<Member> used = new HashSet<>();
		try (Stream<Path> files = Files.walk(Path.of("../queue-starter-autoconfigure/target/classes"))) {
			for (Path file : files.filter((each) -> each.toString().endsWith(".class")).toList()) {
				used.addAll(membersUsedBy(new ClassReader(Files.readAllBytes(file))));
			}
		}
		used.removeIf((member) -> member.owner().matches("(\\[|java\\.|io\\.queuestarter\\.).*"));

		assertThat(used).hasSizeGreaterThan(1_000);
		assertThat(used.stream()
			.filter(Member::isMissing)
			.map((member) -> member.owner() + "." + member.name() + member.descriptor())
			.filter(OPTIONAL.asPredicate().negate())
			.sorted()).isEmpty();
	}

	private static List<Member> membersUsedBy(ClassReader file) {
		char[] buffer = new char[file.getMaxStringLength()];
		return IntStream.range(1, file.getItemCount())
			.map(file::getItem)
			.filter((start) -> start > 0 && MEMBER_TAGS.contains(file.readByte(start - 1)))
			.mapToObj((start) -> {
				int nameAndType = file.getItem(file.readUnsignedShort(start + 2));
				return new Member(file.readClass(start, buffer).replace('/', '.'), file.readUTF8(nameAndType, buffer),
						file.readUTF8(nameAndType + 2, buffer));
			})
			.toList();
	}

	private record Member(String owner, String name, String descriptor) {

		/** If the whole package is absent, its library is optional. */
		boolean isMissing() {
			if (!ClassUtils.isPresent(this.owner, null)) {
				return ClassLoader.getSystemResource(ClassUtils.getPackageName(this.owner).replace('.', '/')) != null;
			}
			Class<?> type = ClassUtils.resolveClassName(this.owner, null);
			if (!this.descriptor.startsWith("(")) {
				return ReflectionUtils.findField(type, this.name) == null;
			}
			if (this.name.equals("<init>")) {
				return Stream.of(type.getDeclaredConstructors())
					.map(Type::getConstructorDescriptor)
					.noneMatch(this.descriptor::equals);
			}
			return Stream.of(type.getMethods(), ReflectionUtils.getAllDeclaredMethods(type), Object.class.getMethods())
				.flatMap(Stream::of)
				.noneMatch((method) -> method.getName().equals(this.name)
						&& Type.getMethodDescriptor(method).equals(this.descriptor));
		}

	}

}
