package io.queuestarter.internal.actuate.answer;

import org.jspecify.annotations.Nullable;

/**
 * Ends an operation of an endpoint, which then answers with a {@link Problem}.
 */
public final class ProblemException extends RuntimeException {

	private static final long serialVersionUID = 1L;

	private final transient Problem problem;

	public ProblemException(Problem problem) {
		super(problem.detail());
		this.problem = problem;
	}

	public ProblemException(String type, String title, int status, String detail, @Nullable String hint) {
		this(Problem.of(type, title, status, detail, hint));
	}

	public Problem getProblem() {
		return this.problem;
	}

}
