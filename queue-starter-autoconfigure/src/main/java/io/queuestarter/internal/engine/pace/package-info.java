/**
 * The rate of each tenant, and what holds its records.
 */
@NullMarked
package io.queuestarter.internal.engine.pace;

import org.jspecify.annotations.NullMarked;
