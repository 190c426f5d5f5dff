/**
 * What one instance reports on a queue.
 */
@NullMarked
package io.queuestarter.internal.view.report.status;

import org.jspecify.annotations.NullMarked;
