/**
 * The state of an assigned partition. It consists of ranges: spans of offsets, each with
 * its own watermark, window and memory budget.
 */
@NullMarked
package io.queuestarter.internal.engine.delivery.range;

import org.jspecify.annotations.NullMarked;
