/**
 * Exchanges the results of calls that continue after their partition has moved.
 */
@NullMarked
package io.queuestarter.internal.view.report.handover;

import org.jspecify.annotations.NullMarked;
