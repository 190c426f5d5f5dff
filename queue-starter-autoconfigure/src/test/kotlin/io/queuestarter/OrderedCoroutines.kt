package io.queuestarter

import java.util.concurrent.CompletableFuture
import java.util.function.Consumer
import java.util.function.Function
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Deferred
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.SupervisorJob
import kotlinx.coroutines.async
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.future.asDeferred
import kotlinx.coroutines.future.await
import kotlinx.coroutines.withContext
import org.aopalliance.intercept.MethodInterceptor
import org.springframework.aop.framework.ProxyFactory

/** Ordered handlers whose coroutines write a value once its gate is open. */
open class OrderedCoroutines(
	private val gates: Function<String, CompletableFuture<Void>>,
	private val write: Consumer<String>,
	private val blocks: Runnable,
) {

	private val scope = CoroutineScope(SupervisorJob() + Dispatchers.Unconfined)

	private val service = ProxyFactory(Service()).apply { addAdvice(MethodInterceptor { it.proceed() }) }.proxy as Service

	@QueueListener(id = "suspend", topics = ["suspend"], groupId = "accounts", ordering = "key")
	open suspend fun blocking(value: String) = book(value)

	@QueueListener(id = "proxied", topics = ["proxied"], groupId = "accounts", ordering = "key")
	open suspend fun proxied(value: String) = service.run {
		withContext(NonCancellable) {
			gates.apply(value).await()
			write.accept(value)
		}
	}

	@QueueListener(id = "job", topics = ["job"], groupId = "accounts", ordering = "key")
	open fun job(value: String): Deferred<Unit> = scope.async { book(value) }

	@QueueListener(id = "deferred", topics = ["deferred"], groupId = "accounts", ordering = "key")
	open fun deferred(value: String): Deferred<Void> = gates.apply(value).thenRun { write.accept(value) }.asDeferred()

	@QueueListener(id = "cooperative", topics = ["cooperative"], groupId = "accounts", ordering = "key")
	open suspend fun cooperative(value: String, context: QueueContext) = service.run {
		if (context.attempt() == 1) {
			awaitCancellation()
		}
	}

	private suspend fun book(value: String) {
		val gate = gates.apply(value)
		withContext(if (gate.isDone) Dispatchers.Unconfined else Dispatchers.IO) {
			if (!gate.isDone) {
				blocks.run()
			}
			gate.join()
			write.accept(value)
		}
	}

	/** Spring starts another coroutine behind its proxy. */
	open class Service {

		open suspend fun run(work: suspend () -> Unit) = work()

	}

}
