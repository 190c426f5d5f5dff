/**
 * Jobs that merge, replay or purge the dead letters of a queue.
 */
@NullMarked
package io.queuestarter.internal.control.jobs;

import org.jspecify.annotations.NullMarked;
