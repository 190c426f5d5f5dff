/**
 * State of each record in the queue, its attempts, and which result counts.
 */
@NullMarked
package io.queuestarter.internal.engine.delivery;

import org.jspecify.annotations.NullMarked;
