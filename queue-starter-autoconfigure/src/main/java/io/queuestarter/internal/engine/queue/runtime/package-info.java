/**
 * Threads and clients that the queues of an application share.
 */
@NullMarked
package io.queuestarter.internal.engine.queue.runtime;

import org.jspecify.annotations.NullMarked;
