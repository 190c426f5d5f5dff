/**
 * The clock, and an exception that dead letters name.
 */
@NullMarked
package io.queuestarter.delivery;

import org.jspecify.annotations.NullMarked;
