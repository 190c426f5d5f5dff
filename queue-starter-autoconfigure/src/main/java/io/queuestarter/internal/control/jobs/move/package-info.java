/**
 * Moves dead letters to a handler or a topic.
 */
@NullMarked
package io.queuestarter.internal.control.jobs.move;

import org.jspecify.annotations.NullMarked;
