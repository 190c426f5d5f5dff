/**
 * Observations of attempts, and their conventions.
 */
@NullMarked
package io.queuestarter.observe;

import org.jspecify.annotations.NullMarked;
