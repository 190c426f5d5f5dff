package io.queuestarter.soak;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

import io.queuestarter.soak.check.Check;
import io.queuestarter.soak.check.Checker;
import io.queuestarter.soak.check.FaultKind;
import io.queuestarter.soak.check.History;
import io.queuestarter.soak.check.HistoryReader;

/** Checks the history in a folder, prints the verdict, and draws the plot. */
public final class SoakReport {

	private static final int SHOWN_VIOLATIONS = 3;

	private SoakReport() {
	}

	/** Checks the folder of an earlier soak again. */
	public static void main(String[] args) throws IOException {
		System.exit(write(Path.of(args[0])) ? 0 : 1);
	}

	/** Returns whether all rules hold. */
	static boolean write(Path folder) throws IOException {
		History history = HistoryReader.read(folder);
		List<Check> checks = new Checker(history).checkAll();
		boolean hasPassed = checks.stream().allMatch(Check::holds);
		String verdict = String.format(Locale.ROOT, "%s: %,d records through %d %s", hasPassed ? "PASSED" : "FAILED",
				history.sent().size(), history.faults().size(), (history.faults().size() == 1) ? "fault" : "faults");
		Path plot = Files.writeString(folder.resolve("soak.svg"), new SoakPlot(history).draw(verdict));
		List<String> missing = Stream.of(FaultKind.values())
			.filter((kind) -> history.faults().stream().noneMatch((fault) -> fault.kind() == kind))
			.map(FaultKind::label)
			.toList();
		if (!missing.isEmpty()) {
			verdict += "\nThe run was too short for these faults: " + String.join(", ", missing);
		}
		Path all = Files.writeString(folder.resolve("verdict.txt"),
				describe(checks, Integer.MAX_VALUE) + verdict + "\n");
		System.out.printf("%n%s%n%s%nVerdict: %s%nPlot: %s%n", describe(checks, SHOWN_VIOLATIONS), verdict, all, plot);
		return hasPassed;
	}

	private static String describe(List<Check> checks, int mostViolations) {
		StringBuilder text = new StringBuilder();
		for (Check check : checks) {
			text.append(
					"%-36s %d violations; %s%n".formatted(check.rule(), check.violations().size(), check.evidence()));
			check.violations()
				.stream()
				.limit(mostViolations)
				.forEach((violation) -> text.append("    ").append(violation).append('\n'));
		}
		return text.toString();
	}

}
