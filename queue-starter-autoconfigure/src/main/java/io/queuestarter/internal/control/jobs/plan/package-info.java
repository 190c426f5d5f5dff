/**
 * Dry runs of jobs.
 */
@NullMarked
package io.queuestarter.internal.control.jobs.plan;

import org.jspecify.annotations.NullMarked;
