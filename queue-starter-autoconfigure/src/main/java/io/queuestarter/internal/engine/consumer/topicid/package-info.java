/**
 * Detects topics that were deleted and created again.
 */
@NullMarked
package io.queuestarter.internal.engine.consumer.topicid;

import org.jspecify.annotations.NullMarked;
