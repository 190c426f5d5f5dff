/**
 * The consumer side of a queue: polls, assigned partitions and commits.
 */
@NullMarked
package io.queuestarter.internal.engine.consumer;

import org.jspecify.annotations.NullMarked;
