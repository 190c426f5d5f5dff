/**
 * Request, state and result of a job.
 */
@NullMarked
package io.queuestarter.internal.control.jobs.model;

import org.jspecify.annotations.NullMarked;
