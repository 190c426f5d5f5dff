package io.queuestarter.internal.engine.queue.runtime.cpu;

/** What a worker does at one moment. */
enum Activity {

	/** It uses a processor, or would if one were free. */
	RUNS,

	/** It waits in native code, where a virtual thread keeps its carrier. */
	PINNED,

	/** It waits to enter a {@code synchronized} block. */
	BLOCKED,

	/** It waits for something else, such as an answer or a connection. */
	WAITS

}
