/**
 * The settings of one queue and its lanes, as they are in effect.
 */
@NullMarked
package io.queuestarter.internal.engine.queue.settings;

import org.jspecify.annotations.NullMarked;
