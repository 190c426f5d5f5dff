/**
 * Holds acknowledgements back until transactions have committed.
 */
@NullMarked
package io.queuestarter.internal.engine.delivery.transaction;

import org.jspecify.annotations.NullMarked;
