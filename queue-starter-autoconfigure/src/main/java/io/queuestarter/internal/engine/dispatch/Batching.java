package io.queuestarter.internal.engine.dispatch;

/**
 * Batch settings of a {@link Dispatcher}.
 *
 * @param size maximum number of tasks in a batch, at least 1
 * @param lingerNanos how long a worker waits for more tasks if its batch is not full
 * @param runner runs the batches
 * @param maxConcurrentBatches maximum number of batches that run at a time
 */
public record Batching<T>(int size, long lingerNanos, BatchRunner<T> runner, int maxConcurrentBatches) {

}
