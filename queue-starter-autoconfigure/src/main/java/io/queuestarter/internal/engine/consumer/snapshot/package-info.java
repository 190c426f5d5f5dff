/**
 * Snapshots of partitions and records, for operators.
 */
@NullMarked
package io.queuestarter.internal.engine.consumer.snapshot;

import org.jspecify.annotations.NullMarked;
