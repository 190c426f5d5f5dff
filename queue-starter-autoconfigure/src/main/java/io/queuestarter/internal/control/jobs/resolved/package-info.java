/**
 * Stores which dead letters a job has resolved.
 */
@NullMarked
package io.queuestarter.internal.control.jobs.resolved;

import org.jspecify.annotations.NullMarked;
