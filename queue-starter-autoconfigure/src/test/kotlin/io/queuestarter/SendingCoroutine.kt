package io.queuestarter

import java.util.concurrent.Executor
import kotlinx.coroutines.asCoroutineDispatcher
import kotlinx.coroutines.withContext

/** Does its work on a thread of the executor. */
open class SendingCoroutine(private val executor: Executor, private val work: Runnable) {

	@QueueListener(id = "coroutine", topics = ["coroutine"], groupId = "g")
	open suspend fun handle(trip: String) {
		withContext(executor.asCoroutineDispatcher()) { work.run() }
	}

}
