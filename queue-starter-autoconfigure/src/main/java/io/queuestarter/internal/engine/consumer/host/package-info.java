/**
 * What a consumer needs from its queue.
 */
@NullMarked
package io.queuestarter.internal.engine.consumer.host;

import org.jspecify.annotations.NullMarked;
