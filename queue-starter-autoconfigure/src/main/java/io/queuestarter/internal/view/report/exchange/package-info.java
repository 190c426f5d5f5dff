/**
 * Writes the reports of this instance when they are due, and keeps those of the others.
 */
@NullMarked
package io.queuestarter.internal.view.report.exchange;

import org.jspecify.annotations.NullMarked;
