package io.queuestarter

import java.util.concurrent.atomic.AtomicInteger
import kotlinx.coroutines.delay
import org.springframework.kafka.annotation.KafkaListener

/** A plain listener whose first call fails after it has suspended. */
class SuspendListener {

	val calls = AtomicInteger()

	@KafkaListener(id = "charges", topics = ["\${topic}"], groupId = "\${topic}")
	suspend fun charge(trip: String) {
		delay(10)
		check(calls.incrementAndGet() > 1) { "$trip is declined" }
	}

}
