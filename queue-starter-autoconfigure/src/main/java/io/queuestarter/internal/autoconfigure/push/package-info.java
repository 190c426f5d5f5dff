/**
 * Keeps the push queues in line with the configuration.
 */
@NullMarked
package io.queuestarter.internal.autoconfigure.push;

import org.jspecify.annotations.NullMarked;
