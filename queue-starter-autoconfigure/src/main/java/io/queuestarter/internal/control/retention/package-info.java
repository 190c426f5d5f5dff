/**
 * Knows when Kafka would delete a record, and dead-letters the records of held keys
 * before that.
 */
@NullMarked
package io.queuestarter.internal.control.retention;

import org.jspecify.annotations.NullMarked;
