/**
 * Reports that the instances of a group write for each other, so that each answers for
 * all.
 */
@NullMarked
package io.queuestarter.internal.view.report;

import org.jspecify.annotations.NullMarked;
