/**
 * Gives JSON fields such as {@code payment_id} the names that their classes expect.
 */
@NullMarked
package io.queuestarter.internal.engine.handler.decode.fields;

import org.jspecify.annotations.NullMarked;
