package io.queuestarter.pairwise;

import java.util.ArrayList;
import java.util.List;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.control.commands.Command;

/**
 * A record of the simulation, what its handler does with it, and what became of it. Times
 * are milliseconds since the start.
 */
final class Trip {

	static final long NEVER = Long.MAX_VALUE;

	String topic = World.TOPIC;

	int partition;

	String key;

	String lane = "default";

	/** Also names the service that the handler calls. */
	String tenant = "a";

	String zone;

	/** The header {@code cost}, or null. */
	String cost;

	int bytes = 8;

	/** Age of its timestamp when it is sent. */
	long age;

	/** Time for which it is scheduled, or 0. */
	long due;

	/** Time that the handler takes; 0 for a result without waiting. */
	long millis;

	/** Whether the handler extends the timeout to that time. */
	boolean extendsTimeout;

	/** Service that the handler calls instead, or null. */
	SmallService service;

	/** Service that may refuse its calls, or null. */
	Quota quota;

	/** Its value of the header "provider", or null. */
	String provider;

	/** Whether it fails until it is merged. */
	boolean isPoison;

	/** Whether it fails like an outage until it is merged, while others succeed. */
	boolean looksLikeOutage;

	/** Whether it kills the process, after its time. */
	boolean isDeadly;

	/** The memory that its call holds until it ends. */
	long heapBytes;

	/** Time before its call takes that memory. */
	long heapDelay;

	/** Whether its handler runs out of memory. */
	boolean isHuge;

	/** Whether its payload does not convert. */
	boolean isUnreadable;

	/** Whether a filter drops it. */
	boolean isFiltered;

	/** Delay that its first attempts ask for, or 0. */
	long retryAfter;

	/** Number of attempts that ask for that delay. */
	int retries = 1;

	/** Whether its first attempt never ends. */
	boolean hangs;

	/** Time that its first decoding takes. */
	long decodeMillis;

	/** Time for which its first call blocks, and ignores its interrupt. */
	long blockMillis;

	/**
	 * Whether a later record of its key has counted as processed in a batch in which it
	 * failed.
	 */
	/** Whether the offsets were reset or lost after its last merge. */
	boolean isMergedBeforeReset;

	long offset;

	long sent;

	final List<Long> starts = new ArrayList<>();

	long processed = NEVER;

	/** Its latest dead letter, until that is merged. */
	ConsumerRecord<byte[], byte[]> letter;

	/** Its latest copy in a side or schedule topic, or null. */
	ConsumerRecord<byte[], byte[]> lastCopy;

	/** Whether it has started without passing the side topic, because writes failed. */
	boolean ranFromScheduleTopic;

	/** Time of its latest dead letter. */
	long deadLettered = NEVER;

	/** Whether that letter is too old, which is no failure: maintainers/verdict.md. */
	boolean wasTooOld;

	/** Time of the last success that counted, and its instance. */
	long succeeded = Long.MIN_VALUE;

	Instance processedBy;

	boolean isMerged;

	/** Whether a newer record of its key has superseded it. */
	boolean isSuperseded;

	/** Time of the last request for a retry. */
	long failed = NEVER;

	/** Whether the delay of that request must survive its instance. */
	boolean isDelayStored;

	/** Result of {@code QueueContext.id()}. */
	String id;

	/** Whether an attempt has failed, or was too slow, through the record itself. */
	boolean hasFailed;

	/** Start of its first call that it has made fail, or that has timed out. */
	long failingSince = NEVER;

	/** Whether it was sent before a deployment that changed the order. */
	boolean hadOtherOrder;

	/** Attempts that a crash has ended. */
	int interruptions;

	/** Successes that came in time. */
	int successes;

	/** Events after which it may run once more. */
	int causesToRepeat;

	/** The last command of an operator for it, or null. */
	Command.Action command;

	/** After a crash, both a record and its copy may be unsettled. */
	int mostOpenCopies() {
		return Math.max(0,
				1 + this.causesToRepeat - this.successes - ((this.letter != null || this.isSuperseded) ? 1 : 0));
	}

	boolean isFinished() {
		return this.processed != NEVER || this.letter != null || this.isSuperseded;
	}

	TopicPartition source() {
		return new TopicPartition(this.topic, this.partition);
	}

	String name() {
		return source() + "@" + this.offset;
	}

	@Override
	public String toString() {
		return "%s@%d (key %s, lane %s, tenant %s, sent %d, due %d, %d starts%s)".formatted(source(), this.offset,
				this.key, this.lane, this.tenant, this.sent, this.due, this.starts.size(),
				this.isMerged ? ", merged" : "");
	}

}
