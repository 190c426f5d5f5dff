/**
 * Reports that the instances of a group write for each other, so that each answers for
 * all.
 */
@NullMarked
package io.queuestarter.report;

import org.jspecify.annotations.NullMarked;
