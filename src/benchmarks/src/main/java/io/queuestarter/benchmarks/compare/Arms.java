package io.queuestarter.benchmarks.compare;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

import io.confluent.parallelconsumer.ParallelConsumerOptions.ProcessingOrder;

/**
 * The arms by name.
 */
final class Arms {

	static final String RAW = "raw";

	static final String THREADS = "threads";

	static final String LISTENER = "listener";

	static final String LISTENER_2 = "listener-2";

	static final String LISTENER_4 = "listener-4";

	static final String LISTENER_JSON = "listener-json";

	static final String LISTENER_JSON_2 = "listener-json-2";

	static final String LISTENER_JSON_4 = "listener-json-4";

	static final String PARALLEL = "parallel";

	static final String PARALLEL_DEFAULTS = "parallel-defaults";

	static final String PARALLEL_PLATFORM = "parallel-platform";

	static final String PARALLEL_KEY = "parallel-key";

	static final String PARALLEL_KEY_DEFAULTS = "parallel-key-defaults";

	static final String REACTOR = "reactor";

	static final String SHARE = "share";

	static final String QUEUE = "queue";

	static final String QUEUE_2 = "queue-2";

	static final String QUEUE_4 = "queue-4";

	static final String QUEUE_KEY = "queue-key";

	static final String QUEUE_JSON = "queue-json";

	static final String ADOPTED_JSON = "adopted-json";

	static final String ENGINE = "engine";

	/** The other products, without an order. */
	static final List<String> PEERS = List.of(LISTENER, LISTENER_2, LISTENER_4, LISTENER_JSON, LISTENER_JSON_2,
			LISTENER_JSON_4, PARALLEL, PARALLEL_DEFAULTS, PARALLEL_PLATFORM, REACTOR, SHARE);

	private Arms() {
	}

	static Map<String, Arm> all(Cluster cluster) {
		Map<String, Arm> arms = new LinkedHashMap<>();
		arms.put(RAW, new RawLoop(false));
		arms.put(THREADS, new RawLoop(true));
		arms.put(LISTENER, new ListenerArm(1));
		arms.put(LISTENER_2, new ListenerArm(2));
		arms.put(LISTENER_4, new ListenerArm(4));
		arms.put(LISTENER_JSON, new JsonArm(JsonArm.Kind.PLAIN, 1));
		arms.put(LISTENER_JSON_2, new JsonArm(JsonArm.Kind.PLAIN, 2));
		arms.put(LISTENER_JSON_4, new JsonArm(JsonArm.Kind.PLAIN, 4));
		arms.put(PARALLEL, new ParallelArm(ProcessingOrder.UNORDERED, true, true));
		arms.put(PARALLEL_DEFAULTS, new ParallelArm(ProcessingOrder.UNORDERED, false, true));
		arms.put(PARALLEL_PLATFORM, new ParallelArm(ProcessingOrder.UNORDERED, true, false));
		arms.put(PARALLEL_KEY, new ParallelArm(ProcessingOrder.KEY, true, true));
		arms.put(PARALLEL_KEY_DEFAULTS, new ParallelArm(ProcessingOrder.KEY, false, true));
		arms.put(REACTOR, new ReactorArm());
		arms.put(SHARE, new ShareArm(cluster));
		arms.put(QUEUE, new QueueArm("unordered", 1));
		arms.put(QUEUE_2, new QueueArm("unordered", 2));
		arms.put(QUEUE_4, new QueueArm("unordered", 4));
		arms.put(QUEUE_KEY, new QueueArm("key", 1));
		arms.put(QUEUE_JSON, new JsonArm(JsonArm.Kind.QUEUE, 1));
		arms.put(ADOPTED_JSON, new JsonArm(JsonArm.Kind.ADOPTED, 1));
		arms.put(ENGINE, new EngineArm());
		return arms;
	}

	/** The settings of the Parallel Consumer that keep the same order as an arm. */
	static List<String> parallelLike(String arm) {
		return arm.contains("-key") ? List.of(PARALLEL_KEY, PARALLEL_KEY_DEFAULTS)
				: List.of(PARALLEL, PARALLEL_DEFAULTS, PARALLEL_PLATFORM);
	}

}
