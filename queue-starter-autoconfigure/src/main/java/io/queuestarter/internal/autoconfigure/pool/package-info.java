/**
 * Finds the connection pools of the application's data sources.
 */
@NullMarked
package io.queuestarter.internal.autoconfigure.pool;

import org.jspecify.annotations.NullMarked;
