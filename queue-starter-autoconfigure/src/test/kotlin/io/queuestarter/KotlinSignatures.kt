package io.queuestarter

import com.fasterxml.jackson.annotation.JsonSubTypes
import com.fasterxml.jackson.annotation.JsonTypeInfo
import jakarta.validation.Valid
import jakarta.validation.constraints.NotEmpty
import java.util.function.BiConsumer
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.CoroutineStart
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.SupervisorJob
import kotlinx.coroutines.async
import kotlinx.coroutines.launch
import kotlinx.coroutines.withTimeout
import org.apache.kafka.clients.consumer.ConsumerRecord
import org.springframework.kafka.support.Acknowledgment
import org.springframework.messaging.Message

@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
@JsonSubTypes(JsonSubTypes.Type(Ride::class, name = "ride"))
sealed interface RideEvent

class Ride : RideEvent {
	@field:NotEmpty
	var card = ""
}

/** Each method passes its id and the card of each ride to [work], which may throw. */
class KotlinSignatures(private val work: BiConsumer<String, String>) {

	private val scope = CoroutineScope(SupervisorJob() + Dispatchers.Unconfined)

	private val unsupervised = CoroutineScope(Dispatchers.Unconfined)

	private fun charge(id: String, events: List<Any>) = events.filterIsInstance<Ride>().forEach { work.accept(id, it.card) }

	@QueueListener(id = "sealed", topics = ["sealed"], groupId = "sealed")
	fun sealed(events: List<RideEvent>) = charge("sealed", events)

	@QueueListener(id = "messages", topics = ["messages"], groupId = "messages")
	fun messages(events: List<Message<RideEvent>>) = charge("messages", events.map { it.payload })

	@QueueListener(id = "records", topics = ["records"], groupId = "records")
	suspend fun records(events: List<ConsumerRecord<String, RideEvent>>) = charge("records", events.map { it.value() })

	@QueueListener(id = "valid-list", topics = ["valid-list"], groupId = "valid-list")
	fun validList(@Valid events: List<RideEvent>) = charge("valid-list", events)

	@QueueListener(id = "valid-elements", topics = ["valid-elements"], groupId = "valid-elements")
	suspend fun validElements(events: List<@Valid RideEvent>) = charge("valid-elements", events)

	@QueueListener(id = "acknowledged", topics = ["acknowledged"], groupId = "acknowledged")
	suspend fun acknowledged(event: RideEvent, acknowledgment: Acknowledgment) {
		charge("acknowledged", listOf(event))
		acknowledgment.acknowledge()
	}

	@QueueListener(id = "launched", topics = ["launched"], groupId = "launched")
	fun launched(event: RideEvent) = scope.launch { charge("launched", listOf(event)) }

	@QueueListener(id = "fragile", topics = ["fragile"], groupId = "fragile", dlqFor = [IllegalStateException::class])
	fun fragile(event: RideEvent) = unsupervised.launch { charge("fragile", listOf(event)) }

	@QueueListener(id = "each", topics = ["each"], groupId = "each")
	fun each(events: List<RideEvent>) = events.map { scope.async { charge("each", listOf(it)) } }

	@QueueListener(id = "nested", topics = ["nested"], groupId = "nested")
	suspend fun nested(event: RideEvent) = scope.launch { charge("nested", listOf(event)) }

	@QueueListener(id = "deferred", topics = ["deferred"], groupId = "deferred")
	fun deferred(events: List<RideEvent>) = scope.async(start = CoroutineStart.LAZY) { charge("deferred", events) }

	@QueueListener(id = "impatient", topics = ["impatient"], groupId = "impatient")
	suspend fun impatient(event: RideEvent, context: QueueContext) =
		withTimeout(if (context.attempt() > 5) Long.MAX_VALUE else 0) { charge("impatient", listOf(event)) }

}
