package io.queuestarter.internal.control.jobs;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.commands.Command;

/**
 * Carries out stored commands that pause, resume or cancel a job. An operator's request
 * may reach another instance than the one that runs the job. It is then stored as a
 * command, which every instance reads and passes to this class. <em>Thread-safe.</em>
 */
public record JobCommands(DeadLetterJobs jobs) {

	private static final String TARGET = "/job ";

	/** Target of the commands for a job. */
	public static String target(String id) {
		return TARGET + id;
	}

	/**
	 * Pauses, resumes or cancels a job.
	 * @return 1 if it did, 0 if the status of the job does not allow it, or {@code null}
	 * if this instance does not have the job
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
