/**
 * Spreads many small queues over the instances, as an assignor of their consumer groups.
 */
@NullMarked
package io.queuestarter.internal.engine.spread;

import org.jspecify.annotations.NullMarked;
