/**
 * Keeps handlers that compute from starving the rest of the application.
 */
@NullMarked
package io.queuestarter.internal.engine.queue.runtime.cpu;

import org.jspecify.annotations.NullMarked;
