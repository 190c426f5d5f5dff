/**
 * Starts assigned partitions, and drains revoked ones.
 */
@NullMarked
package io.queuestarter.internal.engine.consumer.rebalance;

import org.jspecify.annotations.NullMarked;
