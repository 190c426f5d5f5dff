/**
 * Lets one job at a time work on a dead-letter topic, across all instances.
 */
@NullMarked
package io.queuestarter.internal.control.jobs.lock;

import org.jspecify.annotations.NullMarked;
