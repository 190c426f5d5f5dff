/**
 * Filters dead letters, and pages through the matches.
 */
@NullMarked
package io.queuestarter.internal.control.browse.search;

import org.jspecify.annotations.NullMarked;
