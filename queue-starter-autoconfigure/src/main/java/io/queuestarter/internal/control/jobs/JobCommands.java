package io.queuestarter.internal.control.jobs;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.commands.Command;

/**
 * Carries out commands for the jobs of this instance that other instances have received.
 * <em>Thread-safe.</em>
 *
 * @param jobs the jobs
 */
public record JobCommands(DeadLetterJobs jobs) {

	private static final String TARGET = "/job ";

	/**
	 * Target of the commands for a job.
	 * @param id id of the job
	 * @return the target
	 */
	public static String target(String id) {
		return TARGET + id;
	}

	/**
	 * Pauses, resumes or cancels a job.
	 * @param command the command
	 * @return 1 if it did, 0 if the job refused, or {@code null} if this instance does
	 * not have the job
	 */
	public @Nullable Integer carryOut(Command command) {
		String id = command.target().replace(TARGET, "");
		if (this.jobs.find(id).isEmpty()) {
			return null;
		}
		boolean isDone = (command.action() == Command.Action.CANCEL_JOB) ? this.jobs.cancel(id, command.by())
				: this.jobs.pause(id, command.action() == Command.Action.PAUSE_JOB, command.by());
		return isDone ? 1 : 0;
	}

}
