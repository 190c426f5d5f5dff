/**
 * Reads the backlogs of deferred keys from their source partitions.
 */
@NullMarked
package io.queuestarter.internal.engine.consumer.deferred;

import org.jspecify.annotations.NullMarked;
