package io.queuestarter.testkit;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.engine.queue.QueueState;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An application with default settings in a {@link ChildJvm}, whose handler takes 200 ms.
 * Arguments: broker, topic, number of records, and whether they are first dead-lettered
 * and then merged.
 */
public final class SmallHeapWorker {

	/** Printed once each record was processed exactly once. */
	public static final String DONE = "All records were processed once";

	private SmallHeapWorker() {
	}

	public static void main(String[] args) {
		ChildJvm.endWithParent();
		int count = Integer.parseInt(args[2]);
		Handler handler = new Handler();
		handler.rejects = Boolean.parseBoolean(args[3]);
		try (QueueApp app = QueueApp.of()
			.with("spring.kafka.bootstrap-servers", args[0])
			.with("topic", args[1])
			.prepare((context) -> context.registerBean(Handler.class, () -> handler))
			.start()) {
			// The test that started this process limits its time.
			ConditionFactory waiting = Awaitility.await()
				.forever()
				.failFast(() -> app.queue(Charges.ID).state() == QueueState.FAILED);
			if (handler.rejects) {
				waiting.until(() -> app.queue(Charges.ID).copyWriter().counts().published() == count);
				handler.rejects = false;
				Charges.runJob(app, JobAction.MERGE, JobTarget.HANDLER);
			}
			waiting.until(() -> handler.runs.size() == count);
		}
		assertThat(handler.runs.values()).containsOnly(1);
		System.out.println(DONE);
	}

	static class Handler {

		final Map<String, Integer> runs = new ConcurrentHashMap<>();

		volatile boolean rejects;

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}")
		void handle(ConsumerRecord<String, String> record) {
			if (this.rejects) {
				throw new QueueRejectException("Declined");
			}
			LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(200));
			this.runs.merge(record.key(), 1, Integer::sum);
		}

	}

}
