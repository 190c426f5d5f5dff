package io.queuestarter.internal.control.jobs.model;

import org.jspecify.annotations.Nullable;

/**
 * Where merged dead letters go.
 *
 * @param kind kind of target
 * @param topic name of the topic for {@link Kind#TOPIC}, otherwise {@code null}
 */
public record JobTarget(Kind kind, @Nullable String topic) {

	/** The handler of the queue. */
	public static final JobTarget HANDLER = new JobTarget(Kind.HANDLER, null);

	/** The source topic of each dead letter. */
	public static final JobTarget SOURCE = new JobTarget(Kind.SOURCE, null);

	public static JobTarget topic(String topic) {
		return new JobTarget(Kind.TOPIC, topic);
	}

	/**
	 * The target as written in requests.
	 * @return {@code handler}, {@code source}, or the name of a topic
	 */
	@Override
	public String toString() {
		return switch (this.kind) {
			case HANDLER -> "handler";
			case SOURCE -> "source";
			case TOPIC -> String.valueOf(this.topic);
		};
	}

	/**
	 * Kind of target.
	 */
	public enum Kind {

		/**
		 * The handler of the queue; other consumer groups do not see the records again.
		 */
		HANDLER,

		/** The source topics; all their consumer groups receive the records again. */
		SOURCE,

		/** A named topic. */
		TOPIC

	}

}
