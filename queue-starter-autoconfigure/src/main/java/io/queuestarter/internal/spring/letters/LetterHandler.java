package io.queuestarter.internal.spring.letters;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.listener.AcknowledgingConsumerAwareMessageListener;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.Consumers;
import io.queuestarter.internal.base.context.ContextRules;
import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.base.names.Spelling;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.spring.listener.BoundQueue;
import io.queuestarter.internal.spring.listener.Handler;

/**
 * Passes each dead letter of one queue, the source queue, to the
 * {@code @QueueDeadLetterListener} method for its lane. If no such method names the lane,
 * the letter goes to the method without a lane, unless the lane has its own
 * {@code @QueueListener} method. Letters of other queues in the same topic are skipped,
 * and so are those that a merge has run again. <em>Thread-safe.</em>
 */
final class LetterHandler implements Handler {

	private static final Logger LOGGER = LoggerFactory.getLogger(LetterHandler.class);

	private static final Duration MERGE_WAIT = Duration.ofSeconds(1);

	private final Queue sourceQueue;

	private final List<LetterMethod> methods;

	/** The method to call for each lane that this instance serves. */
	private final Map<String, LetterCall> calls = new HashMap<>();

	private final SingletonSupplier<LetterSource> source;

	private final FirstOffsets firstOffsets;

	private final AtomicBoolean hasLoggedSharedGroup = new AtomicBoolean();

	/** Volatile; null until there is a Kafka consumer, and so in the simulator. */
	private volatile @Nullable MergedLetters merges;

	LetterHandler(BoundQueue bound, List<LetterMethod> methods) {
		this.firstOffsets = new FirstOffsets(bound.queue(),
				methods.get(0).includesOld() ? null : bound.queue().time().now());
		this.sourceQueue = bound.queue();
		this.methods = methods;
		this.source = SingletonSupplier.of(() -> LetterSource.of(this.sourceQueue));
		Map<String, LetterMethod> byLane = new HashMap<>();
		methods.forEach((method) -> check(method, byLane.put(method.lane(), method)));
		for (LaneEngine engine : this.sourceQueue.engines()) {
			String lane = engine.lane();
			LetterMethod method = byLane.get((byLane.containsKey(lane) || bound.ownLanes().contains(lane)) ? lane : "");
			if (method != null) {
				this.calls.put(lane, new LetterCall(method, bound, lane));
			}
			else {
				LOGGER.warn(
						"No method gets the dead letters of lane '{}' of queue '{}'. To get them, add a @QueueDeadLetterListener with lane = \"{}\"",
						lane, this.sourceQueue.id(), lane);
			}
		}
	}

	private void check(LetterMethod method, @Nullable LetterMethod otherOfLane) {
		ContextRules rules = this.sourceQueue.settings().lanes().rules();
		if (otherOfLane != null) {
			throw method.refusal(
					"gets the same letters of queue '" + method.queue() + "' as " + otherOfLane.name() + ".",
					"Remove one, or give it a 'lane'.");
		}
		if (!method.lane().isEmpty() && !rules.knows(method.lane())) {
			throw method.refusal(
					"names lane '" + method.lane() + "', which queue '" + method.queue() + "' does not have.",
					"Use one of " + rules.lanes() + "." + Spelling.suggestion(method.lane(), rules.lanes()));
		}
		if (method.includesOld() != this.methods.get(0).includesOld()) {
			throw method.refusal("and " + this.methods.get(0).name() + " differ in 'includeOld'.",
					"Give them the same value, because they share their offsets.");
		}
	}

	/**
	 * Whether a record of a dead-letter topic is for one of the methods; the queue skips
	 * the others. If a letter has no header with its original consumer group, it must at
	 * least name a source topic of the queue. As an exception, this also returns true for
	 * a letter for another listener in the same group, see {@link #isForOtherListener}.
	 */
	boolean wants(ConsumerRecord<byte[], byte[]> record) {
		DeadLetter letter = DeadLetter.of(record);
		// After a partial commit, the handler's work is stored, so a listener must not
		// undo it.
		return isForOtherListener(letter)
				|| (isOwn(letter) && !letter.isPartialCommit() && !this.firstOffsets.skips(letter));
	}

	private boolean isOwn(DeadLetter letter) {
		String origin = letter.originTopic();
		return this.source.obtain().owns(letter)
				&& (letter.group() != null || (origin != null && this.sourceQueue.topics().consumes(origin)))
				&& this.calls
					.containsKey(this.sourceQueue.settings().lanes().rules().of(letter.record().headers()).lane());
	}

	@Override
	public AcknowledgingConsumerAwareMessageListener<Object, Object> adapter() {
		return (record, acknowledgment, consumer) -> {
			Attempt attempt = (Attempt) Objects.requireNonNull(acknowledgment);
			if (isForOtherListener(DeadLetter.of(attempt.record()))) {
				QueueConfigurationException problem = this.methods.get(0)
					.sharesGroupWith(Text.printable(
							LenientHeaders.text(attempt.record().headers(), DeadLetterHeaders.LISTENER) + "-letters"));
				if (!this.hasLoggedSharedGroup.getAndSet(true)) {
					LOGGER.error(
							"{} Its letters are held here, so that they are not lost. {} If you renamed this queue's group instead, change it back until they are processed",
							problem.getDescription(), problem.getAction());
				}
				throw problem;
			}
			switch (mergeStateOf(attempt)) {
				case NOT_MERGED ->
					Objects.requireNonNull(this.calls.get(attempt.lane())).onMessage(record, attempt, consumer);
				case UNDECIDED -> attempt.retryAfter(MERGE_WAIT);
				case MERGED -> attempt.filtered();
			}
		};
	}

	private MergedLetters.State mergeStateOf(Attempt attempt) {
		MergedLetters current = this.merges;
		try {
			return (current != null) ? current.stateOf(DeadLetter.of(attempt.record()))
					: MergedLetters.State.NOT_MERGED;
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new QueueException("Interrupted while waiting to learn whether the letter is merged", ex);
		}
	}

	@Override
	public List<Method> methods() {
		return this.methods.stream().map(LetterMethod::method).toList();
	}

	@Override
	public Consumer<byte[], byte[]> wrap(Consumer<byte[], byte[]> consumer) {
		this.merges = new MergedLetters(this.sourceQueue);
		return Consumers.proxy(new LetterConsumer(consumer, this.sourceQueue, this.firstOffsets,
				new FormerLetterTopics(this.sourceQueue, this::isOwn)));
	}

	/**
	 * Whether a letter is meant for another service's listener that uses the same
	 * consumer group. Such a letter is accepted and then fails, because skipping would
	 * commit it, and that listener would never get it.
	 */
	private boolean isForOtherListener(DeadLetter letter) {
		return !this.source.obtain().owns(letter) && FirstOffsets.isMarkedFor(this.sourceQueue, letter);
	}

}
