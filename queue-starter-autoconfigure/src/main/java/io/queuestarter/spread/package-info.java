/**
 * Spreads many small queues over the instances, as an assignor of their consumer groups.
 */
@NullMarked
package io.queuestarter.spread;

import org.jspecify.annotations.NullMarked;
