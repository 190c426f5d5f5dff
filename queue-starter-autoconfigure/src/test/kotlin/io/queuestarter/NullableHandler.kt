package io.queuestarter

import java.util.concurrent.CopyOnWriteArrayList

/** Takes tombstones. */
open class NullableHandler {

	val values = CopyOnWriteArrayList<String?>()

	@QueueListener(id = "kotlin", topics = ["\${topic}"], groupId = "\${topic}-kotlin")
	open fun handle(value: String?) {
		values.add(value)
	}

}
