/**
 * The thread of one job: it reads, selects and resolves dead letters.
 */
@NullMarked
package io.queuestarter.internal.control.jobs.run;

import org.jspecify.annotations.NullMarked;
