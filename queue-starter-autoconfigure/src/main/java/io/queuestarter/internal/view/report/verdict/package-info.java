/**
 * Combines the reports of all instances into totals and a verdict.
 */
@NullMarked
package io.queuestarter.internal.view.report.verdict;

import org.jspecify.annotations.NullMarked;
