package io.queuestarter.proxy;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;

import io.queuestarter.internal.autoconfigure.settings.InvisibleCharacters;

/**
 * Describes an error in YAML without quoting its line, which may have a password.
 */
final class SyntaxFailureAnalyzer extends AbstractFailureAnalyzer<MarkedYAMLException> {

	@Override
	protected @Nullable FailureAnalysis analyze(Throwable rootFailure, MarkedYAMLException cause) {
		Mark mark = cause.getProblemMark();
		Mark start = cause.getContextMark();
		return (mark != null) ? new FailureAnalysis("Wrong YAML in line " + (mark.getLine() + 1) + ", column "
				+ (mark.getColumn() + 1) + ": " + cause.getProblem()
				+ ((start != null) ? " (" + cause.getContext() + " in line " + (start.getLine() + 1) + ")" : "") + "."
				+ invisibleNear(mark), "Correct the configuration file.", cause) : null;
	}

	private static String invisibleNear(Mark mark) {
		int[] text = mark.getBuffer();
		return InvisibleCharacters.inIndentation(new String(text, 0, text.length))
			.map((character) -> " The file has the invisible character " + character + ". " + InvisibleCharacters.FIX)
			.orElse("");
	}

}
