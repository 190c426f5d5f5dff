/**
 * A range of one partition during one assignment: its ledger, window and memory.
 */
@NullMarked
package io.queuestarter.internal.engine.delivery.range;

import org.jspecify.annotations.NullMarked;
