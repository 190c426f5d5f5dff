/**
 * Tracks settled offsets and the watermark of a partition, and encodes them as commit
 * metadata. Pure Java.
 */
@NullMarked
package io.queuestarter.internal.engine.ledger;

import org.jspecify.annotations.NullMarked;
