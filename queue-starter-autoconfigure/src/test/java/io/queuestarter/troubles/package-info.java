/**
 * Compares queues with a plain listener in troubles that pass.
 */
@NullMarked
package io.queuestarter.troubles;

import org.jspecify.annotations.NullMarked;
